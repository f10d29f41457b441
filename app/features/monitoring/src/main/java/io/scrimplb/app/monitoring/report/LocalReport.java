package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.sun.management.OperatingSystemMXBean;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Condition;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Endpoint;
import io.scrimplb.app.monitoring.report.ApplicationEntry.Version;
import io.scrimplb.app.platform.metrics.ProcessMetrics;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.EndpointProblems.Reason;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.EndpointStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.app.routing.status.CertificateEntry;
import io.scrimplb.app.routing.status.MemberEntry;
import io.scrimplb.app.routing.status.SeedStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.TrafficFigures;
import io.scrimplb.app.routing.traffic.TrafficSample;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.proxy.telemetry.ResourceUse;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Produces this load balancer's contribution to cluster-wide reports, on demand. Thread-safe. */
public final class LocalReport {
    private static final double MILLIS_PER_SECOND = 1e3;
    /** Maximum number of domains per application in the application list, because some applications have thousands. */
    static final int MAX_DOMAINS = 20;

    /** Above this number of applications the status is cached, because building it takes milliseconds. */
    private static final int MANY_APPLICATIONS = 500;

    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * Statistics about a load balancer's process. Values that the platform does not provide are null.
     *
     * @param cpu the fraction of total CPU capacity that the process has used since the previous report, from 0 to 1
     */
    record ProcessEntry(
            String version,
            double uptimeSeconds,
            long revision,
            @JsonUnwrapped TrafficFigures figures,
            long connections,
            @Nullable Double cpu,
            @Nullable Long memoryBytes) {
        ProcessEntry forClient() {
            return new ProcessEntry(
                    version,
                    uptimeSeconds,
                    revision,
                    TrafficFigures.sum(List.of(figures)),
                    connections,
                    cpu,
                    memoryBytes);
        }
    }

    public record RouteEntry(
            String listener,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String host,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String path,
            String application) {}

    private record Taken(Status status, long nanos) {}

    private volatile @Nullable Taken last;
    private final Supplier<Status> status;

    private final TrafficCounters traffic;
    private final Supplier<Map<String, Reason>> reasons;
    private final Supplier<Optional<SeedStatus>> seeds;

    private final LongSupplier nanoTime;
    private final HostReport host = new HostReport();

    /**
     * @param reasons supplies the reasons why endpoints are failing; see {@link EndpointProblems#reasons}
     * @param seeds supplies the status of the seed source, which is empty until the source is open
     * @param nanoTime a time source equivalent to {@link System#nanoTime}
     */
    public LocalReport(
            Supplier<Status> status,
            TrafficCounters traffic,
            Supplier<Map<String, Reason>> reasons,
            Supplier<Optional<SeedStatus>> seeds,
            LongSupplier nanoTime) {
        this.status = status;
        this.traffic = traffic;
        this.reasons = reasons;
        this.seeds = seeds;

        this.nanoTime = nanoTime;
    }

    long nanoTime() {
        return nanoTime.getAsLong();
    }

    /** Returns a freshly computed status. */
    public Status status() {
        Status now = status.get();
        last = now.applications().size() > MANY_APPLICATIONS ? new Taken(now, nanoTime()) : null;
        return now;
    }

    /**
     * Returns the status for callers that poll, such as the console and alerts. If there are many applications,
     * computing the status is expensive, so a cached one up to a few seconds old may be returned.
     */
    public Status recentStatus() {
        Taken taken = last;
        return taken != null && nanoTime() - taken.nanos < RECENT_NANOS ? taken.status : status();
    }

    /** @param only name of the only application to report; empty for all */
    Stream<CacheReport> cache(String only) {
        return CacheReport.of(traffic, only);
    }

    /** @param only name of the only application to report; empty for all */
    Stream<ApplicationEntry> applications(String only) {
        return only.isEmpty()
                ? applications(status(), name -> true, MAX_DOMAINS)
                : applications(status(), only::equals, Integer.MAX_VALUE);
    }

