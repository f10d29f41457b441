package io.scrimplb.app.platform.peers;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** One call of {@link Peers#ask} that is waiting for answers. Thread-safe. */
final class PendingCall<Q, A> {
    private final Peers peers;
    private final Question<Q, A> question;
    private final List<Chunk> request;
    private final Worker worker;
    private final CompletableFuture<Map<String, A>> result = new CompletableFuture<>();

    /** The members that have neither answered nor left, by id. */
    private final Map<String, Chunk.Assembler> awaited = new LinkedHashMap<>();

    /** The members whose answers are still arriving. The next resend of the request skips them. */
    private final Set<String> sending = new HashSet<>();

    private final Map<Member, String> answers = new LinkedHashMap<>();
    private Worker.Scheduled nextResend = Worker.Scheduled.NONE;
    private Worker.Scheduled deadline = Worker.Scheduled.NONE;

    PendingCall(Peers peers, Question<Q, A> question, Collection<String> targets, List<Chunk> request, Worker worker) {
        this.peers = peers;
        this.question = question;
        this.request = request;
        this.worker = worker;
        for (String id : targets) {
            awaited.put(id, new Chunk.Assembler());
        }
    }

    CompletableFuture<Map<String, A>> start(Duration timeout) {
        synchronized (this) {
            deadline = worker.afterTimeout(timeout, this::finish);
        }
        retainMembers(peers.otherIds());
        send();
        return result;
    }

    private void send() {
        List<String> silent;
        synchronized (this) {
            silent = new ArrayList<>(awaited.keySet());
            silent.removeAll(sending);
            sending.clear();
            if (!awaited.isEmpty() && !question.resendInterval().isZero()) {
                nextResend = worker.after(question.resendInterval(), this::send);
            }
        }
        for (String id : silent) {
            peers.send(id, question.name(), request);
        }
    }

    synchronized void receive(Member from, Chunk chunk) {
        Chunk.Assembler assembler = awaited.get(from.id());
        if (assembler == null) {
            return;
        }
        sending.add(from.id());
        Optional<String> text = assembler.add(chunk, question.maxChars());
        if (text.isPresent()) {
            answers.put(from, text.get());
            awaited.remove(from.id());
            finishIfComplete();
        }
    }

    synchronized void retainMembers(List<String> present) {
        if (awaited.keySet().retainAll(present)) {
            finishIfComplete();
        }
    }

    private void finishIfComplete() {
        if (awaited.isEmpty()) {
            worker.execute(this::finish);
        }
    }

    /** Cancels the timers, and ignores further answers. */
    synchronized void stop() {
        awaited.clear();
        nextResend.cancel();
        deadline.cancel();
    }

    private void finish() {
        stop();
        Map<String, A> decoded = new LinkedHashMap<>();
        try {
            answers.forEach((from, text) -> peers.decode(question.name(), question.answers(), from, text)
                    .ifPresent(answer -> decoded.put(from.id(), answer)));
        } finally {
            result.complete(decoded);
        }
    }
}
