package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.MembershipException;
import io.scrimplb.membership.MembershipException.Reason;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jgroups.util.Util;

/** Checks the bind address and the host name of this machine before the cluster starts. */
final class StartChecks {
    private static final String NEEDS_SECRET =
            "a public address needs a cluster-secret (generate one with 'scrimp secret'); set the secret on all"
                    + " members, or bind a loopback or private address (such as a VPN address)";

    /** A host name lookup that takes at least this long causes a warning. */
    private static final long SLOW_MILLIS = 2_000;

    private StartChecks() {}

    /**
     * Without a secret, the cluster port may only be bound to an address that strangers cannot reach; see {@link
     * PrivateAddresses}. That excludes the wildcard address.
     *
     * @param secured whether this member has a secret or a join token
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
     * Triggers JGroups' lookup of this machine's host name, and returns a warning if the lookup was slow. JGroups
     * performs the lookup when its first class is loaded. We never use the result, but the lookup cannot be disabled.
     * If the name is not in the hosts file and no name server responds, it takes about eleven seconds.
     *
     * @param first a task that must run before any other use of JGroups' classes
     */
    static Optional<String> lookUpHostName(Runnable first) {
        long started = System.nanoTime();
        first.run();
        Util.getIpStackType();
        return hostNameWarning(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - started));
    }

    static Optional<String> hostNameWarning(long millis) {
        return millis < SLOW_MILLIS
                ? Optional.empty()
                : Optional.of("looking up this machine's own host name took " + millis / 1_000
                        + " s during startup: add the name to /etc/hosts");
    }
}
