package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.OperatingSystemMXBean;
import io.scrimplb.app.core.certificates.CertificateStatus;
import io.scrimplb.app.core.metrics.ProcessMetrics;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.monitoring.accesslog.LogQuery;
import io.scrimplb.app.monitoring.accesslog.RequestSampler;
import io.scrimplb.app.monitoring.accesslog.SampledRequest;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointLabels;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.registry.ListenPort;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.app.routing.rollout.RolloutStatus;
import io.scrimplb.app.routing.status.AdminStatus;
import io.scrimplb.app.routing.status.SeedStatus;
import io.scrimplb.app.routing.traffic.TrafficSample;
import io.scrimplb.app.routing.traffic.TrafficStats;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.TrafficCounters;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What this load balancer knows, as lists of JSON objects that can be merged with those of others. Computed when somebody asks.
 * Thread-safe.
 */
public final class LocalReport {
    private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
    private static final double MILLIS_PER_SECOND = 1e3;
    /** Domains of an application in the list of all applications. Some have thousands. */
    static final int MAX_DOMAINS = 20;

    /** Requests in an answer. */
    static final int MAX_REQUESTS = 200;

    private static final double NANOS_PER_SECOND = 1e9;

    /** Always with milliseconds, so that times can be sorted as texts. */
    private static final DateTimeFormatter MILLIS =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'").withZone(ZoneOffset.UTC);

    /** With more applications, a status takes milliseconds to make. */
    private static final int MANY_APPLICATIONS = 500;

    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Taken(AdminStatus status, long nanos) {}

    private volatile @Nullable Taken last;
    private final Supplier<AdminStatus> status;

    private final TrafficCounters traffic;
    private final Supplier<Map<String, String>> reasons;
    private final Supplier<Optional<SeedStatus>> seeds;
    private final RequestSampler sampler;

    /**
     * @param reasons see {@link EndpointProblems#reasons}
     * @param seeds empty before the seed source is open
     */
    public LocalReport(
            Supplier<AdminStatus> status,
            TrafficCounters traffic,
            Supplier<Map<String, String>> reasons,
            Supplier<Optional<SeedStatus>> seeds,
            RequestSampler sampler) {
        this.status = status;

        this.traffic = traffic;
        this.reasons = reasons;
        this.seeds = seeds;
        this.sampler = sampler;
    }

    /** The status now. */
    public AdminStatus status() {
        AdminStatus now = status.get();
        last = now.applications().size() > MANY_APPLICATIONS ? new Taken(now, System.nanoTime()) : null;
        return now;
    }

    /** For what a page or the alerts ask again and again: with many applications, the status that somebody has made in the last seconds. */
    public AdminStatus recentStatus() {
        Taken taken = last;
        return taken != null && System.nanoTime() - taken.nanos < RECENT_NANOS ? taken.status : status();
    }

    /** @param only name of the only application to report; empty for all */
    ArrayNode applications(String only) {
        return only.isEmpty()
                ? applications(status(), name -> true, MAX_DOMAINS)
                : applications(status(), only::equals, Integer.MAX_VALUE);
    }

    ArrayNode applications(AdminStatus of, Predicate<String> wanted, int maxDomains) {
        TrafficSample sample = new TrafficSample(traffic, System.nanoTime(), wanted);
        List<ApplicationStatus> shown = of.applications().stream()
                .filter(application -> wanted.test(application.name()))
                .toList();
        // Finding the reasons takes a look at all endpoints.
        boolean fit = shown.stream()
                .flatMap(application -> application.endpoints().stream())
                .allMatch(EndpointStatus::serves);
        Map<String, String> why = fit ? Map.of() : reasons.get();
        ArrayNode entries = JSON.arrayNode();
        shown.forEach(application -> entries.add(application(application, sample, why, maxDomains)));
        return entries;
    }

