package io.scrimplb.app.platform.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Generates an expensive page, such as the metrics, for several clients at once. Each run serves all clients that were
 * waiting when it started. Clients that arrive during a run wait for the next one, so that their data is never older
 * than their request. Thread-safe.
 */
final class SharedPage implements HandlerResult.Later {
    /** Maximum number of waiting clients. Additional clients get an error. */
    static final int MAX_WAITING = 256;

    private final Supplier<Reply> maker;
    private final Executor workers;
    private List<Consumer<Reply>> waiting = new ArrayList<>();
    private boolean busy;

    SharedPage(Supplier<Reply> maker, Executor workers) {
        this.maker = maker;
        this.workers = workers;
    }

    @Override
    public synchronized boolean request(Consumer<Reply> client) {
        if (waiting.size() >= MAX_WAITING) {
            return false;
        }
        startIfIdle();
        waiting.add(client);
        return true;
    }

    private void make() {
        List<Consumer<Reply>> clients = takeWaiting();
        try {
            Reply page = maker.get();
            clients.forEach(client -> client.accept(page));
        } finally {
            finished();
        }
    }

    private synchronized List<Consumer<Reply>> takeWaiting() {
        List<Consumer<Reply>> clients = waiting;
        waiting = new ArrayList<>();
        return clients;
    }

    private synchronized void finished() {
        busy = false;
        if (!waiting.isEmpty()) {
            startIfIdle();
        }
    }

    /**
     * Starts generating the page unless that is already in progress. If no thread can be started, this method throws
     * and the next request retries. The caller must hold the lock.
     */
    private void startIfIdle() {
        if (!busy) {
            workers.execute(this::make);
            busy = true;
        }
    }
}
