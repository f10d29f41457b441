package io.scrimplb.app.platform.peers;

import io.scrimplb.membership.Member;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Receives the requests of one {@link Question}, passes them to the handler, and sends its answers. Thread-safe. */
final class Responder<Q, A> implements BiConsumer<Member, String> {
    private static final Logger log = LoggerFactory.getLogger(Responder.class);

    private final Peers peers;
    private final Question<Q, A> question;
    private final Executor executor;
    private final BiFunction<Member, Q, CompletableFuture<A>> handler;
    private final Map<String, Chunk.Assembler> assemblers = new HashMap<>();

    /** The sizes of unfinished requests. Each key identifies a sender and a call. */
    private final Map<String, Integer> inProgress = new HashMap<>();

    private int charsInProgress;

    Responder(
            Peers peers,
            Question<Q, A> question,
            Executor executor,
            BiFunction<Member, Q, CompletableFuture<A>> handler) {
        this.peers = peers;
        this.question = question;
        this.executor = executor;
        this.handler = handler;
    }

    @Override
    public void accept(Member from, String message) {
        peers.decode(question.name(), Chunk.CODEC, from, message).ifPresent(chunk -> {
            Optional<String> text = assemble(from, chunk);
            if (text.isPresent() && admit(from, chunk.call(), text.get())) {
                executor.execute(() -> handle(from, chunk.call(), text.get()));
            }
        });
    }

    private synchronized Optional<String> assemble(Member from, Chunk chunk) {
        Chunk.Assembler assembler = assemblers.get(from.id());
        if (assembler == null) {
            assemblers.keySet().retainAll(peers.otherIds());
            assembler = new Chunk.Assembler();
            assemblers.put(from.id(), assembler);
        }
        return assembler.add(chunk, question.maxChars());
    }

    /**
     * Registers a request as in progress. Returns false if the request is a duplicate or too many are in progress. The
     * caller must then drop it.
     */
    private synchronized boolean admit(Member from, long call, String text) {
        if (inProgress.containsKey(key(from, call))) {
            return false;
        }
        int chars = text.length() + Topic.OVERHEAD_CHARS;
        if (inProgress.size() >= question.maxInProgress() || charsInProgress + chars > Topic.MAX_QUEUED_CHARS) {
            log.debug(
                    "dropped a request about {} from {}, because too many are in progress",
                    question.name(),
                    from.name());
            return false;
        }
        inProgress.put(key(from, call), chars);
        charsInProgress += chars;
        return true;
    }

    private synchronized void release(Member from, long call) {
        charsInProgress -= Objects.requireNonNull(inProgress.remove(key(from, call)));
    }

    private static String key(Member from, long call) {
        return from.id() + " " + call;
    }

    private void handle(Member from, long call, String text) {
        CompletableFuture<?> answered = CompletableFuture.completedFuture(null);
        try {
            Optional<Q> request = peers.decode(question.name(), question.requests(), from, text);
            if (request.isPresent()) {
                answered = handler.apply(from, request.get()).thenAccept(answer -> send(from, call, answer));
            }
        } finally {
            var unused = answered.whenComplete((sent, failure) -> {
                release(from, call);
                if (failure != null && !(failure.getCause() instanceof CancellationException)) {
                    log.warn(
                            "cannot respond to load balancer {} about {}: {}",
                            from.name(),
                            question.name(),
                            failure.getMessage());
                }
            });
        }
    }

    private void send(Member to, long call, A answer) {
        String text = question.answers().encoder().apply(answer);
        peers.send(to.id(), question.answerTopic(), peers.split(question, call, text));
    }
}
