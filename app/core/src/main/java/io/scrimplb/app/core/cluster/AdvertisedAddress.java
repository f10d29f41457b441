package io.scrimplb.app.core.cluster;

import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Chooses the address under which others reach this host, as addresses come and go. It keeps an address as long as the
 * host has it, so a new VPN or container bridge changes nothing. Not thread-safe.
 */
public final class AdvertisedAddress {
    /**
     * How long an address has to be missing before one outside the default route replaces it. A network that restarts
     * has all its addresses back by then.
     */
    static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Predicate<InetAddress> usable;
    private final Predicate<InetAddress> onDefaultRoute;
    private final Supplier<Optional<InetAddress>> search;
    private InetAddress current;
    /** Whether the default route used the current address when it was chosen. */
    private boolean settled;
    /** Since when the host lacks the current address; 0 while it has it. */
    private long goneNanos;

    /**
     * @param first the address that others use now
     * @param usable whether this host has an address and others may be able to reach it
     * @param onDefaultRoute whether the default route uses an address
     * @param search finds an address as configured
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

    /** Asks the system about its addresses. */
    public static AdvertisedAddress ofThisHost(InetAddress first, Supplier<Optional<InetAddress>> search) {
        return new AdvertisedAddress(first, HostAddresses::isForOthers, HostAddresses::isDefault, search);
    }

    public InetAddress current() {
        return current;
    }

    /** Whether the host had the address at the last look, and no better one is expected. */
    boolean isSettled() {
        return settled && goneNanos == 0;
    }

    /** Whether no other host can use the current address. */
    boolean unreachable() {
        return !usable.test(current);
    }

    /**
     * Checks the host's addresses.
     *
     * @param nowNanos of {@link System#nanoTime}
     * @return the new address; empty if it is the same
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
