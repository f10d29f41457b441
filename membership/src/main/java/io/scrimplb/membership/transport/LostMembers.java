package io.scrimplb.membership.transport;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the members that have just disconnected without a goodbye message.
 *
 * <p>After a TCP FIN, we assume that the process has died. A TCP reset could come from a firewall, so it needs
 * confirmation from another member.
 *
 * <p>Call methods on the event loop unless stated otherwise.
 */
final class LostMembers {
    private final Map<UUID, Long> lostNanos = new HashMap<>();
    private final Set<UUID> inDoubt = ConcurrentHashMap.newKeySet();

    void add(UUID member, boolean reset) {
        lostNanos.put(member, System.nanoTime());
        if (reset) {
            inDoubt.add(member);
        } else {
            inDoubt.remove(member);
        }
    }

    boolean contains(UUID member) {
        return lostNanos.containsKey(member);
    }

    /** May be called on any thread. */
    boolean isInDoubt(UUID member) {
        return inDoubt.contains(member);
    }

    /** Records that a third member has lost the member too. */
    void confirm(UUID member) {
        inDoubt.remove(member);
    }

    /** Forgets the losses that happened before the given {@link System#nanoTime}. */
    void expire(long beforeNanos) {
        if (!lostNanos.isEmpty()) {
            lostNanos.values().removeIf(nanos -> nanos - beforeNanos < 0);
            inDoubt.retainAll(lostNanos.keySet());
        }
    }
}
