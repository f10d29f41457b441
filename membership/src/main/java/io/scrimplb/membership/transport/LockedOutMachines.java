package io.scrimplb.membership.transport;

import io.scrimplb.membership.TrustPort;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Remembers the machines that were refused although they have proved a credential. Strangers never get in here. Thread-safe. */
final class LockedOutMachines {
    /** A machine that has not tried for so long has given up. */
    static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(20);

    static final int MAX_MACHINES = 30;

    /** Whoever has a token can try from many addresses. */
    static final int MAX_OF_ONE_CREDENTIAL = 3;

    private record Attempt(TrustPort.LockedOut machine, long nanos) {}

    /** By credential and address. */
    private final Map<String, Attempt> attempts = new LinkedHashMap<>();

    synchronized void refused(TrustPort.LockedOut machine, long nowNanos) {
        String key = machine.credential().id() + ' ' + machine.address();
        List<TrustPort.LockedOut> known = list(nowNanos);
        Attempt before = attempts.get(key);
        if (before != null) {
            // It keeps its first name, or it could cause an alert with each attempt.
            attempts.put(key, new Attempt(before.machine(), nowNanos));
        } else if (known.size() < MAX_MACHINES
                && known.stream()
                                .filter(one -> one.credential()
                                        .id()
                                        .equals(machine.credential().id()))
                                .count()
                        < MAX_OF_ONE_CREDENTIAL) {
            attempts.put(key, new Attempt(machine, nowNanos));
        }
    }

    /** A machine got in, so it has a new credential if it was among them. */
    synchronized void accepted(String name, String address) {
        attempts.values()
                .removeIf(one -> one.machine().name().equals(name)
                        && one.machine().address().equals(address));
    }

    synchronized List<TrustPort.LockedOut> list(long nowNanos) {
        attempts.values().removeIf(one -> nowNanos - one.nanos() > REMEMBERED_NANOS);
        return attempts.values().stream().map(Attempt::machine).toList();
    }
}
