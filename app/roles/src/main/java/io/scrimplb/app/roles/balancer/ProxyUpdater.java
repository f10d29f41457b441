package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.certificates.MissingCertificates;
import io.scrimplb.app.platform.metrics.Metrics;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.app.routing.SavedBackends;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.control.ControlOutput;
import io.scrimplb.app.routing.loss.LossReports;
import io.scrimplb.app.routing.planner.Plan;
import io.scrimplb.app.routing.registry.MemberChange;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.app.routing.registry.TunnelLabels;
import io.scrimplb.app.routing.status.ClusterMetrics;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** Passes the control loop's results to the proxy and to other interested components. */
final class ProxyUpdater implements ControlOutput {
    /**
     * When a backend leaves the cluster, we try to connect to its applications to see whether they still run. This
     * timeout is long enough to survive one lost packet.
     */
    private static final Duration CHECK_TIMEOUT = Duration.ofMillis(2_500);

    private final ProxyEngine proxy;
    private final Function<ProxySpec, List<SpecProblem>> target;
    private final List<BalancerExtension> extensions;
    private final Metrics metrics;
    private final MemberConditions conditions;
    private final MissingCertificates missingCertificates;
    private final SavedBackends savedBackends;
    private final ClusterMembership cluster;
    private final ClientGate gate;
    private final TunnelLabels labels;
    private final LossReports losses;
    private final boolean listens;

    /**
     * @param target applies a spec to the proxy and returns any problems
     * @param listens false if the proxy serves no clients and only runs health checks
     */
    ProxyUpdater(
            ProxyEngine proxy,
            Function<ProxySpec, List<SpecProblem>> target,
            List<BalancerExtension> extensions,
            Metrics metrics,
            MemberConditions conditions,
            MissingCertificates missingCertificates,
            SavedBackends savedBackends,
            ClusterMembership cluster,
            ClientGate gate,
            TunnelLabels labels,
            LossReports losses,
            boolean listens) {
        this.proxy = proxy;
        this.target = target;
        this.extensions = extensions;
        this.metrics = metrics;
        this.conditions = conditions;
        this.missingCertificates = missingCertificates;
        this.savedBackends = savedBackends;
        this.cluster = cluster;
        this.gate = gate;
        this.labels = labels;
        this.losses = losses;
        this.listens = listens;
    }

    @Override
    public List<SpecProblem> apply(ProxySpec spec) {
        labels.follow(spec);
        ProxySpec bound = spec;
        for (BalancerExtension extension : extensions) {
            bound = extension.bind(bound);
        }
        List<SpecProblem> problems = target.apply(listens ? bound : withoutListeners(bound));
        for (BalancerExtension extension : extensions) {
            extension.applied(spec, problems);
        }
        return problems;
    }

    @Override
    public void served(Plan plan) {
        if (listens) {
            losses.served(plan);
        }
    }

    @Override
    public void setSuspended(boolean suspended) {
        gate.setSuspended(suspended);
    }

    @Override
    public boolean listens() {
        return listens;
    }

    /**
     * Removes the listeners and routes from a spec. Used when this process serves no clients, as with a dedicated
     * orchestrator.
     */
    private static ProxySpec withoutListeners(ProxySpec spec) {
        return new ProxySpec(
                spec.revision(),
                List.of(),
                List.of(),
                spec.upstreams(),
                spec.limits(),
                spec.timeouts(),
                spec.trustedProxies());
    }

    /**
     * Tells the proxy how much heap the applications' routes and settings need, so that it does not spend that memory
     * on connections. The amount is capped at the heap budget for applications.
     */
    @Override
    public void heapEstimated(long bytes) {
        proxy.memory().reserveHeap(Math.min(bytes, MemoryPlan.applicationHeapBytes()));
    }

    @Override
    public void check(InetSocketAddress endpoint, Consumer<Boolean> answer) {
        proxy.prober().probe(endpoint, CHECK_TIMEOUT, result -> answer.accept(!result.blamesEndpoint()));
    }

    @Override
    public void memberChanged(MemberChange change) {
        ClusterMetrics.memberChanged(metrics, change.role(), change.event());
    }

    @Override
    public void handlesKnown(Map<String, String> handles, Map<String, String> machineNames) {
        conditions.setHandles(handles);
        labels.setMachineNames(machineNames);
    }

    @Override
    public void drainsAnnounced(Map<String, Set<String>> drains) {
        conditions.drainsAnnounced(drains);
    }

    @Override
    public void certificateHostsChanged(Map<String, Claims> hosts) {
        extensions.forEach(extension -> extension.certificateHostsChanged(hosts));
        missingCertificates.setHosts(hosts.keySet());
    }

    @Override
    public void refused(String memberId, List<String> lines) {
        cluster.report(memberId, lines);
    }

    @Override
    public void backendsKnown(List<SavedBackend> backends, boolean complete) {
        savedBackends.keep(backends);
        extensions.forEach(BalancerExtension::backendsChanged);
        if (complete) {
            gate.markRoutesKnown();
        }
    }
}
