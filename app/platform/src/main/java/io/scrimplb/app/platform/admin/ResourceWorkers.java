package io.scrimplb.app.platform.admin;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Two thread pools that run admin API handlers. A handler may block for several seconds. Thread-safe.
 *
 * <p>The first pool is reserved for operators, so that other clients cannot lock them out. All other clients share the
 * second pool, where no single client may occupy every thread.
 *
 * <p>Excess requests wait in a queue, because bursts are normal. For example, many servers may use the same token to
 * announce an application at once.
 */
final class ResourceWorkers implements AutoCloseable {
    /** Number of threads in each of the two pools. */
    static final int THREADS = 16;
    /**
     * Maximum number of queued and running requests per pool. Additional requests get status 503. Each request holds a
     * connection and a head of up to 16 KiB.
     */
    static final int MAX_REQUESTS = 400;
    /** Maximum number of queued and running requests per caller. Operators are exempt. */
    static final int MAX_PER_NAME = MAX_REQUESTS / 2;
    /**
     * A client with fewer than eight pending requests may use a reserve beyond the pool's limit. This keeps busy
     * clients from locking out the rest.
     */
    static final int FEW = 8;
    /** Maximum number of threads that one caller, identified by name, may occupy at once. Operators are exempt. */
    static final int THREADS_PER_NAME = THREADS / 2;
    /** Maximum total size of the bodies of a pool's queued and running requests. */
    static final int MAX_BODY_BYTES = 4 << 20;

    private static final long IDLE_SECONDS = 30;

    private final Pool operators = new Pool("scrimp-admin-operators", THREADS, MAX_REQUESTS);
    private final Pool others = new Pool("scrimp-admin-clients", THREADS_PER_NAME, MAX_PER_NAME);

    /**
     * Submits a task. Returns false if too many tasks are already queued.
     *
     * @param bodyBytes the size of the request body that the task retains
     */
    boolean execute(Caller caller, int bodyBytes, Runnable task) {
        return (caller.access() == Access.OPERATE ? operators : others)
                .execute(caller.name(), new Task(task, bodyBytes));
    }

    @Override
    public void close() {
        operators.threads.shutdownNow();
        others.threads.shutdownNow();
    }

    /** Creates a pool whose threads start on demand and end when they are idle. */
    static ThreadPoolExecutor newThreads(String name, int count) {
        var threads = new ThreadPoolExecutor(
                count,
                count,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory(name, true));
        threads.allowCoreThreadTimeOut(true);
        return threads;
    }

    private record Task(Runnable work, int bodyBytes) {}

    /** The requests of one client. */
    private static final class Client {
        private final Deque<Task> waiting = new ArrayDeque<>();
        private int running;
        private int bodyBytes;
    }

    /** A thread pool and its queued requests. The fields are guarded by the pool's monitor. */
    private static final class Pool {
        private final ThreadPoolExecutor threads;
        private final int threadsPerName;
        private final int maxPerName;
        private final Map<String, Client> clients = new HashMap<>();
        private int requests;
        private int bodyBytes;

        Pool(String name, int threadsPerName, int maxPerName) {
            this.threadsPerName = threadsPerName;
            this.maxPerName = maxPerName;
            // Idle threads terminate.
            threads = newThreads(name, THREADS);
        }

        synchronized boolean execute(String name, Task task) {
            Client client = clients.getOrDefault(name, new Client());
            int own = client.running + client.waiting.size();
            int share = own < FEW ? 2 : 1;
            if (requests >= share * MAX_REQUESTS
                    || own >= maxPerName
                    || bodyBytes + task.bodyBytes > share * MAX_BODY_BYTES
                    || client.bodyBytes + task.bodyBytes > MAX_BODY_BYTES / MAX_REQUESTS * maxPerName) {
                return false;
            }
            if (client.running >= threadsPerName) {
                client.waiting.add(task);
            } else if (start(name, client, task)) {
                client.running++;
            } else {
                return false;
            }
            clients.put(name, client);
            requests++;
            bodyBytes += task.bodyBytes;
            client.bodyBytes += task.bodyBytes;
            return true;
        }

        /** Submits a task to the executor. Returns false if the pool is closed. */
        private boolean start(String name, Client client, Task task) {
            try {
                threads.execute(() -> run(name, client, task));
                return true;
            } catch (RejectedExecutionException closed) {
                return false;
            }
        }

        private void run(String name, Client client, Task task) {
            try {
                task.work.run();
            } finally {
                finish(name, client, task);
            }
        }

        private synchronized void finish(String name, Client client, Task task) {
            requests--;
            bodyBytes -= task.bodyBytes;
            client.bodyBytes -= task.bodyBytes;
            Task next = client.waiting.poll();
            if (next != null) {
                // Queue the client's next task behind other clients' tasks. Bypass execute(), which might start another
                // thread even though this thread is about to be free.
                threads.getQueue().add(() -> run(name, client, next));
                return;
            }
            client.running--;
            if (client.running == 0) {
                clients.remove(name);
            }
        }
    }
}
