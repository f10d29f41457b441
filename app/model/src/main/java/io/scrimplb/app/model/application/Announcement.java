package io.scrimplb.app.model.application;

import io.scrimplb.membership.BackendCondition;
import io.scrimplb.membership.TunnelMode;
import java.util.List;
import java.util.Optional;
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
 * @param programVersion the Scrimp LB version reported by the backend; empty if unknown
 * @param launcher how the member runs; empty if unknown
 * @param knowsPublic whether the sender knows the key {@code public}, which came with state format 4
 * @param drained the names of the drained applications. A {@link BackendCondition} reports them too, but it arrives
 *     separately, and is neither relayed nor saved
 * @param refusals one line for each definition that the receiver found invalid
 * @param unread present if the receiver has left out all definitions. It parses them anew for each iteration, so that
 *     they need no memory
 */
public record Announcement(
        long revision,
        @Nullable String advertiseAddress,
        List<Application> applications,
        boolean leaving,
        TunnelMode tunnel,
        String programVersion,
        Optional<Launcher> launcher,
        boolean knowsPublic,
        Set<String> drained,
        List<String> refusals,
        Optional<Iterable<Application>> unread) {
    /** The announcement of a backend that has no applications. */
    public static final Announcement NONE = new Announcement(0, null, List.of());

    /** Creates an announcement for a backend that is not leaving and uses no tunnel. */
    public Announcement(long revision, @Nullable String advertiseAddress, List<Application> applications) {
        this(revision, advertiseAddress, applications, false, TunnelMode.OFF);
    }

    /** Creates an announcement without a program version. */
    public Announcement(
            long revision,
            @Nullable String advertiseAddress,
            List<Application> applications,
            boolean leaving,
            TunnelMode tunnel) {
        this(
                revision,
                advertiseAddress,
                applications,
                leaving,
                tunnel,
                "",
                Optional.empty(),
                false,
                Set.of(),
                List.of(),
                Optional.empty());
    }

    public Announcement {
        applications = List.copyOf(applications);
        drained = Set.copyOf(drained);
        refusals = List.copyOf(refusals);
    }

    /**
     * Returns a copy with the given address, applications and tunnel mode.
     *
     * @param same this announcement's applications, possibly modified or filtered
     */
    public Announcement via(@Nullable String address, List<Application> same, TunnelMode mode) {
        return new Announcement(
                revision,
                address,
                same,
                leaving,
                mode,
                programVersion,
                launcher,
                knowsPublic,
                drained,
                refusals,
                unread);
    }

    /** Returns a copy with further applications appended. */
    public Announcement plus(List<Application> more) {
        List<Application> all =
                Stream.concat(applications.stream(), more.stream()).toList();
        return new Announcement(
                revision,
                advertiseAddress,
                all,
                leaving,
                tunnel,
                programVersion,
                launcher,
                knowsPublic,
                drained,
                refusals,
                unread);
    }

    /** Returns a copy that says which version of the program sends it, and how that runs. */
    public Announcement by(String version, Launcher sender) {
        return new Announcement(
                revision,
                advertiseAddress,
                applications,
                leaving,
                tunnel,
                version,
                Optional.of(sender),
                true,
                drained,
                refusals,
                unread);
    }

    /** Returns a copy in which the named applications are drained. */
    public Announcement withDrained(Set<String> names) {
        return new Announcement(
                revision,
                advertiseAddress,
                applications,
                leaving,
                tunnel,
                programVersion,
                launcher,
                knowsPublic,
                names,
                refusals,
                unread);
    }
}
