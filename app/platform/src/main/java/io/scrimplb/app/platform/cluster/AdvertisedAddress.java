package io.scrimplb.app.platform.cluster;

import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the address to advertise to other members, preferring the source address of the default route. The choice is
 * stable: adding a VPN or container bridge later does not change it. Not thread-safe.
 */
public final class AdvertisedAddress {
    /**
     * How long to wait for a default route after losing our address. This keeps us from switching to a container
     * bridge's address during a brief network restart.
     */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private final Predicate<InetAddress> usable;
    private final Predicate<InetAddress> onDefaultRoute;
    private final Supplier<Optional<InetAddress>> search;
    private InetAddress current;
    /** Whether we have found the default route's source address and can stop looking for a better one. */
    private boolean settled;
    /** The time at which the current address disappeared from the host, or 0 while it is present. */
    private long goneNanos;

    /**
     * Creates an instance.
     *
     * @param first the initial address
     * @param usable tests whether an address is local and potentially reachable from other hosts
     * @param onDefaultRoute tests whether an address is the source address of the default route
     * @param search looks up a new address with the configured resolver
     */
    AdvertisedAddress(
            InetAddress first,
            Predicate<InetAddress> usable,
            Predicate<InetAddress> onDefaultRoute,
            Supplier<Optional<InetAddress>> search) {
        this.current = first;
        this.usable = usable;
        this.onDefaultRoute = onDefaultRoute;
        this.search = search;
        this.settled = onDefaultRoute.test(first);
    }

    /** Creates an instance that queries the operating system for this host's addresses. */
    public static AdvertisedAddress ofThisHost(InetAddress first, Supplier<Optional<InetAddress>> search) {
        return new AdvertisedAddress(first, HostAddresses::isForOthers, HostAddresses::isDefault, search);
    }

    public InetAddress current() {
        return current;
    }

    /**
     * Returns whether the advertised address is stable: this host still has it, and there is no need to look for a
     * better address.
     */
    boolean isSettled() {
        return settled && goneNanos == 0;
    }

    /** Returns whether the current address is unusable for other hosts. */
    boolean unreachable() {
        return !usable.test(current);
    }

    /**
     * Checks the host's addresses.
     *
     * @param nowNanos the current {@link System#nanoTime}
     * @return the new address, or empty if it is unchanged
     */
    public Optional<InetAddress> update(long nowNanos) {
        boolean here = usable.test(current);
        if (here) {
            goneNanos = 0;
            if (settled) {
                return Optional.empty();
            }
        } else if (goneNanos == 0) {
            goneNanos = nowNanos == 0 ? 1 : nowNanos;
        }
        Optional<InetAddress> found = search.get().filter(usable);
        if (found.isEmpty()) {
            return Optional.empty();
        }
        boolean byDefault = onDefaultRoute.test(found.get());
        if (found.get().equals(current)) {
            settled = byDefault;
            return Optional.empty();
        }
        boolean graceExpired = !here && (current.isLoopbackAddress() || nowNanos - goneNanos >= GRACE_PERIOD.toNanos());
        if (!byDefault && !graceExpired) {
            return Optional.empty();
        }
        current = found.get();
        settled = byDefault;
        goneNanos = 0;
        return found;
    }
}
