package io.scrimplb.membership.transport;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the members whose last connection has just ended without a goodbye message.
 *
 * <p>If the connection ended with a TCP FIN, the member's own machine closed it, so the process is assumed to have
 * died. A TCP reset is weaker evidence, because a firewall may have sent it. After a reset, the loss is therefore "in
 * doubt" until another member confirms it or the entry expires.
 *
 * <p>Methods must be called on the event loop unless stated otherwise.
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
