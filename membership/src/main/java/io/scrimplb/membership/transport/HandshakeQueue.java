package io.scrimplb.membership.transport;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Decides which incoming TLS handshake may compute next. Source addresses take turns, so a flood from one address
 * delays each step of another address by only one computation. {@link HandshakeLimit} bounds the number of waiting
 * handshakes. Runs on the event loop.
 */
final class HandshakeQueue {
    private final Map<Object, Deque<Runnable>> waiting = new LinkedHashMap<>();
    private int idleThreads;

    HandshakeQueue(int threads) {
        this.idleThreads = threads;
    }

    /**
     * Runs a step as soon as a thread is idle and it is the turn of {@code source}.
     *
     * @param begun whether the handshake has had a turn before, which puts it ahead of its source's new handshakes
     */
    void add(Object source, Runnable step, boolean begun) {
        Deque<Runnable> steps = waiting.computeIfAbsent(source, key -> new ArrayDeque<>());
        if (begun) {
            steps.addFirst(step);
        } else {
            steps.addLast(step);
        }
        runSteps();
    }

    void remove(Object source, Runnable step) {
        Deque<Runnable> steps = waiting.get(source);
        if (steps != null && steps.remove(step) && steps.isEmpty()) {
            waiting.remove(source);
        }
    }

    void computationStarted() {
        idleThreads--;
    }

    void computationEnded() {
        idleThreads++;
        runSteps();
    }

    private void runSteps() {
        while (idleThreads > 0 && !waiting.isEmpty()) {
            Map.Entry<Object, Deque<Runnable>> first =
                    waiting.entrySet().iterator().next();
            Object source = first.getKey();
            Deque<Runnable> steps = first.getValue();
            Runnable step = steps.remove();
            waiting.remove(source);
            if (!steps.isEmpty()) {
                waiting.put(source, steps);
            }
            step.run();
        }
    }
}
