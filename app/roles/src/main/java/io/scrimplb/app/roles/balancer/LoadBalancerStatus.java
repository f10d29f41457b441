package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.certificates.CertificateStatus;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.process.Version;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.control.ControlStatus;
import io.scrimplb.app.routing.control.ListenerStatus;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.app.routing.planner.ListenPort;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.problems.ProblemMonitor;
import io.scrimplb.app.routing.problems.ReportedProblems;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.app.routing.traffic.HighErrorRate;
import io.scrimplb.membership.AddressText;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Builds the status reported by a load balancer's admin API. Thread-safe. */
public final class LoadBalancerStatus implements Feature {
    private final long startNanos = System.nanoTime();
    private final CertificateRegistry certificates;
    private final ControlLoop control;
    private final ProxyEngine proxy;
    private final ActiveConfig config;
    private final ListenDefaults listen;
    private final BooleanSupplier ownUsesDefaultPort;
    private final Supplier<Set<String>> absent;
    private final boolean secured;
    private final ReportedProblems reported = new ReportedProblems();
    private final MovedBackends moved = new MovedBackends();
    private final ProblemMonitor problems;
    private volatile Supplier<List<Problem>> listed = List::of;
    private int problemsHash;
    private long fingerprintedTraffic;
    private long healthFingerprint;

    /**
     * @param ownUsesDefaultPort whether any application on this machine has no explicit listen port
     * @param absent see {@link ProblemMonitor.State}
     * @param labels maps an internal address to its display name, and returns any other value unchanged
     */
    LoadBalancerStatus(
            CertificateRegistry certificates,
            ControlLoop control,
            ProxyEngine proxy,
            ActiveConfig config,
            ListenDefaults listen,
            BooleanSupplier ownUsesDefaultPort,
            Supplier<Set<String>> absent,
            UnaryOperator<String> labels) {
        this.certificates = certificates;
        this.control = control;
        this.proxy = proxy;
        this.config = config;
        this.listen = listen;
        this.ownUsesDefaultPort = ownUsesDefaultPort;
        this.absent = absent;
        this.secured = config.loaded().config().cluster().secured();
        this.problems = new ProblemMonitor(reported, new HighErrorRate(proxy.traffic()), labels);
    }

    @Override
    public void open(FeatureContext context) {
        listed = context::problems;
        context.addListener(reported);
        context.addListener(moved);
        context.addCheck(problems::check);
        context.addCheck(proxy::probeHomePages);
        context.addProblems(() -> EndpointProblems.surplus(proxy));
        context.addProblems(() -> proxy.untrustedProxies().stream()
                .map(peer -> RoutingProblem.UNTRUSTED_PROXY.about(ClientAddresses.text(peer)))
                .toList());
        context.addProblems(() -> proxy.endpointWithoutSource().stream()
                .map(endpoint -> RoutingProblem.NO_SOURCE_ADDRESS.about(AddressText.of(endpoint)))
                .toList());
        context.addProblems(() -> listen.problem().isEmpty() || !usesDefaultPort()
                ? List.of()
                : List.of(listen.problem().get()));
    }

    void addCatalogue(ProblemCode.Catalogue catalogue) {
        reported.addCatalogue(catalogue);
    }

    private boolean usesDefaultPort() {
        return reported.usesDefaultPort() || config.usesDefaultPort() || ownUsesDefaultPort.getAsBoolean();
    }

    /**
     * Returns the current status. Synchronized so that a slow call cannot overwrite the problem list with stale data.
     */
    public synchronized Status now() {
        ControlStatus routed = control.status();
        Map<String, UpstreamCondition> conditions = new HashMap<>();
        proxy.traffic().conditions().forEach(condition -> conditions.put(condition.application(), condition));
        List<ApplicationStatus> applications = routed.registry().applications().stream()
                .map(application -> {
                    UpstreamCondition condition = conditions.get(application.name());
                    return condition == null ? application : application.with(condition);
                })
                .toList();
        List<MemberStatus> members =
                moved.withCurrentAddresses(routed.registry().members());
        List<CertificateStatus> served = certificates.status();
        ProblemMonitor.Result judged = problems.judge(
                new ProblemMonitor.State(
                        members,
                        applications,
                        served,
                        EndpointProblems.causes(proxy),
                        listed.get(),
                        config.shared(),
                        absent.get(),
                        proxy.slowApplications()),
                Instant.now());
        problemsHash = judged.problems().hashCode();
        return new Status(
                Version.current(),
                "lb",
                Duration.ofNanos(System.nanoTime() - startNanos),
                secured,
                routed.revision(),
                members,
                judged.applications(),
                withHttp3(routed.listeners()),
                served,
                judged.problems(),
                List.of());
    }

    /**
     * Returns the given list with the open HTTP/3 ports added. A port that failed to bind is reported as a problem
     * instead.
     */
    private List<ListenerStatus> withHttp3(List<ListenerStatus> listeners) {
        List<ListenerStatus> all = new ArrayList<>();
        for (ListenerStatus listener : listeners) {
            all.add(listener);
            if (proxy.boundListeners().containsKey(listener.name() + "/http3")) {
                all.add(new ListenerStatus(
                        new ListenPort(listener.port().number(), true),
                        listener.addresses(),
                        ListenerStatus.HTTP3,
                        true));
            }
        }
        return all;
    }

    /**
     * A cheap fingerprint of the status. While it stays the same, callers need not recompute the status.
     *
     * @param changes a hash of the routes, the problems and the endpoints' health. A health change shows up only after
     *     further traffic
     * @param traffic a sum of traffic counters, which changes with every request
     */
    public record Activity(long changes, long traffic) {}

    public synchronized Activity activity() {
        long traffic = traffic();
        if (traffic != fingerprintedTraffic) {
            fingerprintedTraffic = traffic;
            healthFingerprint = proxy.healthFingerprint();
        }
        long changes = healthFingerprint
                + System.identityHashCode(control.status())
                + problemsHash
                + proxy.slowApplications().hashCode();
        return new Activity(changes, traffic);
    }

    private long traffic() {
        long sum = 0;
        for (ListenerCounters listener : proxy.traffic().listeners()) {
            sum += listener.bytesIn() + listener.bytesOut() + listener.connections();
        }
        return sum;
    }
}
