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
 * Limits the heap that a load balancer uses for announcements. Not thread-safe.
 *
 * <p>Each backend has a small guaranteed allowance. Larger announcements draw on one of two shared budgets, depending
 * on whether the backend has a join token or the cluster secret.
 */
final class AnnouncementBudget {
    /** Heap bytes guaranteed to each backend for its announcement. A larger announcement draws on a shared budget. */
    static final long OWN_BYTES = 16L * 1024;
    /** The heap budget shared by all members with join tokens, in bytes. */
    final long tokensBytes;
    /** The heap budget shared by all members with the cluster secret, in bytes. */
    final long secretBytes;

    /** Heap size of an application excluding its strings, measured with compressed references. */
    private static final int APPLICATION_BYTES = 256;
    /** Heap overhead of a string in a list, excluding its characters. */
    private static final int STRING_BYTES = 56;

    private record Reservation(boolean token, long sharedBytes) {}

    private final Map<String, Reservation> taken = new HashMap<>();
    private long tokens;
    private long secrets;

    /**
     * Creates the budget.
     *
     * @param applicationHeapBytes the heap that the load balancer may use for all its data about applications.
     *     Announcements get a fixed fraction of it
     */
    AnnouncementBudget(long applicationHeapBytes) {
        tokensBytes = applicationHeapBytes / 16;
        secretBytes = applicationHeapBytes / 8;
    }

    /**
     * Reserves memory for a backend's new announcement, replacing its previous reservation. If the budget is exhausted,
     * returns false and keeps the previous reservation.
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
     * Releases the reservations of backends that have left.
     *
     * @param present the ids of the remaining backends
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

    /** Returns the estimated heap size of an announcement, in bytes. */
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
