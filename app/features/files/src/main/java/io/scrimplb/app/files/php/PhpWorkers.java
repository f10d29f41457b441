package io.scrimplb.app.files.php;

import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import io.scrimplb.app.files.disk.ResourceTotal;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps slow downloads from occupying all workers of a php-fpm pool once their output can no longer be stored. If
 * another client then waits for a worker, the responses of the client that has stored the most end. Thread-safe.
 *
 * <p>A silent script may be waiting or merely slow. An empty connection tells the difference: php-fpm closes it as soon
 * as a worker is free, and serves connections in order.
 */
public final class PhpWorkers {
    /** How often a request without any output looks for scripts that lack storage. */
    private static final long CHECK_MILLIS = 250;

    /** How long a worker may take to become free. php-fpm starts further workers once a second. */
    private static final long PROBE_MILLIS = 1_250;

    /** Sites count separately, so that a download does not keep its own client from the other sites of the pool. */
    private record Holder(long client, PhpServer site) {}

    private final Set<Request> requests = ConcurrentHashMap.newKeySet();

    /** The requests whose scripts wait for their clients, because no more output can be stored. Normally empty. */
    private final Set<Request> blocked = ConcurrentHashMap.newKeySet();

    private final Duration connectTimeout;
    private final BiConsumer<LoopCall, Runnable> probeTimer;

    /** @param connectTimeout the time limit for connecting to a pool */
    public PhpWorkers(Duration connectTimeout) {
        this(connectTimeout, PhpWorkers::runAfterProbeTime);
    }

    /** @param probeTimer runs a task on the request's event loop once a worker has had time to become free */
    PhpWorkers(Duration connectTimeout, BiConsumer<LoopCall, Runnable> probeTimer) {
        this.connectTimeout = connectTimeout;
        this.probeTimer = probeTimer;
    }

    private static void runAfterProbeTime(LoopCall call, Runnable task) {
        Future<?> unused = call.eventLoop().schedule(task, PROBE_MILLIS, TimeUnit.MILLISECONDS);
    }

    int connectMillis() {
        return Math.toIntExact(connectTimeout.toMillis());
    }

    /** Adds a request that has just connected to its pool. It must be {@linkplain Request#close closed}. */
    Request add(PhpServer site, SocketAddress pool, LoopCall call, Runnable retryStorage) {
        Request request = new Request(site, pool, call, retryStorage);
        requests.add(request);
        request.checkLater();
        return request;
    }

    /** A request whose response is unfinished. Its methods run on its event loop. */
    final class Request {
        private final Holder holder;
        private final SocketAddress pool;
        private final LoopCall call;
        private final Runnable retryStorage;

        private volatile long storedBytes;

        /** Whether another request has ended responses since this one began its probe, which has freed a worker. */
        private volatile boolean relieved;

        private boolean mayBeWaiting = true;
        private boolean lost;
        private @Nullable Future<?> timer;

        private Request(PhpServer site, SocketAddress pool, LoopCall call, Runnable retryStorage) {
            this.holder = new Holder(ClientAddresses.clientKey(call.request().client()), site);
            this.pool = pool;
            this.call = call;
            this.retryStorage = retryStorage;
        }

        void report(long stored, boolean lacksStorage) {
            storedBytes = stored;
            if (lacksStorage && requests.contains(this)) {
                blocked.add(this);
            } else {
                blocked.remove(this);
            }
            endIfLost();
        }

        private void lose() {
            lost = true;
            stopWaiting();
            endIfLost();
        }

        /** A script that has printed nothing may be at work on an order, so it ends only if it needs storage too. */
        private void endIfLost() {
            if (lost && storedBytes > 0) {
                call.reply(ResourceTotal.EVICTED);
            }
        }

        void stopWaiting() {
            mayBeWaiting = false;
            if (timer != null) {
                timer.cancel(false);
            }
        }

        void close() {
            stopWaiting();
            requests.remove(this);
            blocked.remove(this);
        }

        private void checkLater() {
            timer = call.eventLoop().schedule(() -> call.execute(this::check), CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }

        private void check() {
            if (!mayBeWaiting) {
                return;
            }
            if (losers().isEmpty()) {
                checkLater();
                return;
            }
            relieved = false;
            // Storage may have become free since these scripts last tried.
            ofPool(blocked).forEach(other -> other.call.execute(other.retryStorage));
            holder.site().connect(call, this::probe);
        }

        private void probe(Channel empty) {
            empty.config().setAutoRead(true);
            var unused = ((DuplexChannel) empty).shutdownOutput();
            probeTimer.accept(call, () -> probeEnded(empty));
        }

        private void probeEnded(Channel empty) {
            if (empty.isOpen() && mayBeWaiting) {
                endLosers();
                checkLater();
            }
            var unused = empty.close();
        }

        private void endLosers() {
            List<Request> losers = relieved ? List.of() : losers();
            if (!losers.isEmpty()) {
                ofPool(requests).forEach(other -> other.relieved = true);
                holder.site().log("all workers are busy and the disk is full; ending one client's slow downloads");
            }
            for (Request loser : losers) {
                requests.remove(loser);
                blocked.remove(loser);
                loser.call.execute(loser::lose);
            }
        }

        private List<Request> ofPool(Set<Request> among) {
            return among.stream().filter(other -> other.pool.equals(pool)).toList();
        }

        /** Returns the requests of the largest holder, unless that is this request's own or the storage suffices. */
        private List<Request> losers() {
            List<Request> all = ofPool(blocked).isEmpty() ? List.of() : List.copyOf(requests);
            if (all.isEmpty()) {
                return List.of();
            }
            Map<Holder, Long> held = all.stream()
                    .collect(Collectors.groupingBy(
                            other -> other.holder, Collectors.summingLong(other -> other.storedBytes)));
            Holder largest = Collections.max(held.entrySet(), Map.Entry.comparingByValue())
                    .getKey();
            return largest.equals(holder)
                    ? List.of()
                    : all.stream().filter(other -> other.holder.equals(largest)).toList();
        }
    }
}
