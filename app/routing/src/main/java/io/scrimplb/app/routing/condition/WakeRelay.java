package io.scrimplb.app.routing.condition;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.handover.Successor;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.WakeProgress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets a replaced load balancer serve its last requests for sleeping applications. It has left the cluster, so it asks
 * its successor to wake them.
 */
public final class WakeRelay implements AutoCloseable {
    private static final Duration INTERVAL = Duration.ofMillis(100);

    /** How long requests wait while the successor does not answer, or does not know their application. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /**
     * An application for which requests are waiting.
     *
     * @param member the application's member, as {@link Successor#wake} expects it
     * @param handle the name of that member in our own proxy
     */
    record Awaited(String member, String handle, String application) {}

    private final Worker worker = Worker.named("wake-relay");
    private final Map<Awaited, Long> unansweredSinceNanos = new HashMap<>();
    private final ProxyEngine proxy;
    private final Successor successor;

    public WakeRelay(ProxyEngine proxy, MemberConditions conditions, Successor successor) {
        this.proxy = proxy;
        this.successor = successor;
        worker.repeat(Duration.ZERO, INTERVAL, () -> {
            List<Awaited> awaited = conditions.awaited();
            unansweredSinceNanos.keySet().retainAll(awaited);
            awaited.forEach(this::ask);
        });
    }

    private void ask(Awaited awaited) {
        long since = unansweredSinceNanos.computeIfAbsent(awaited, key -> System.nanoTime());
        Optional<WakeProgress> answer = successor.wake(awaited.member(), awaited.application());
        if (answer.isEmpty() && System.nanoTime() - since < PATIENCE.toNanos()) {
            return;
        }
        unansweredSinceNanos.remove(awaited);
        WakeProgress progress = answer.orElse(WakeProgress.FAILED);
        if (!progress.starting()) {
            proxy.endHold(awaited.handle(), awaited.application(), progress);
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
