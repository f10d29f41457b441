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
 * Asks the other load balancers to probe this load balancer's ports and to report their time and version. Also answers
 * their requests. Thread-safe; only {@link #probe} blocks.
 *
 * <p>Probes always go to the requester's own cluster address, so a request cannot be abused to scan other hosts.
 */
public final class PeerProbe implements Feature {
    /**
     * The probe result from one peer.
     *
     * @param name the peer's name
     * @param observation empty if the peer did not respond in time
     */
    record PeerResult(String name, Optional<Observation> observation) {}

    /**
     * The information derived from a peer's response.
     *
     * @param ahead how far the peer's clock is ahead of the local clock; negative if it is behind
     */
    record Observation(String version, Duration ahead, Map<Integer, Result> ports) {}

    /** @param ports the ports to probe. A negative number denotes a QUIC port. Invalid and excess ports are dropped */
    private record Request(List<Integer> ports) {
        Request {
            ports = ports.stream()
                    .limit(MAX_PORTS)
                    .filter(port -> port != 0 && port >= -0xFFFF && port <= 0xFFFF)
                    .toList();
        }
    }

    /**
     * A peer's probe results. The timestamps are in milliseconds since the epoch on the peer's clock, and are used to
     * measure clock skew.
     */
    private record Response(String version, long receivedAt, long sentAt, SortedMap<Integer, Result> ports) {}

    /** The connect timeout, which allows for a retransmission after 1 s. */
    private static final Duration CONNECT = Duration.ofMillis(2_500);
    /**
     * How long to wait for the other load balancers to report their probe results. Probing a firewalled port takes the
     * full {@link #CONNECT} timeout, and a busy peer needs extra time on top.
     */
    private static final Duration LIMIT = Duration.ofSeconds(6);
    /** Maximum number of ports per request, which keeps responses fast. */
    private static final int MAX_PORTS = 100;
    /** Maximum number of queued requests. Further requests are dropped. */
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
     * @param version the version of this program
     * @param limit how long to wait for all responses
     */
    PeerProbe(Peers peers, String version, Clock clock, Duration limit) {
        this.peers = peers;
        this.version = version;
        this.clock = clock;
        this.limit = limit;

        JsonBinding portsAsKeys =
                JsonBinding.STANDARD.with(Integer.class, String.class, Object::toString, Integer::valueOf);
        // Disable resending. The request measures clock skew, and the delay of a resend would distort the result.
        this.question = new Question<>("doctor", Codec.of(Request.class), Codec.of(portsAsKeys, Response.class))
                .withResendInterval(Duration.ZERO)
                .withMaxInProgress(MAX_QUEUED_REQUESTS);
    }

    @Override
    public void open(FeatureContext context) {
        // Record the arrival time on the thread that delivers the message. Any time spent in the worker's queue would
        // otherwise distort the measured clock skew.
        peers.answerLater(question, Runnable::run, (from, request) -> {
            long receivedAt = clock.millis();
            return worker.submit(() -> respond(from, request, receivedAt));
        });
    }
    /** Encodes an HTTP/3 UDP port as a negative number. Positive numbers are TCP ports. */
    static int quic(int port) {
        return -port;
    }

    /** Asks all other load balancers in parallel to probe the given ports. Blocks for at most 6 s. */
    List<PeerResult> probe(Collection<Integer> ports) {
        Request request = new Request(List.copyOf(ports));
        // Use a separate thread for the timeouts. The main worker may be blocked while it probes the ports of another
        // load balancer.
        try (Worker timers = Worker.named("doctor-ask")) {
            Map<String, String> names = peers.view().map(PeerView::displayNames).orElse(Map.of());
            List<CompletableFuture<PeerResult>> results = peers.view().map(PeerView::others).orElse(List.of()).stream()
                    .map(other -> ask(other, names.getOrDefault(other.id(), other.name()), request, timers))
                    .toList();
            return results.stream().map(CompletableFuture::join).toList();
        }
    }

    private CompletableFuture<PeerResult> ask(Member other, String name, Request request, Worker timers) {
        long sentAt = clock.millis();
        return peers.ask(question, List.of(other.id()), request, limit, timers)
                .thenApply(answers -> new PeerResult(
                        name, Optional.ofNullable(answers.get(other.id())).map(response -> observe(response, sentAt))));
    }

    private Response respond(Member to, Request request, long receivedAt) {
        InetAddress host = Objects.requireNonNull(to.address().getAddress(), "the address of the member is unresolved");
        Map<Boolean, List<InetSocketAddress>> byTcp = request.ports().stream()
                .collect(Collectors.partitioningBy(
                        port -> port > 0,
                        Collectors.mapping(port -> new InetSocketAddress(host, Math.abs(port)), Collectors.toList())));
        List<InetSocketAddress> wanted = byTcp.getOrDefault(true, List.of());
        // Probe the QUIC ports on another thread while this one probes the TCP ports. If a firewall drops both kinds of
        // packet, we then wait for one timeout instead of two.
        var byQuic = Worker.callOnce("check-quic", () -> QuicProbe.ask(byTcp.getOrDefault(false, List.of()), CONNECT));
        SortedMap<Integer, Result> results = new TreeMap<>();
        Prober.probeAll(wanted, CONNECT).forEach((address, result) -> results.put(address.getPort(), result));
        try {
            byQuic.get().forEach((address, result) -> results.put(quic(address.getPort()), result));
        } catch (ExecutionException tooManyOpenFiles) {
            // The QUIC probe could not run. Omit its ports from the response, so that the requester shows their state
            // as unknown.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return new Response(version, receivedAt, clock.millis(), results);
    }

    /**
     * Handles a response. The clock skew is computed as in NTP (RFC 5905, 8), so the time spent probing does not affect
     * it.
     */
    private Observation observe(Response response, long sentAt) {
        long ahead = (response.receivedAt() - sentAt + response.sentAt() - clock.millis()) / 2;
        return new Observation(response.version(), Duration.ofMillis(ahead), response.ports());
    }

    @Override
    public void close() {
        worker.close();
    }
}
