package io.scrimplb.membership;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All applications of a backend at one moment.
 *
 * @param revision grows with every change while the backend runs; an older revision never replaces a newer one
 * @param advertiseAddress address of the applications; null for the address of the member
 * @param applications each with another {@link Application#identity}
 * @param leaving whether the backend is about to leave the cluster. Its applications may continue without it. Load
 *     balancers of older versions ignore this
 */
public record Announcement(
        long revision, @Nullable String advertiseAddress, List<Application> applications, boolean leaving) {
    /** A backend without applications. */
    public static final Announcement NONE = new Announcement(0, null, List.of());

    /** For a backend that stays in the cluster. */
    public Announcement(long revision, @Nullable String advertiseAddress, List<Application> applications) {
        this(revision, advertiseAddress, applications, false);
    }

    public Announcement {
        applications = List.copyOf(applications);
    }
}
