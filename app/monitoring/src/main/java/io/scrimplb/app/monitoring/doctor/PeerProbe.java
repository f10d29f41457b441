package io.scrimplb.app.monitoring.doctor;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Question;
import io.scrimplb.app.core.process.Version;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import io.scrimplb.proxy.transport.Prober;
import io.scrimplb.proxy.transport.Prober.Result;
import io.scrimplb.seed.io.JsonBinding;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;

/**
 * Asks the other load balancers how they see this one: which of its ports they reach, what time it is there, and which
 * version they have. Answers them, too. Thread-safe; only {@link #probe} blocks.
 *
 * <p>A load balancer connects only to the address that the asking one has in the cluster. So nobody can use it to look
 * for open ports elsewhere.
 */
public final class PeerProbe implements Feature {
    /**
     * How another load balancer sees this one.
     *
     * @param name name of the other one
     * @param observation empty if it did not answer in time
     */
    record PeerResult(String name, Optional<Observation> observation) {}

    /**
     * An answer.
     *
     * @param ahead how far the other clock is ahead of this one; negative if it is behind
     */
    record Observation(String version, Duration ahead, Map<Integer, Result> ports) {}

    /**
     * @param ports the ports to probe, with {@link #quic} ports as negative numbers. Invalid ports, and those beyond
     *     the limit, are dropped
     */
    private record Request(List<Integer> ports) {
        Request {
            ports = ports.stream()
                    .limit(MAX_PORTS)
                    .filter(port -> port != 0 && port >= -0xFFFF && port <= 0xFFFF)
                    .toList();
        }
    }

    /** The times are in milliseconds since the epoch. */
    private record Response(String version, long receivedAt, long sentAt, SortedMap<Integer, Result> ports) {}

    /** For one connection. Enough for a lost packet, which is sent again after 1 s. */
    private static final Duration CONNECT = Duration.ofMillis(2_500);
    /** For all answers. A blocked port takes all of {@link #CONNECT}, and the rest must do for a busy load balancer. */
    private static final Duration LIMIT = Duration.ofSeconds(6);
    /** Ports in a question. More are not needed, and an answer must not take long. */
    private static final int MAX_PORTS = 100;
    /** Questions that wait. Others are dropped. */
    private static final int MAX_QUEUED_REQUESTS = 8;

    private final String version;
    private final Clock clock;
    private final Duration limit;
    private final Peers peers;
    private final Question<Request, Response> question;
    private final Worker worker = Worker.named("doctor");

    public PeerProbe(Peers peers) {
        this(peers, Version.current(), Clock.systemUTC(), LIMIT);
    }

    /**
     * @param version of this program
     * @param limit for all responses
     */
    PeerProbe(Peers peers, String version, Clock clock, Duration limit) {
        this.peers = peers;
        this.version = version;
        this.clock = clock;
        this.limit = limit;

        JsonBinding portsAsKeys =
                JsonBinding.STANDARD.with(Integer.class, String.class, Object::toString, Integer::valueOf);
        // A resent request would distort the comparison of the clocks.
        this.question = new Question<>("doctor", Codec.of(Request.class), Codec.of(portsAsKeys, Response.class))
                .withResendInterval(Duration.ZERO)
                .withMaxInProgress(MAX_QUEUED_REQUESTS);
    }

    @Override
    public void open(FeatureContext context) {
        // Not on the worker, because the time of arrival counts.
        peers.answerLater(question, Runnable::run, (from, request) -> {
            long receivedAt = clock.millis();
            return worker.submit(() -> respond(from, request, receivedAt));
        });
    }
    /** How questions and answers name a UDP port with HTTP/3. Other ports are TCP. */
    static int quic(int port) {
        return -port;
    }

    /** Asks all other load balancers at once. Blocks for 6 s at most. */
    List<PeerResult> probe(Collection<Integer> ports) {
        Request request = new Request(List.copyOf(ports));
        // The worker cannot run the timers, because it blocks while it probes the ports of another load balancer.
        try (Worker timers = Worker.named("doctor-ask")) {
            List<CompletableFuture<PeerResult>> results = peers.view().map(PeerView::others).orElse(List.of()).stream()
                    .map(other -> ask(other, request, timers))
                    .toList();
            return results.stream().map(CompletableFuture::join).toList();
        }
    }

    private CompletableFuture<PeerResult> ask(Member other, Request request, Worker timers) {
        long sentAt = clock.millis();
        return peers.ask(question, List.of(other.id()), request, limit, timers)
                .thenApply(answers -> new PeerResult(
                        other.name(),
                        Optional.ofNullable(answers.get(other.id())).map(response -> observe(response, sentAt))));
    }

    private Response respond(Member to, Request request, long receivedAt) {
        InetAddress host = Objects.requireNonNull(to.address().getAddress(), "the address of the member is unresolved");
        Map<Boolean, List<InetSocketAddress>> byTcp = request.ports().stream()
                .collect(Collectors.partitioningBy(
                        port -> port > 0,
                        Collectors.mapping(port -> new InetSocketAddress(host, Math.abs(port)), Collectors.toList())));
        List<InetSocketAddress> wanted = byTcp.getOrDefault(true, List.of());
        // At the same time, because a firewall makes each of the two wait for its whole limit.
        var byQuic = Worker.callOnce("check-quic", () -> QuicProbe.ask(byTcp.getOrDefault(false, List.of()), CONNECT));
        SortedMap<Integer, Result> results = new TreeMap<>();
        Prober.probeAll(wanted, CONNECT).forEach((address, result) -> results.put(address.getPort(), result));
        try {
            byQuic.get().forEach((address, result) -> results.put(quic(address.getPort()), result));
        } catch (ExecutionException tooManyOpenFiles) {
            // These ports have no result, which the other one reports as unknown.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return new Response(version, receivedAt, clock.millis(), results);
    }

    /** The clock skew is computed as in NTP (RFC 5905, 8), so the time that the connections took does not matter. */
    private Observation observe(Response response, long sentAt) {
        long ahead = (response.receivedAt() - sentAt + response.sentAt() - clock.millis()) / 2;
        return new Observation(response.version(), Duration.ofMillis(ahead), response.ports());
    }

    @Override
    public void close() {
        worker.close();
    }
}
