package io.scrimplb.app.core.cluster;

import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the address to advertise to other members as this host's addresses change. An address is kept as long as the
 * host has it, so a new VPN or container bridge has no effect. Not thread-safe.
 */
public final class AdvertisedAddress {
    /**
     * How long to wait for the advertised address to come back after the host has lost it, as in a network restart.
     * Only then is a second-rate replacement accepted, such as the address of a container bridge. An address on the
     * default route is accepted at once.
     */
    static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Predicate<InetAddress> usable;
    private final Predicate<InetAddress> onDefaultRoute;
    private final Supplier<Optional<InetAddress>> search;
    private InetAddress current;
    /** Whether the search for a better address is over, because the current one was found on the default route. */
    private boolean settled;
    /** The time at which the current address disappeared from the host, or 0 while it is present. */
    private long goneNanos;

    /**
     * Creates an instance.
     *
     * @param first the currently advertised address
     * @param usable tests whether an address belongs to this host and may be reachable from other hosts
     * @param onDefaultRoute tests whether the default route uses an address
     * @param search finds an address by the configured method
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

    /** Returns whether the address was present at the last check and no better address is expected. */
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
        boolean patient = !here && (current.isLoopbackAddress() || nowNanos - goneNanos >= PATIENCE.toNanos());
        if (!byDefault && !patient) {
            return Optional.empty();
        }
        current = found.get();
        settled = byDefault;
        goneNanos = 0;
        return found;
    }
}
