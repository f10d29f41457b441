package io.scrimplb.app.platform.cluster;

import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.process.LateAddresses;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.ClusterProblem;
import io.scrimplb.membership.ClusterSockets;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.DrainProgress;
import io.scrimplb.membership.Inquiry;
import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.Membership;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.MembershipStats;
import io.scrimplb.membership.Placement;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.seed.SeedProvider;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a load balancer in its cluster when the host's IP address changes. Thread-safe.
 *
 * <p>In a cluster without a secret, the cluster port is bound to a single address. If that address changes, this class
 * leaves the cluster and rejoins at the new address. Backends find the new address through the seed list. Applications
 * are served without interruption.
 */
public final class MovingMembership implements Membership {
    private static final Logger log = LoggerFactory.getLogger(MovingMembership.class);
    private static final long RETRY_MILLIS = 1_000;

    /** Joins the cluster at an address of this host. */
    interface Joining {
        Membership at(InetAddress address) throws StartException;
    }

    private final Joining joining;
    private final Runnable moved;
    /**
     * Stable handles through which the watchdog monitors the membership threads. The threads themselves are replaced
     * whenever this member rejoins at a new address.
     */
    private final List<FollowingThread> threads = new ArrayList<>();
    /**
     * Callbacks to run once this member has joined the cluster. They are kept here so that they can be registered again
     * if an address change restarts the join.
     */
    private final List<Once> whenJoined = new CopyOnWriteArrayList<>();

    private volatile Membership current;
    private volatile boolean closed;
    private volatile @Nullable AddressWatcher watcher;

    MovingMembership(Membership first, Joining joining, Runnable moved) {
        this.current = first;
        this.joining = joining;
        this.moved = moved;
        for (int i = 0; i < first.threads().size(); i++) {
            threads.add(new FollowingThread(i));
        }
    }

    /** Starts following the host's address. Call it once, when the first cluster port is open. */
    synchronized void follow(AdvertisedAddress own) {
        if (!closed) {
            watcher = AddressWatcher.quiet(own, address -> move(own, address));
        }
    }

    /**
     * Joins the cluster as a load balancer. If the cluster has no secret and no address is configured, the member
     * rejoins automatically whenever the host's address changes.
     *
     * @param choice see {@link ClusterSetup#join}
     * @param moved called after each move to a new address
     */
    public static ClusterSetup.Started join(
            ScrimpConfig config,
            ClusterIdentity identity,
            UnaryOperator<ClusterAddress> choice,
            SeedProvider seeds,
            MembershipEvents events,
            LateAddresses addresses,
            Runnable moved)
            throws StartException {
        SocketApi api = config.loadBalancer().socketApi();
        ClusterSockets sockets = api == SocketApi.NIO
                ? ClusterSockets.nio()
                : new ClusterSockets(api.ioHandlers(), api::newServer, api::client, ConnectFailures::isRefused);
        ClusterSetup.Started first = ClusterSetup.join(
                identity,
                Role.LOAD_BALANCER,
                config.seedSource().resolver(),
                choice,
                seeds,
                events,
                addresses,
                sockets);
        Optional<Supplier<Optional<InetAddress>>> search =
                config.cluster().secured() ? Optional.empty() : ClusterAddress.search(config, Role.LOAD_BALANCER);
        if (search.isEmpty()) {
            return first;
        }
        Joining joining = address -> ClusterSetup.joinAt(
                identity, Role.LOAD_BALANCER, first.bound().join().withBind(address), seeds, events);
        var moving = new MovingMembership(first.membership(), joining, moved);
        var unused = first.bound()
                .thenAccept(place -> moving.follow(AdvertisedAddress.ofThisHost(place.bind(), search.get())));
        return new ClusterSetup.Started(moving, first.bound());
    }

    /**
     * Rejoins the cluster at a new address. Blocks until the join succeeds or {@link #close} is called. If the address
     * changes again meanwhile, the next attempt uses the newer address.
     */
    private synchronized void move(AdvertisedAddress own, InetAddress address) {
        if (closed) {
            return;
        }
        current.close();
        InetAddress place = address;
        String logged = "";
        while (!closed) {
            String fault = join(place);
            threads.forEach(FollowingThread::repeat);
            if (fault == null) {
                whenJoined.forEach(current::runWhenJoined);
                moved.run();
                return;
            }
            if (!fault.equals(logged)) {
                log.warn("{}; trying again", fault);
                logged = fault;
            }
            await();
            place = own.update(System.nanoTime()).orElse(place);
        }
    }

    /** Tries to join at the address. Returns null on success, or the error message. */
    private @Nullable String join(InetAddress address) {
        try {
            current = joining.at(address);
            return null;
        } catch (StartException | RuntimeException | OutOfMemoryError e) {
            // Catch unchecked failures too. If one escaped, it would end the retry loop, and nothing else would try to
            // rejoin the cluster.
            return String.valueOf(e.getMessage());
        }
    }

    private void await() {
        try {
            wait(RETRY_MILLIS);
        } catch (InterruptedException e) {
            closed = true;
        }
    }

    /** Runs a task at most once. */
    private static final class Once implements Runnable {
        private final Runnable task;
        private final AtomicBoolean begun = new AtomicBoolean();

        Once(Runnable task) {
            this.task = task;
        }

        @Override
        public void run() {
            if (begun.compareAndSet(false, true)) {
                task.run();
            }
        }
    }

    /**
     * The watchdog detects a hung cluster thread by sending it a small task through this executor. Rejoining the
     * cluster replaces the thread and may lose the task. To avoid a false alarm, {@code repeat} sends the task again.
     */
    private final class FollowingThread implements Executor {
        private final int index;
        private volatile Runnable last = () -> {};

        FollowingThread(int index) {
            this.index = index;
        }

        @Override
        public void execute(Runnable task) {
            last = task;
            try {
                current.threads().get(index).execute(task);
            } catch (RejectedExecutionException ended) {
                task.run();
            }
        }

        void repeat() {
            execute(last);
        }
    }

    @Override
    public List<Executor> threads() {
        return List.copyOf(threads);
    }

    @Override
    public void close() {
        closed = true;
        Optional.ofNullable(watcher).ifPresent(AddressWatcher::close);
        synchronized (this) {
            current.close();
        }
    }

    @Override
    public ClusterView view() {
        return current.view();
    }

    @Override
    public boolean joined() {
        return current.joined();
    }

    @Override
    public Optional<ClusterProblem> whyIsolated() {
        return current.whyIsolated();
    }

    @Override
    public void runWhenJoined(Runnable task) {
        Once once = new Once(task);
        whenJoined.add(once);
        current.runWhenJoined(once);
    }

    @Override
    public void announce(MemberDocument announcement) {
        current.announce(announcement);
    }

    @Override
    public void send(String loadBalancerId, String topic, String content) {
        current.send(loadBalancerId, topic, content);
    }

    @Override
    public void report(String backendId, List<String> problems) {
        current.report(backendId, problems);
    }

    @Override
    public void reportCondition(BackendCondition condition) {
        current.reportCondition(condition);
    }

    @Override
    public void reportProblems(MemberProblems problems) {
        current.reportProblems(problems);
    }

    @Override
    public void reportProgress(String backendId, DrainProgress progress) {
        current.reportProgress(backendId, progress);
    }

    @Override
    public void inquire(String loadBalancerId, Inquiry inquiry) {
        current.inquire(loadBalancerId, inquiry);
    }

    @Override
    public void answer(String memberId, Placement placement) {
        current.answer(memberId, placement);
    }

    @Override
    public MembershipStats stats() {
        return current.stats();
    }
}