    private static ObjectNode application(
            ApplicationStatus application, TrafficSample sample, Map<String, String> why, int maxDomains) {
        ObjectNode entry = JSON.objectNode();
        entry.put("name", application.name()).put("protocol", application.protocol());
        ArrayNode domains = entry.putArray("domains");
        domains(application, maxDomains).forEach(domains::add);
        entry.put("waiting", application.waiting());
        if (application.forgottenAt() != null) {
            entry.put("forgotten-at", application.forgottenAt().toString());
        }
        sample.application(application.name(), application.waiting()).writeTo(entry);
        ObjectNode errors = entry.putObject("errors");
        sample.errors(application.name())
                .forEach((cause, rate) -> errors.put(cause.label(), TrafficStats.rounded(rate)));
        ArrayNode endpoints = entry.putArray("endpoints");
        for (EndpointStatus endpoint : application.endpoints()) {
            ObjectNode one = endpoints.addObject();
            one.put("address", endpoint.address()).put("member", endpoint.member());
            one.put("label", endpoint.label());
            if (!endpoint.machine().isEmpty()) {
                one.put("machine", endpoint.machine());
            }
            if (!endpoint.name().isEmpty()) {
                one.put("name", endpoint.name());
            }
            one.put("weight", endpoint.weight()).put("version", endpoint.version());
            String reason = why.get(application.name() + ' ' + endpoint.address());
            EndpointSummary.of(
                            endpoint, reason != null && application.isUdp() ? EndpointProblems.ofUdp(reason) : reason)
                    .writeTo(one);
            sample.endpoint(application.name(), endpoint.address()).writeTo(one);
        }
        if (!application.rollout().plan().versions().isEmpty()) {
            versions(application.rollout(), entry.putArray("versions"));
        }
        return entry;
    }

    private static void versions(RolloutStatus rollout, ArrayNode list) {
        for (RolloutPlan.Entry version : rollout.plan().versions()) {
            ObjectNode one = list.addObject().put("version", version.version().text());
            one.put("endpoints", version.endpoints())
                    .put("state", version.role().label())
                    .put("why", version.why());
            one.put("current", version.version().equals(rollout.plan().current()))
                    .put("held", version.held());
            if (version.role() == RolloutPlan.Role.CANARY) {
                one.put("percent", version.percent());
                rollout.progress().ifPresent(progress -> one.put("progress", progress));
            }
        }
    }

    /** The hosts in its routes. */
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

    ArrayNode loadBalancer() {
        AdminStatus now = status.get();
        TrafficSample sample = new TrafficSample(traffic, System.nanoTime());
        ArrayNode entries = JSON.arrayNode();
        ObjectNode entry = entries.addObject();
        entry.put("version", now.version());
        entry.put("uptime-seconds", now.uptime().toMillis() / MILLIS_PER_SECOND);
        entry.put("revision", now.revision());
        sample.total().writeTo(entry);
        entry.put("connections", sample.connections());
        // Since the last call. Values that the platform does not provide are left out.
        double cpu = ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuLoad();
        if (cpu >= 0) {
            entry.put("cpu", TrafficStats.rounded(cpu));
        }
        long memory = ProcessMetrics.residentBytes();
        if (memory > 0) {
            entry.put("memory-bytes", memory);
        }
        return entries;
    }

    ArrayNode members() {
        ArrayNode entries = JSON.arrayNode();
        for (MemberStatus member : status.get().members()) {
            entries.addObject()
                    .put("id", member.id())
                    .put("name", member.handle())
                    .put("host", member.host())
                    .put("role", member.role() == Role.LOAD_BALANCER ? "load-balancer" : "backend")
                    .put("address", member.address())
                    .put("state", member.condition().label());
        }
        return entries;
    }

    ArrayNode routes(String only) {
        ArrayNode entries = JSON.arrayNode();
        for (ApplicationStatus application : status.get().applications()) {
            if (only.isEmpty() || application.name().equals(only)) {
                for (Route route : application.routes()) {
                    write(route, entries.addObject()).put("application", application.name());
                }
            }
        }
        return entries;
    }

    private static ObjectNode write(Route route, ObjectNode entry) {
        entry.put("listener", ListenPort.of(route).toString());
        if (!route.host().isEmpty()) {
            entry.put("host", route.host());
        }
        if (!route.path().isEmpty()) {
            entry.put("path", route.path());
        }
        return entry;
    }

    ArrayNode listeners() {
        ArrayNode entries = JSON.arrayNode();
        for (ListenerStatus listener : status.get().listeners()) {
            entries.addObject()
                    .put("name", listener.name())
                    .put("address", listener.address())
                    .put("protocol", listener.protocol())
                    .put("bound", listener.bound());
        }
        return entries;
    }

