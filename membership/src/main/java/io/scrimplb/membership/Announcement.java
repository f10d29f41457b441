package io.scrimplb.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of all applications that a backend offers.
 *
 * @param revision increases with every change while the backend runs; an older revision never replaces a newer revision
 * @param advertiseAddress the address of the applications, or null to use the member's address
 * @param applications the applications, each with a distinct {@link Application#identity}
 * @param leaving whether the backend is about to leave the cluster. Its applications may keep running
 * @param tunnel how load balancers reach the applications
 * @param complete whether no application was omitted because of an error. If true, any application missing since the
 *     previous announcement was removed deliberately
 * @param programVersion the Scrimp LB version reported by the backend; empty if unknown
 * @param drained the names of the drained applications. A {@link BackendCondition} reports them too, but it arrives
 *     separately, and is neither relayed nor saved
 */
public record Announcement(
        long revision,
        @Nullable String advertiseAddress,
        List<Application> applications,
        boolean leaving,
        TunnelMode tunnel,
        boolean complete,
        String programVersion,
        Set<String> drained) {
    /** The announcement of a backend that has no applications. */
    public static final Announcement NONE = new Announcement(0, null, List.of());

    /** Creates an announcement for a backend that is not leaving and uses no tunnel. */
    public Announcement(long revision, @Nullable String advertiseAddress, List<Application> applications) {
        this(revision, advertiseAddress, applications, false, TunnelMode.OFF);
    }

    /**
     * Creates an announcement that is marked as incomplete. Load balancers do not treat unlisted applications as
     * deliberately removed.
     */
    public Announcement(
            long revision,
            @Nullable String advertiseAddress,
            List<Application> applications,
            boolean leaving,
            TunnelMode tunnel) {
        this(revision, advertiseAddress, applications, leaving, tunnel, false);
    }

    /** Creates an announcement without a program version. */
    public Announcement(
            long revision,
            @Nullable String advertiseAddress,
            List<Application> applications,
            boolean leaving,
            TunnelMode tunnel,
            boolean complete) {
        this(revision, advertiseAddress, applications, leaving, tunnel, complete, "", Set.of());
    }

    public Announcement {
        applications = List.copyOf(applications);
        drained = Set.copyOf(drained);
    }

    /**
     * Returns a copy with the given address, applications and tunnel mode.
     *
     * @param same this announcement's applications, possibly modified or filtered. If some were filtered out, the copy
     *     is marked as incomplete
     */
    public Announcement via(@Nullable String address, List<Application> same, TunnelMode mode) {
        return new Announcement(
                revision,
                address,
                same,
                leaving,
                mode,
                complete && same.size() == applications.size(),
                programVersion,
                drained);
    }

    /**
     * Returns a copy with the containers' creation times converted from the backend's clock to the load balancer's
     * clock. See {@link NamedEndpoint#receivedAt} for the parameters.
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
        return new Announcement(revision, advertiseAddress, all, leaving, tunnel, complete, programVersion, drained);
    }

    /** Returns a copy with the given program version. */
    public Announcement by(String version) {
        return new Announcement(revision, advertiseAddress, applications, leaving, tunnel, complete, version, drained);
    }

    /** Returns a copy in which the named applications are drained. */
    public Announcement withDrained(Set<String> names) {
        return new Announcement(
                revision, advertiseAddress, applications, leaving, tunnel, complete, programVersion, names);
    }
}
