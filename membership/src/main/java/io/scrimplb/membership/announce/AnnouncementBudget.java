package io.scrimplb.membership.announce;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.Branch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the heap for announcements on a load balancer. Every backend has a small budget of its own, so that others
 * cannot lock it out. Larger announcements also use a shared budget: one for all members with join tokens, and one for
 * all members with the cluster secret. Not thread-safe.
 *
 * <p>Ten applications with ten domains each take 10 KiB.
 */
final class AnnouncementBudget {
    /** For each backend, bytes of heap. */
    static final long OWN_BYTES = 16L * 1024;
    /** Shared by all members with join tokens, bytes of heap. */
    final long tokensBytes;
    /** Shared by all members with the cluster secret, bytes of heap. */
    final long secretBytes;

    /** Heap of an application without its strings, bytes; measured with compressed references. */
    private static final int APPLICATION_BYTES = 256;
    /** Heap of a string in a list without its characters, bytes. */
    private static final int STRING_BYTES = 56;

    private record Reservation(boolean token, long sharedBytes) {}

    private final Map<String, Reservation> taken = new HashMap<>();
    private long tokens;
    private long secrets;

    /** @param applicationHeapBytes heap for applications. An announcement is a small part of what an application takes */
    AnnouncementBudget(long applicationHeapBytes) {
        tokensBytes = applicationHeapBytes / 16;
        secretBytes = applicationHeapBytes / 8;
    }

    /**
     * Reserves room for a new announcement of a backend, in place of its last one. Returns false if there is none; the
     * last one then keeps its room.
     *
     * @param token whether the backend has a join token
     */
    boolean enter(String id, boolean token, Announcement announcement) {
        Reservation before = taken.get(id);
        long shared = Math.max(0, weight(announcement) - OWN_BYTES);
        long others =
                (token ? tokens : secrets) - (before != null && before.token() == token ? before.sharedBytes() : 0);
        if (shared > 0 && others + shared > (token ? tokensBytes : secretBytes)) {
            return false;
        }
        leave(id);
        if (shared > 0) {
            taken.put(id, new Reservation(token, shared));
            add(token, shared);
        }
        return true;
    }

    /**
     * Frees the room of all other backends.
     *
     * @param present ids of the backends that stay
     */
    void retain(Set<String> present) {
        List.copyOf(taken.keySet()).stream().filter(id -> !present.contains(id)).forEach(this::leave);
    }

    private void leave(String id) {
        Reservation before = taken.remove(id);
        if (before != null) {
            add(before.token(), -before.sharedBytes());
        }
    }

    private void add(boolean token, long bytes) {
        if (token) {
            tokens += bytes;
        } else {
            secrets += bytes;
        }
    }

    /** Estimated heap of an announcement, bytes. */
    static long weight(Announcement announcement) {
        long bytes = 0;
        for (Application application : announcement.applications()) {
            bytes += APPLICATION_BYTES + weight(application.name()) + weight(application.version());
            for (String domain : application.domains()) {
                bytes += weight(domain);
            }
            for (String path : application.paths()) {
                bytes += weight(path);
            }
            ApplicationOptions.BackendTls tls = application.options().backendTls();
            bytes += tls == null ? 0 : weight(tls.ca()) + weight(tls.serverName());
            bytes += weight(application.options().settings());
            Branch branch = application.branch();
            for (String loadBalancer : branch == null ? List.<String>of() : branch.path()) {
                bytes += weight(loadBalancer);
            }
            for (String range : application.options().compatibleWith()) {
                bytes += weight(range);
            }
            ApplicationOptions.Content content = application.options().content();
            if (content != null) {
                bytes += weight(content.id());
                bytes += content.substitutes().stream()
                        .mapToLong(AnnouncementBudget::weight)
                        .sum();
                if (content.rewrites() != null) {
                    for (ApplicationOptions.Replacement each :
                            content.rewrites().replacements()) {
                        bytes += STRING_BYTES + weight(each.from()) + weight(each.to());
                    }
                }
            }
        }
        return bytes;
    }

    private static long weight(@Nullable String text) {
        return text == null ? 0 : STRING_BYTES + text.length();
    }
}
