package io.scrimplb.proxy;

import io.scrimplb.proxy.balance.EndpointTokens;
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.check.CheckChange;
import io.scrimplb.proxy.check.CheckResult;
import io.scrimplb.proxy.check.CheckTarget;
import io.scrimplb.proxy.check.HealthChecks;
import io.scrimplb.proxy.check.HealthRequest;
import io.scrimplb.proxy.spec.LocalEndpoint;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.tls.TlsContextFactory;
import io.scrimplb.proxy.tls.TlsLibrary;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.util.List;
import java.util.function.Consumer;

/**
 * Runs health checks against applications on this host without starting a proxy. It sends the same requests as a {@link
 * ProxyEngine}, from a dedicated thread. Thread-safe.
 */
public final class LocalHealthChecks implements AutoCloseable {
    private final EventLoops loops = EventLoops.single(SocketApi.NIO);
    private final HealthChecks checks = new HealthChecks(loops, true);
    private final CompiledUpstreams none = CompiledUpstreams.none(
            1,
            new TlsContextFactory(List.of(TlsLibrary.JDK)),
            EndpointTokens.OPEN,
            loops.dialer(),
            ObjectStore.none(),
            loops::nanoTime);
    private CompiledUpstreams upstreams = none;

    /** @param changes called on the event loop when an endpoint becomes healthy or unhealthy; must not block */
    public LocalHealthChecks(Consumer<CheckChange> changes) {
        checks.listen(changes);
    }

    /**
     * Replaces the set of upstreams to check.
     *
     * @param wanted the upstreams; an upstream without a health check is ignored
     * @return the parts that were rejected as invalid
     */
    public synchronized List<SpecProblem> apply(List<UpstreamSpec> wanted) {
        upstreams = upstreams.next(wanted);
        checks.follow(upstreams.checked());
        return upstreams.problems();
    }

    /**
     * Checks an endpoint once, independently of the periodic checks.
     *
     * @param upstream an upstream with one endpoint and a health check
     * @param result receives the result on the event loop; must not block
     */
    public void checkOnce(UpstreamSpec upstream, Consumer<CheckResult> result) {
        List<CheckTarget> targets = none.next(List.of(upstream)).checked();
        Loop loop = loops.loops().get(0);
        loop.executor().execute(() -> {
            loop.tick();
            if (targets.isEmpty()) {
                result.accept(new CheckResult(CheckResult.Kind.FAILED, "its address or its health check is not valid"));
            } else {
                new HealthRequest(loop, targets.get(0), result).begin(loops);
            }
        });
    }

    /**
     * Registers a lookup for directories and Unix sockets, which are reached without TCP. Call this before using those
     * endpoints.
     */
    public void addLocalEndpoints(LocalEndpoint.Finder finder) {
        loops.dialer().addLocalEndpoints(finder);
    }

    @Override
    public void close() {
        checks.close();
        loops.close();
    }
}