    Stream<ApplicationEntry> applications(Status snapshot, Predicate<String> wanted, int maxDomains) {
        TrafficSample sample = new TrafficSample(traffic, nanoTime(), wanted);
        List<ApplicationStatus> shown = snapshot.applications().stream()
                .filter(application -> wanted.test(application.name()))
                .toList();
        // Looking up failure reasons is expensive, so skip it when all endpoints are serving.
        boolean fit = shown.stream()
                .flatMap(application -> application.endpoints().stream())
                .allMatch(EndpointStatus::serves);
        Map<String, Reason> why = fit ? Map.of() : reasons.get();
        return shown.stream().map(application -> application(application, sample, why, maxDomains));
    }

    private ApplicationEntry application(
            ApplicationStatus application, TrafficSample sample, Map<String, Reason> why, int maxDomains) {
        Map<String, Double> errors = new HashMap<>();
        sample.errors(application.name())
                .forEach((cause, rate) -> errors.put(cause.label(), TrafficStats.rounded(rate)));
        Map<String, ResourceUse> loads = traffic.resourceUse(application.name());
        RolloutStatus rollout = application.rollout();
        return new ApplicationEntry(
                application.name(),
                application.protocol(),
                List.copyOf(domains(application, maxDomains)),
                application.waiting(),
                application.forgottenAt(),
                TrafficFigures.forMerging(sample.application(application.name(), application.waiting())),
                errors,
                application.endpoints().stream()
                        .map(endpoint -> endpoint(application, endpoint, sample, why, loads))
                        .toList(),
                rollout.plan().versions().stream()
                        .map(version -> Version.of(version, rollout))
                        .toList(),
                Optional.empty(),
                Map.of());
    }

    private static Endpoint endpoint(
            ApplicationStatus application,
            EndpointStatus endpoint,
            TrafficSample sample,
            Map<String, Reason> why,
            Map<String, ResourceUse> loads) {
        Reason reason = why.get(application.name() + ' ' + endpoint.address());
        return new Endpoint(
                endpoint.address(),
                endpoint.member(),
                endpoint.label(),
                endpoint.machine(),
                endpoint.name(),
                endpoint.weight(),
                endpoint.version(),
                Condition.of(endpoint, reason == null ? null : reason.describe(application.isUdp())),
                TrafficFigures.forMerging(sample.endpoint(application.name(), endpoint.address())),
                Optional.ofNullable(loads.get(endpoint.address())),
                List.of());
    }

    /** Returns up to {@code limit} hosts from the application's routes. */
    private static Set<String> domains(ApplicationStatus application, int limit) {
        Set<String> domains = new LinkedHashSet<>();
        for (Route route : application.routes()) {
            if (!route.host().isEmpty()) {
                domains.add(route.host());
            }
            if (domains.size() == limit) {
                break;
            }
        }
        return domains;
    }

    BalancerStatus balancerStatus(boolean sendsAlerts) {
        Status now = recentStatus();
        return new BalancerStatus(
                process(now),
                host.read(now),
                now.members().stream().map(MemberEntry::of).toList(),
                now.listeners().stream().map(ListenerStatus::toEntry).toList(),
                seeds.get(),
                ProblemReport.of(now, sendsAlerts));
    }

    private ProcessEntry process(Status now) {
        TrafficSample sample = new TrafficSample(traffic, nanoTime());
        double cpu = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuLoad();
        long memory = ProcessMetrics.residentBytes();
        return new ProcessEntry(
                now.version(),
                now.uptime().toMillis() / MILLIS_PER_SECOND,
                now.revision(),
                TrafficFigures.forMerging(sample.total()),
                sample.connections(),
                cpu >= 0 ? TrafficStats.rounded(cpu) : null,
                memory > 0 ? memory : null);
    }

    /** @param only name of an application; empty for all */
    Stream<RouteEntry> routes(String only) {
        return status.get().applications().stream()
                .filter(application -> only.isEmpty() || application.name().equals(only))
                .flatMap(application -> application.routes().stream()
                        .map(route -> new RouteEntry(
                                ListenPort.of(route).toString(), route.host(), route.path(), application.name())));
    }

    Stream<CertificateEntry> certificates() {
        return recentStatus().certificates().stream()
                .map(certificate -> CertificateEntry.of(certificate, certificate.fault()));
    }
}