    ArrayNode certificates() {
        ArrayNode entries = JSON.arrayNode();
        for (CertificateStatus certificate : recentStatus().certificates()) {
            ObjectNode entry = entries.addObject();
            entry.put("name", certificate.name())
                    .put("source", certificate.origin().label());
            ArrayNode hosts = entry.putArray("hosts");
            certificate.hosts().forEach(hosts::add);
            put(entry, "not-before", certificate.notBefore());
            put(entry, "not-after", certificate.notAfter());
            certificate.fault().ifPresent(problem -> entry.put("problem", problem));
        }
        return entries;
    }

    private static void put(ObjectNode entry, String field, @Nullable Instant time) {
        if (time != null) {
            entry.put(field, time.toString());
        }
    }

    ArrayNode seeds() {
        ArrayNode entries = JSON.arrayNode();
        seeds.get().ifPresent(source -> {
            ObjectNode entry = entries.addObject();
            entry.put("provider", source.provider()).put("location", source.location());
            put(entry, "published", source.published().orElse(null));
            source.problem().ifPresent(problem -> entry.put("problem", problem));
        });
        return entries;
    }

    /** @param only name of an application; empty for all */
    ArrayNode requests(String only) {
        List<SampledRequest> requests = sampler.latest(only);
        Map<String, EndpointStatus> endpoints = endpointsOf(requests);
        ArrayNode entries = JSON.arrayNode();
        requests.stream().limit(MAX_REQUESTS).forEach(request -> write(request, endpoints, entries.addObject()));
        return entries;
    }

    ArrayNode log(LogQuery query) {
        List<SampledRequest> requests = sampler.log(query);
        Map<String, EndpointStatus> endpoints = endpointsOf(requests);
        ArrayNode entries = JSON.arrayNode();
        requests.stream()
                .filter(request -> query.matches(request, label(request, endpoints)))
                .limit(query.limit())
                .forEach(request -> {
                    ObjectNode entry = write(request, endpoints, entries.addObject());
                    entry.put("serial", request.place().serial())
                            .put("omitted", request.place().omitted());
                    InetAddress client = request.client();
                    put(entry, "client", client == null || !query.clients() ? null : client.getHostAddress());
                });
        return entries;
    }

    /** By application, a blank, and address. */
    private Map<String, EndpointStatus> endpointsOf(List<SampledRequest> requests) {
        Set<@Nullable String> names = new HashSet<>();
        requests.forEach(request -> names.add(request.application()));
        Map<String, EndpointStatus> endpoints = new HashMap<>();
        for (ApplicationStatus application : recentStatus().applications()) {
            if (names.contains(application.name())) {
                application
                        .endpoints()
                        .forEach(endpoint -> endpoints.put(application.name() + ' ' + endpoint.address(), endpoint));
            }
        }
        return endpoints;
    }

    private static @Nullable String label(SampledRequest request, Map<String, EndpointStatus> endpoints) {
        String address = request.endpoint();
        EndpointStatus endpoint = endpoints.get(request.application() + ' ' + address);
        return endpoint != null ? endpoint.label() : address == null ? null : EndpointLabels.ofUnknown(address);
    }

    private static ObjectNode write(SampledRequest request, Map<String, EndpointStatus> endpoints, ObjectNode entry) {
        EndpointStatus endpoint = endpoints.get(request.application() + ' ' + request.endpoint());
        entry.put("time", MILLIS.format(request.time()));
        put(entry, "application", request.application());
        entry.put("method", request.method()).put("url", request.url());
        entry.put("status", request.status());
        entry.put("duration-seconds", TrafficStats.rounded(request.durationNanos() / NANOS_PER_SECOND));
        put(entry, "endpoint", request.endpoint());
        put(entry, "label", label(request, endpoints));
        put(entry, "member", endpoint == null ? null : endpoint.member());
        put(entry, "error", request.error());
        put(entry, "request-id", request.requestId());
        return entry.put("slow", request.slow());
    }

    private static void put(ObjectNode entry, String field, @Nullable String text) {
        if (text != null) {
            entry.put(field, text);
        }
    }
}
