package io.scrimplb.app.runtime.balancer;

import io.scrimplb.app.certificates.MissingCertificates;
import io.scrimplb.app.feature.metrics.Metrics;
import io.scrimplb.app.monitoring.metrics.ClusterMetrics;
import io.scrimplb.app.process.jvm.MemoryPlan;
import io.scrimplb.app.routing.SavedBackends;
import io.scrimplb.app.routing.condition.MemberConditions;
import io.scrimplb.app.routing.control.ControlOutput;
import io.scrimplb.app.routing.registry.MemberChange;
import io.scrimplb.app.routing.registry.SavedBackend;
import io.scrimplb.app.routing.registry.TunnelLabels;
import io.scrimplb.app.routing.tree.Parents;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.SpecProblem;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Passes the results of the control loop on to the proxy and to everything else that depends on them.
 *
 * @param filters makes the filters of a spec work that need more than the proxy has, such as logins
 * @param parents null unless this load balancer is a child in a tree
 * @param listens false if the proxy only checks the endpoints
 */
record ProxyUpdater(
        ProxyEngine proxy,
        AutomaticCertificates acme,
        Metrics metrics,
        MemberConditions conditions,
        MissingCertificates missingCertificates,
        SavedBackends savedBackends,
        ClusterMembership cluster,
        @Nullable Parents parents,
        ClientGate gate,
        UnaryOperator<ProxySpec> filters,
        TunnelLabels labels,
        boolean listens)
        implements ControlOutput {
    /** Timeout for checking an endpoint of an away backend. Enough for a lost packet, which is sent again after 1 s. */
    private static final Duration CHECK_TIMEOUT = Duration.ofMillis(2_500);

    @Override
    public List<SpecProblem> apply(ProxySpec spec) {
        labels.follow(spec);
        ProxySpec used = listens ? filters.apply(spec) : withoutListeners(filters.apply(spec));
        List<SpecProblem> problems = parents == null ? proxy.apply(used) : parents.apply(used);
        acme.applied(spec, problems);
        return problems;
    }

    /** Done here and not in the registry, so that this member still knows the hosts if it has to order their certificates. */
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

    /** Connections may use what applications leave of their share. */
    @Override
    public void heapNeeded(long bytes) {
        proxy.memory().reserveHeap(Math.min(bytes, MemoryPlan.applicationHeapBytes()));
    }

    @Override
    public void check(InetSocketAddress endpoint, Consumer<Boolean> answer) {
        proxy.reach(endpoint, CHECK_TIMEOUT, answer);
    }

    @Override
    public void memberChanged(MemberChange change) {
        ClusterMetrics.memberChanged(metrics, change.role(), change.event());
    }

    @Override
    public void handlesKnown(Map<String, String> handles) {
        conditions.known(handles);
    }

    @Override
    public void certificateHosts(Map<String, Claims> hosts) {
        acme.held(hosts);
        missingCertificates.hosts(hosts.keySet());
    }

    @Override
    public void refused(String memberId, List<String> lines) {
        cluster.report(memberId, lines);
    }

    @Override
    public void backendsKnown(List<SavedBackend> backends, boolean complete) {
        savedBackends.keep(backends);
        if (parents != null) {
            parents.follow();
        }
        if (complete) {
            gate.routesKnown();
        }
    }
}
