package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import io.scrimplb.seed.io.JsonLimits;
import io.scrimplb.seed.io.JsonTrees;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests a part of their state from the other load balancers, and responds to their requests. Messages may be lost, so a request is repeated
 * once. Thread-safe.
 */
final class FleetExchange implements AutoCloseable {
    /** Computes the answers of this load balancer. Called on any thread. */
    interface Source {
        ArrayNode read(FleetPart part, String argument);
    }

    /**
     * The answers to a question.
     *
     * @param entries by the id of the load balancer
     * @param unanswered ids of the load balancers that did not answer in time
     */
    record Responses(Map<String, ArrayNode> entries, Set<String> unanswered) {}

    private static final Logger LOG = LoggerFactory.getLogger(FleetExchange.class);

    /** How long to wait for the others. A page that shows them all should not need more than a second. */
    static final Duration LIMIT = Duration.ofMillis(800);

    private static final long REPEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /** Questions that may wait to be answered. The others are repeated, or not answered. */
    static final int MAX_QUEUED_REQUESTS = 16;

    private final Source source;
    private final long limitNanos;
    private final Clock clock;
    private final Peers peers;
    private final Topic<FleetMessage> topic;
    private final Worker worker;
    private final JsonTrees json = new JsonTrees(JsonLimits.tokens(GzipChunks.MAX_TREE_BYTES / JsonLimits.TOKEN_BYTES)
            .build());
    private final Map<Long, PendingResponses> pending = new ConcurrentHashMap<>();

    /** Questions that wait or are being answered. One that is repeated meanwhile must not cost its work twice. */
    private final Set<String> inProgress = ConcurrentHashMap.newKeySet();

    /** By the id of the load balancer that has the other clock. */
    private final Map<String, ClockSkewTracker> clocks = new ConcurrentHashMap<>();

    /** @param limit how long to wait for the others */
    FleetExchange(Source source, Peers peers, Worker worker, Duration limit, Clock clock) {
        this.source = source;
        this.limitNanos = limit.toNanos();
        this.clock = clock;
        this.peers = peers;
        this.topic = peers.topic("fleet", FleetMessage.CODEC);
        this.worker = worker;
    }

    void subscribe() {
        peers.watch(Runnable::run, view -> clocks.keySet().retainAll(view.otherIds()));
        // Not on the worker: chunks and the comparison of clocks must not wait while it computes a response.
        topic.subscribe(Runnable::run, this::receive);
    }

    /** The other load balancers in the cluster. */
    List<Member> others() {
        return peers.view().map(PeerView::others).orElse(List.of());
    }

    private void receive(Member from, FleetMessage message) {
        if (message instanceof FleetMessage.Request request) {
            enqueue(from, request, compareClocks(from, request.sentMillis()));
        } else if (message instanceof FleetMessage.Chunk chunk) {
            PendingResponses responses = pending.get(chunk.id());
            if (responses != null) {
                responses.add(from.id(), chunk.index(), chunk.count(), chunk.text());
            }
        }
    }

    private ClockSkew compareClocks(Member other, long sentMillis) {
        ClockSkewTracker compared = clocks.computeIfAbsent(other.id(), id -> new ClockSkewTracker());
        long nanos = System.nanoTime();
        ClockSkew now = compared.compare(clock.millis(), sentMillis, nanos);
        compared.changeToLog(nanos).ifPresent(difference -> logClock(other, difference.aheadSeconds()));
        return now;
    }

    private static void logClock(Member other, long aheadSeconds) {
        if (aheadSeconds == 0) {
            LOG.info("the clock of load balancer {} and the one of this machine agree again", other.name());
        } else {
            LOG.warn(
                    "the clock of load balancer {} is {} s {} the one of this machine: turn on NTP on both (timedatectl"
                            + " set-ntp true)",
                    other.name(),
                    Math.abs(aheadSeconds),
                    aheadSeconds > 0 ? "behind" : "ahead of");
        }
    }

    private void enqueue(Member from, FleetMessage.Request request, ClockSkew difference) {
        String key = from.id() + ' ' + request.id();
        if (inProgress.size() < MAX_QUEUED_REQUESTS && inProgress.add(key)) {
            worker.execute(() -> {
                try {
                    respond(from, request, difference);
                } finally {
                    inProgress.remove(key);
                }
            });
        }
    }

    private void respond(Member to, FleetMessage.Request request, ClockSkew difference) {
        FleetPart part = request.part();
        try {
            ArrayNode entries = source.read(part, difference.translateRequest(part, request.argument()));
            difference.translateResponse(part, request.argument(), entries);
            List<String> chunks = GzipChunks.pack(json.writeValueAsBytes(entries));
            for (int i = 0; i < chunks.size(); i++) {
                topic.send(to.id(), new FleetMessage.Chunk(request.id(), i, chunks.size(), chunks.get(i)));
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot respond to load balancer {} about {}: {}", to.name(), part.label(), e.toString());
        }
    }

    /**
     * Asks all load balancers, this one included. Blocks until all have answered or the limit is over.
     *
     * @param argument such as the name of an application; may be empty
     */
    Responses query(FleetPart part, String argument) {
        long start = System.nanoTime();
        Set<String> unanswered = new HashSet<>();
        Set<String> asked = new HashSet<>();
        peers.view().ifPresent(view -> view.otherIds().forEach(id -> (view.isAlive(id) ? asked : unanswered).add(id)));
        PendingResponses responses = new PendingResponses(asked);
        long requestId = ThreadLocalRandom.current().nextLong(Long.MAX_VALUE);
        FleetMessage request = new FleetMessage.Request(requestId, part, argument, clock.millis());
        Map<String, ArrayNode> entries = new HashMap<>();
        pending.put(requestId, responses);
        try {
            topic.send(asked, request);
            // The others compute theirs at the same time.
            entries.put("", source.read(part, argument));
            topic.send(responses.await(start + REPEAT_NANOS), request);
            unanswered.addAll(responses.await(start + limitNanos));
        } finally {
            pending.remove(requestId);
        }
        responses.complete().forEach((id, text) -> {
            try {
                if (json.readTree(GzipChunks.unpack(text)) instanceof ArrayNode list) {
                    entries.put(id, list);
                    return;
                }
            } catch (IOException e) {
                LOG.debug("an answer of {} is not valid: {}", id, e.toString());
            }
            unanswered.add(id);
        });
        return new Responses(entries, unanswered);
    }

    @Override
    public void close() {
        worker.close();
    }
}
