package io.scrimplb.app.core.peers;

import io.scrimplb.app.core.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;

/**
 * Sends a change to the other load balancers, and collects their acknowledgements that it is on disk. A load balancer that misses a change
 * has to get it in another way. Changes must be idempotent, because they are sent again until they are acknowledged. Thread-safe.
 */
public final class Replicator<M> implements AutoCloseable {
    private static final Duration RETRY = Duration.ofMillis(500);

    /** Stands for this load balancer among those that have to answer. */
    private static final String SELF = "";

    private record Numbered<T>(long number, T content) {}

    private final Peers peers;
    private final Roster roster;
    private final Worker worker;
    private final Topic<Numbered<M>> changes;

    /** Each says why the change is not on disk, or is empty. */
    private final Topic<Numbered<String>> acknowledgements;

    private final AtomicLong numbers = new AtomicLong();
    private final Map<Long, Write> writes = new ConcurrentHashMap<>();

    /**
     * @param name begins the names of its two topics
     * @param worker runs its timers
     */
    public Replicator(String name, Codec<M> codec, Peers peers, Roster roster, Worker worker) {
        this.peers = peers;
        this.roster = roster;
        this.worker = worker;
        this.changes = peers.topic(name + "-write", numbered(codec));
        this.acknowledgements = peers.topic(name + "-ack", numbered(Codec.TEXT));
    }

    private static <T> Codec<Numbered<T>> numbered(Codec<T> codec) {
        return new Codec<>(one -> one.number() + " " + codec.encoder().apply(one.content()), text -> {
            String[] parts = text.split(" ", 2);
            return new Numbered<>(Long.parseLong(parts[0]), codec.decoder().decode(parts[1]));
        });
    }

    /**
     * Begins to receive.
     *
     * @param executor runs the decoder and {@code store}
     * @param store takes the change of another load balancer. Its result says why that is not on disk; empty once it is
     */
    public void open(Executor executor, BiFunction<Member, M, CompletableFuture<Optional<String>>> store) {
        changes.subscribe(executor, (from, change) -> {
            var unused = store.apply(from, change.content())
                    .thenAccept(failure ->
                            acknowledgements.send(from.id(), new Numbered<>(change.number(), failure.orElse(""))));
        });
        acknowledgements.subscribe(
                Runnable::run,
                (from, answer) -> Optional.ofNullable(writes.get(answer.number()))
                        .ifPresent(write -> write.answered(from.id(), answer.content())));
    }

    /**
     * Sends a change that was made here. Call it on the worker, which runs the encoder.
     *
     * @param own why the change is not on this load balancer's disk; empty once it is
     * @param limit for all answers
     * @return completed on any thread, when all load balancers in the cluster have answered or the time is over. Fails if {@code own} does
     */
    public CompletableFuture<Replication> replicate(M change, CompletableFuture<Optional<String>> own, Duration limit) {
        Write write = new Write(new Numbered<>(numbers.incrementAndGet(), change));
        writes.put(write.change.number(), write);
        var unused = own.whenComplete((failure, thrown) -> {
            if (thrown == null) {
                write.answered(SELF, failure.orElse(""));
            } else {
                write.result.completeExceptionally(thrown);
            }
        });
        write.send(limit);
        return write.result;
    }

    /** Ends the wait for all answers. */
    @Override
    public void close() {
        writes.values().forEach(Write::finish);
    }

    private final class Write {
        private final Numbered<M> change;
        private final CompletableFuture<Replication> result = new CompletableFuture<>();

        /** By id of the load balancer, as in {@link #acknowledgements}. */
        private final Map<String, String> answers = new ConcurrentHashMap<>();

        Write(Numbered<M> change) {
            this.change = change;
        }

        void send(Duration left) {
            if (result.isDone() || isAnswered() || left.compareTo(Duration.ZERO) <= 0) {
                finish();
            } else {
                changes.send(silent(), change);
                worker.after(RETRY, () -> send(left.minus(RETRY)));
            }
        }

        void answered(String id, String failure) {
            answers.put(id, failure);
            if (isAnswered()) {
                finish();
            }
        }

        private List<String> silent() {
            return peers.otherIds().stream()
                    .filter(id -> !answers.containsKey(id))
                    .toList();
        }

        private boolean isAnswered() {
            return answers.containsKey(SELF) && silent().isEmpty();
        }

        void finish() {
            if (writes.remove(change.number()) == null) {
                return;
            }
            Optional<String> self = peers.view().map(view -> view.self().id());
            Map<String, String> all = new HashMap<>(answers);
            all.putIfAbsent(SELF, "the disk does not respond");
            Set<String> stored = new HashSet<>();
            Map<String, String> reasons = new HashMap<>();
            all.forEach((id, failure) -> {
                if (failure.isEmpty()) {
                    stored.add(id);
                } else {
                    reasons.put(id.equals(SELF) ? self.orElse("this load balancer") : id, "cannot save it: " + failure);
                }
            });
            result.complete(
                    self.isEmpty() && !reasons.isEmpty()
                            ? new Replication(Set.of(), reasons)
                            : roster.replication(stored, reasons));
        }
    }
}
