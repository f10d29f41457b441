package io.scrimplb.app.access;

import io.scrimplb.app.access.lists.ExternalLists;
import io.scrimplb.app.access.lists.ListExchange;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.config.application.AddedDirs;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.jvm.MemoryPlan;
import io.scrimplb.app.roles.balancer.BalancerCore;
import io.scrimplb.app.roles.balancer.BalancerExtension;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates {@link ExternalLists} when a filter first names a file or a host. Thread-safe. */
final class ListFeature implements Feature, BalancerExtension {
    private final BalancerCore balancer;
    private volatile @Nullable ExternalLists lists;
    private boolean closed;
    private volatile boolean started;

    ListFeature(BalancerCore balancer) {
        this.balancer = balancer;
    }

    @Override
    public ProxySpec bind(ProxySpec spec) {
        if (lists == null && namesLists(spec)) {
            createLists();
        }
        ExternalLists current = lists;
        ProxySpec bound = current == null ? spec : current.bind(spec);
        if (current != null && !started && balancer.isReplacing()) {
            // The old process is still serving, so do not take over clients only to make them wait.
            current.awaitNewLists();
        }
        started = true;
        return bound;
    }

    private static boolean namesLists(ProxySpec spec) {
        return spec.upstreams().stream()
                .flatMap(upstream -> upstream.filters().stream())
                .anyMatch(filter -> !ClientListSpec.externalLists(filter).isEmpty());
    }

    private synchronized void createLists() {
        if (closed) {
            return;
        }
        var created = new ExternalLists(
                Worker.named("lists"),
                task -> {
                    var unused = Worker.runOnce("list-update", task);
                },
                InetAddress::getAllByName,
                balancer.state().below("lists"),
                () -> AllowedDirs.unrestricted(
                                balancer.config().loaded().config().backend().allowedDirs())
                        .with(new AddedDirs(balancer.files().path("")).read()),
                new ListExchange(balancer.peers(), Worker.named("list-exchange")),
                MemoryPlan.applicationHeapBytes() / 2,
                heapBytes -> {
                    balancer.proxy().memory().reserveForLists(heapBytes);
                    balancer.control().applyAgain();
                });
        balancer.context().addProblems(created::problems);
        lists = created;
    }

    /** Keeps the old process serving until this one has tried to load its lists. */
    @Override
    public List<String> obstaclesToTakeover() {
        ExternalLists current = lists;
        return current == null ? List.of() : current.pending();
    }

    /** Stops the updates. The lists keep their contents for the connections that are still draining. */
    @Override
    public synchronized void close() {
        closed = true;
        if (lists != null) {
            lists.close();
        }
    }
}
