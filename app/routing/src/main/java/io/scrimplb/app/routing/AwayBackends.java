package io.scrimplb.app.routing;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.routing.control.RegistryAccess;
import io.scrimplb.app.routing.registry.SavedBackend;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tells the other load balancers about backends that have left the cluster while their applications still serve. One that joins later would
 * otherwise answer 404 for these applications, or know only a version that has to wait. Thread-safe.
 */
public final class AwayBackends implements Feature {
    /** A message may be lost, and a backend may die just before a load balancer has asked it. */
    private static final Duration REPEAT = Duration.ofSeconds(5);

    private final RegistryAccess control;
    private final Peers peers;
    private final Topic<List<SavedBackend>> topic;
    private final Worker worker;

    /** Null until another load balancer has joined, so that a single one needs no thread. Used only by the worker. */
    private Worker.@Nullable Scheduled repetition;

    /** @param codec that of {@link SavedBackends#codec} */
    public AwayBackends(RegistryAccess control, Peers peers, Codec<List<SavedBackend>> codec, Worker worker) {
        this.control = control;
        this.peers = peers;
        this.topic = peers.topic("away-backends", codec);
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        topic.subscribe(worker, (from, away) -> {
            var unused = control.change(registry -> registry.adopt(away));
        });
        peers.watch(Runnable::run, view -> {
            if (!view.joined().isEmpty()) {
                worker.execute(this::joined);
            }
        });
    }

    private void joined() {
        send();
        if (repetition == null) {
            repetition = worker.every(REPEAT, this::send);
        }
    }

    private void send() {
        var unused = control.change(registry -> {
            List<SavedBackend> away = registry.awayInUse();
            if (!away.isEmpty()) {
                worker.execute(() -> topic.sendSplit(peers.otherIds(), away, part -> part));
            }
            return false;
        });
    }

    @Override
    public void leave() {
        close();
    }

    @Override
    public void close() {
        worker.close();
    }
}
