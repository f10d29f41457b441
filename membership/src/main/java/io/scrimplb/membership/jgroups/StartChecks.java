package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipException.Reason;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jgroups.util.Util;

/** Checks the bind address and the host name of this machine before the cluster starts. */
final class StartChecks {
    private static final String NEEDS_SECRET =
            "a public address needs a cluster-secret (generate one with 'scrimp config secret'); set the secret on all"
                    + " members, or bind a loopback or private address (such as a VPN address)";

    /** A host name lookup that takes at least this long causes a warning. */
    private static final long SLOW_MILLIS = 2_000;

    private StartChecks() {}

    /**
     * Checks that an unsecured cluster port is bound to a {@linkplain PrivateAddresses private address}, where
     * outsiders cannot reach it. The wildcard address does not count as private.
     *
     * @param secured whether this member has a secret or a join token. If so, any address is allowed
     * @throws MembershipException if the address is refused
     */
    static void checkBindAddress(InetAddress address, boolean secured) throws MembershipException {
        if (secured) {
            return;
        }
        if (address.isAnyLocalAddress()) {
            throw new MembershipException(
                    Reason.ADDRESS_REFUSED,
                    "bind-address " + address.getHostAddress() + " would open the cluster port on every address: "
                            + NEEDS_SECRET);
        }
        if (!PrivateAddresses.isPrivate(address)) {
            throw new MembershipException(
                    Reason.ADDRESS_REFUSED, "bind-address " + address.getHostAddress() + ": " + NEEDS_SECRET);
        }
    }

    /**
     * Initializes JGroups, and returns a warning if its host name lookup was slow.
     *
     * <p>JGroups resolves the local host name during class loading, unless {@code OwnHostName} can prevent it. The
     * lookup can take eleven seconds if DNS is down and the name is missing from the hosts file.
     *
     * @param first a task that must run before JGroups is used
     * @param clock a time source like {@link System#nanoTime}
     */
    static Optional<String> lookUpHostName(Runnable first, LongSupplier clock) {
        long started = clock.getAsLong();
        first.run();
        Util.getIpStackType();
        return hostNameWarning(TimeUnit.NANOSECONDS.toMillis(clock.getAsLong() - started));
    }

    static Optional<String> hostNameWarning(long millis) {
        return millis < SLOW_MILLIS
                ? Optional.empty()
                : Optional.of("looking up this machine's own host name took " + millis / 1_000
                        + " s during startup: add the name to /etc/hosts");
    }
}
