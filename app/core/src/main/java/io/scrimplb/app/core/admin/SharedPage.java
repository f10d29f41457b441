package io.scrimplb.app.core.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A page that takes some time to make, such as the metrics. It is made once for all clients that wait for it, so that
 * many requests cost little more than one. A client never gets a page that was started before its request. Thread-safe.
 */
final class SharedPage implements HandlerResult.Later {
    /** Clients that can wait at a time; others get an error. */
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

    /** If no thread can be started, this throws, and the next request tries again. The caller holds the lock. */
    private void startIfIdle() {
        if (!busy) {
            workers.execute(this::make);
            busy = true;
        }
    }
}
