package io.scrimplb.membership.transport;

import io.scrimplb.membership.TrustPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Lists the machines that were recently refused because their credential has expired or been revoked. Clients that
 * present no genuine credential are not listed. Thread-safe.
 */
final class LockedOutMachines {
    /** A refused machine is removed from the list if it does not try to connect again within this time. */
    static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(20);

    static final int MAX_MACHINES = 30;

    /**
     * Maximum number of entries per credential, so that one token holder cannot fill the list by connecting from many
     * addresses.
     */
    static final int MAX_OF_ONE_CREDENTIAL = 3;

    private record Attempt(TrustPort.LockedOut machine, long nanos) {}

    /** The latest attempts, keyed by credential and address. */
    private final Map<String, Attempt> attempts = new LinkedHashMap<>();

    synchronized void refused(TrustPort.LockedOut machine, long nowNanos) {
        String key = machine.credential().id() + ' ' + machine.address();
        List<TrustPort.LockedOut> known = list(nowNanos);
        Attempt before = attempts.get(key);
        if (before != null) {
            // Update the time but keep the original name. Otherwise, a machine could trigger endless alerts by changing
            // its name.
            attempts.put(key, new Attempt(before.machine(), nowNanos));
        } else if (known.size() < MAX_MACHINES
                && known.stream()
                                .filter(attempt -> attempt.credential()
                                        .id()
                                        .equals(machine.credential().id()))
                                .count()
                        < MAX_OF_ONE_CREDENTIAL) {
            attempts.put(key, new Attempt(machine, nowNanos));
        }
    }

    /** Records that a machine has connected successfully and is no longer locked out. */
    synchronized void accepted(String name, String address) {
        attempts.values()
                .removeIf(attempt -> attempt.machine().name().equals(name)
                        && attempt.machine().address().equals(address));
    }

    synchronized List<TrustPort.LockedOut> list(long nowNanos) {
        attempts.values().removeIf(attempt -> nowNanos - attempt.nanos() > REMEMBERED_NANOS);
        return attempts.values().stream().map(Attempt::machine).toList();
    }
}
