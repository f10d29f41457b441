package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Question;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.proxy.transport.Prober;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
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

    /** How often to test whether the stand-ins are still there, and how long one test may take. */
    private static final Duration PROBE = Duration.ofMillis(500);

    /** The names of the applications that a peer serves, and its address in the cluster. */
    private record StandIn(InetSocketAddress address, List<String> applications) {}

    private final Peers peers;
    private final Supplier<RegistryStatus> registry;
    private final BooleanSupplier servesClients;
    private final Worker worker;
    private volatile boolean gone;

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
     * all have answered, but only for seconds. If they do, {@link #areGone} follows them from then on.
     */
    public boolean serveEverything() {
        Map<String, List<String>> answers = TimeLimit.awaitOrElse(
                peers.ask(SERVED, peers.otherIds(), "", ANSWERS, worker), ANSWERS.multipliedBy(2), Map.of());
        List<StandIn> standIns = peers.view().map(PeerView::others).orElse(List.of()).stream()
                .filter(peer -> !answers.getOrDefault(peer.id(), List.of()).isEmpty())
                .map(peer -> new StandIn(peer.address(), answers.getOrDefault(peer.id(), List.of())))
                .toList();
        List<String> own = registry.get().servedNames();
        if (!cover(standIns, own)) {
            return false;
        }
        worker.repeat(
                PROBE,
                () -> gone =
                        !cover(standIns.stream().filter(StandIns::mayBeRunning).toList(), own));
        return true;
    }

    /** Returns whether so many of the stand-ins have stopped too that nobody serves one of our applications. */
    public boolean areGone() {
        return gone;
    }

    private static boolean cover(List<StandIn> standIns, List<String> applications) {
        Set<String> elsewhere = standIns.stream()
                .flatMap(standIn -> standIn.applications().stream())
                .collect(Collectors.toSet());
        return !elsewhere.isEmpty() && elsewhere.containsAll(applications);
    }

    /**
     * We leave the cluster before we drain, and can then ask nobody. But a load balancer closes its cluster port just
     * before the ports of its clients. Silence proves nothing, because a firewall may let only the peer connect to us.
     */
    private static boolean mayBeRunning(StandIn standIn) {
        try (Socket probe = new Socket(Proxy.NO_PROXY)) {
            probe.connect(standIn.address(), Math.toIntExact(PROBE.toMillis()));
            return true;
        } catch (IOException e) {
            return Prober.Result.of(e) != Prober.Result.REFUSED;
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
