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
 * @param tunnel how load balancers reach the applications. Those of older versions connect to them
 */
public record Announcement(
        long revision,
        @Nullable String advertiseAddress,
        List<Application> applications,
        boolean leaving,
        TunnelMode tunnel) {
    /** A backend without applications. */
    public static final Announcement NONE = new Announcement(0, null, List.of());

    /** For a backend that stays in the cluster. */
    public Announcement(long revision, @Nullable String advertiseAddress, List<Application> applications) {
        this(revision, advertiseAddress, applications, false);
    }

    /** For a backend without a tunnel. */
    public Announcement(
            long revision, @Nullable String advertiseAddress, List<Application> applications, boolean leaving) {
        this(revision, advertiseAddress, applications, leaving, TunnelMode.OFF);
    }

    public Announcement {
        applications = List.copyOf(applications);
    }
}
