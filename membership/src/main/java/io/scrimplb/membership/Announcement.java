package io.scrimplb.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All applications of a backend at one moment.
 *
 * @param revision grows with every change while the backend runs; an older revision never replaces a newer one
 * @param advertiseAddress address of the applications; null for the address of the member
 * @param applications each with another {@link Application#identity}
 * @param leaving whether the backend is about to leave the cluster. Its applications may continue without it
 * @param tunnel how load balancers reach the applications
 * @param complete whether nothing was left out by accident. Then an application that the last announcement had and this one lacks was
 *     removed on purpose
 * @param programVersion of Scrimp LB on the backend, as it says itself; empty if unknown
 */
public record Announcement(
        long revision,
        @Nullable String advertiseAddress,
        List<Application> applications,
        boolean leaving,
        TunnelMode tunnel,
        boolean complete,
        String programVersion) {
    /** A backend without applications. */
    public static final Announcement NONE = new Announcement(0, null, List.of());

    /** For a backend that stays in the cluster. */
    public Announcement(long revision, @Nullable String advertiseAddress, List<Application> applications) {
        this(revision, advertiseAddress, applications, false, TunnelMode.OFF);
    }

    /** One that does not say why an application is missing. */
    public Announcement(
            long revision,
            @Nullable String advertiseAddress,
            List<Application> applications,
            boolean leaving,
            TunnelMode tunnel) {
        this(revision, advertiseAddress, applications, leaving, tunnel, false);
    }

    /** Without the version of the program. */
    public Announcement(
            long revision,
            @Nullable String advertiseAddress,
            List<Application> applications,
            boolean leaving,
            TunnelMode tunnel,
            boolean complete) {
        this(revision, advertiseAddress, applications, leaving, tunnel, complete, "");
    }

    public Announcement {
        applications = List.copyOf(applications);
    }

    /** The same applications on another way. It stays complete only if none is missing. */
    public Announcement via(@Nullable String address, List<Application> same, TunnelMode mode) {
        return new Announcement(
                revision, address, same, leaving, mode, complete && same.size() == applications.size(), programVersion);
    }

    /**
     * Returns a copy in which the creation time of each container is also given by the clock of the load balancer. The parameters are those of
     * {@link NamedEndpoint#receivedAt}.
     */
    public Announcement receivedAt(long sentMillis, long receivedMillis) {
        List<Application> dated = new ArrayList<>(applications.size());
        for (Application application : applications) {
            NamedEndpoint endpoint = application.endpoint();
            dated.add(
                    endpoint == null
                            ? application
                            : application.at(
                                    application.applicationPort(), endpoint.receivedAt(sentMillis, receivedMillis)));
        }
        return via(advertiseAddress, dated, tunnel);
    }

    /** Returns a copy with further applications appended. */
    public Announcement plus(List<Application> more) {
        List<Application> all =
                Stream.concat(applications.stream(), more.stream()).toList();
        return new Announcement(revision, advertiseAddress, all, leaving, tunnel, complete, programVersion);
    }

    /** The same with the version of the program. */
    public Announcement by(String version) {
        return new Announcement(revision, advertiseAddress, applications, leaving, tunnel, complete, version);
    }
}
