package io.scrimplb.app.core.admin;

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
 * Threads for the handlers of resources, which may block for seconds. Operators have threads of their own, so that no
 * other client can keep them from their work. The others cannot take all threads from each other. Requests wait for
 * their turn, because many servers may announce an application with the same token in the same second. Thread-safe.
 */
final class ResourceWorkers implements AutoCloseable {
    /** For operators, and the same for all others. */
    static final int THREADS = 16;
    /**
     * Requests of operators that wait or are being answered, and the same for all others. Further ones get 503. Each has a
     * connection, and a head of 16 KiB at most.
     */
    static final int MAX_REQUESTS = 400;
    /** The same for one other client, by its name. */
    static final int MAX_PER_NAME = MAX_REQUESTS / 2;
    /**
     * A client with fewer requests than these may exceed the limits for all, up to twice as much. So two clients that use up
     * everything do not keep a third one from renewing an announcement.
     */
    static final int FEW = 8;
    /** Threads for one other client. */
    static final int THREADS_PER_NAME = THREADS / 2;
    /** Bytes in the bodies of all these requests. */
    static final int MAX_BODY_BYTES = 4 << 20;

    private static final long IDLE_SECONDS = 30;

    private final Pool operators = new Pool("scrimp-admin-operators", THREADS, MAX_REQUESTS);
    private final Pool others = new Pool("scrimp-admin-clients", THREADS_PER_NAME, MAX_PER_NAME);

    /**
     * Runs a task soon. Returns false if too many wait already.
     *
     * @param bodyBytes size of the body that the task holds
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

    private record Task(Runnable work, int bodyBytes) {}

    /** The requests of one client. */
    private static final class Client {
        private final Deque<Task> waiting = new ArrayDeque<>();
        private int running;
        private int bodyBytes;
    }

    /** Some threads, and what waits for them. Its fields are guarded by its lock. */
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
            // The threads end when there are no requests.
            threads = new ThreadPoolExecutor(
                    THREADS,
                    THREADS,
                    IDLE_SECONDS,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    new DefaultThreadFactory(name, true));
            threads.allowCoreThreadTimeOut(true);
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

        /** @return false if the pool is closed */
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
                done(name, client, task);
            }
        }

        private synchronized void done(String name, Client client, Task task) {
            requests--;
            bodyBytes -= task.bodyBytes;
            client.bodyBytes -= task.bodyBytes;
            Task next = client.waiting.poll();
            if (next != null) {
                // At the end of the queue, so that clients take turns. This thread looks there next, so the system need
                // not start another one.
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
