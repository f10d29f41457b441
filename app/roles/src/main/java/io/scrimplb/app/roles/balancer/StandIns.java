package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.io.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds out whether other load balancers would serve the clients that this one refuses. Their presence in the cluster
 * does not tell: a member may be an orchestrator, be starting or stopping, hang, or lack some applications. Thread-safe.
 */
public final class StandIns implements Feature {
    /** Room for the names of 10,000 applications. */
    private static final int MAX_ANSWER_CHARS = 1 << 20;

    /** The answer names the applications that the peer serves to clients now. */
    private static final Question<String, List<String>> SERVED =
            new Question<>("served", Codec.TEXT, Codec.TEXT.lines()).withMaxChars(MAX_ANSWER_CHARS);

    /** A peer that takes longer to answer counts as serving nothing. */
    private static final Duration ANSWERS = Duration.ofSeconds(2);

    private final Peers peers;
    private final Supplier<RegistryStatus> registry;
    private final BooleanSupplier servesClients;
    private final Worker worker;

    /** @param servesClients whether this load balancer is ready for clients, and is meant to get any */
    StandIns(Peers peers, Supplier<RegistryStatus> registry, BooleanSupplier servesClients, Worker worker) {
        this.peers = peers;
        this.registry = registry;
        this.servesClients = servesClients;
        this.worker = worker;
    }

    @Override
    public void open(FeatureContext context) {
        peers.answer(
                SERVED,
                worker,
                (sender, nothing) ->
                        servesClients.getAsBoolean() ? registry.get().servedNames() : List.of());
    }

    /**
     * Returns whether the other load balancers serve clients, and between them all of this one's applications. Blocks until
     * all have answered, but only for seconds.
     */
    public boolean serveEverything() {
        Map<String, List<String>> answers = TimeLimit.awaitOrElse(
                peers.ask(SERVED, peers.otherIds(), "", ANSWERS, worker), ANSWERS.multipliedBy(2), Map.of());
        Set<String> elsewhere = answers.values().stream().flatMap(List::stream).collect(Collectors.toSet());
        return !elsewhere.isEmpty() && elsewhere.containsAll(registry.get().servedNames());
    }

    @Override
    public void close() {
        worker.close();
    }
}
