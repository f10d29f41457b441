package io.scrimplb.app.platform.cluster;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.Membership;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches this host's address on a dedicated thread. It polls the operating system, which avoids native code such as
 * netlink.
 */
public final class AddressWatcher implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(AddressWatcher.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /**
     * The poll interval while our address is stable. It can be long, because connection failures trigger an immediate
     * check through {@link #checkSoon}.
     */
    private static final Duration STABLE_INTERVAL = Duration.ofSeconds(10);

    private final AdvertisedAddress own;
    private final BooleanSupplier needed;
    private final Consumer<InetAddress> moved;
    /** Whether to report a problem when our address is unreachable from other hosts. */
    private final boolean judges;

    private final Worker worker = Worker.named("own-address");
    private volatile @Nullable Problem problem;

    /** Accessed only on the worker thread. */
    private Worker.Scheduled next = Worker.Scheduled.NONE;

    private AddressWatcher(AdvertisedAddress own, BooleanSupplier needed, Consumer<InetAddress> moved, boolean judges) {
        this.own = own;
        this.needed = needed;
        this.moved = moved;
        this.judges = judges;
    }

    /**
     * Starts watching the address of a member that joins as a backend.
     *
     * @param search finds the best address of this host
     * @param moved called with each new address on the watcher's thread
     */
    public static AddressWatcher start(
            Membership member, KnownSeeds seeds, Supplier<Optional<InetAddress>> search, Consumer<InetAddress> moved) {
        InetAddress first = member.view().self().address().getAddress();
        boolean elsewhere = !first.isLoopbackAddress() || seeds.hasOtherHosts();
        BooleanSupplier needed = () -> elsewhere || ClusterAddress.seesOtherHosts(member.view());
        return new AddressWatcher(AdvertisedAddress.ofThisHost(first, search), needed, moved, true).start();
    }

    /** Starts a watcher that only follows address changes. It never reports this host as unreachable. */
    static AddressWatcher quiet(AdvertisedAddress own, Consumer<InetAddress> moved) {
        return new AddressWatcher(own, () -> true, moved, false).start();
    }

    private AddressWatcher start() {
        worker.execute(this::check);
        return this;
    }

    /** Schedules an immediate check, because the network may have recovered. Does not block. */
    public void checkSoon() {
        worker.execute(this::check);
    }

    /** Returns a problem if other hosts cannot reach this host. */
    public Optional<Problem> problem() {
        return Optional.ofNullable(problem);
    }

    private void check() {
        next.cancel();
        try {
            look();
        } finally {
            next = worker.after(judges && own.isSettled() ? STABLE_INTERVAL : INTERVAL, this::check);
        }
    }

    private void look() {
        if (!needed.getAsBoolean()) {
            return;
        }
        InetAddress before = own.current();
        Optional<InetAddress> found = own.update(System.nanoTime());
        if (found.isPresent()) {
            log.info(
                    "the address of this host changed to {}; it was {}",
                    found.get().getHostAddress(),
                    before.getHostAddress());
            moved.accept(found.get());
        }
        if (judges) {
            judge();
        }
    }

    private void judge() {
        if (!own.unreachable()) {
            problem = null;
        } else if (problem == null) {
            Problem found = PlatformProblem.NO_NETWORK_ADDRESS.of(
                    arg("address", own.current().getHostAddress()));
            problem = found;
            log.warn("{}", found.sentence());
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
