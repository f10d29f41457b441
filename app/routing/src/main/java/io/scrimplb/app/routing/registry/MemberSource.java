package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A member of the cluster, or a backend that has recently left the cluster.
 *
 * @param member the member. If it was restored from disk, it is treated as a backend until it appears in a cluster view
 * @param absence details of the member's absence, or null while it is in the cluster
 */
record MemberSource(
        String handle,
        Member member,
        boolean self,
        @Nullable Announcement announcement,
        @Nullable MemberFacts facts,
        boolean suspected,
        @Nullable Absence absence)
        implements Source.Announcer {
    /** A backend that is away for longer than this is reported as a problem. A restart takes less time. */
    static final Duration MISSING_AFTER = Duration.ofSeconds(5);

    private static final int ID_CHARACTERS = 8;

    /**
     * The state of an absent backend. The backend may have left the cluster view, or it may be known only from disk or
     * from another load balancer. Its applications probably still run, so they are served for a while longer.
     *
     * @param until when to stop serving the applications
     * @param leftAt when this process saw the backend leave; null if it did not
     * @param lastSeen when another process last saw the backend; null if unknown, or if {@code leftAt} is set
     * @param missing whether the backend left unannounced and has been away for at least {@link #MISSING_AFTER}
     */
    record Absence(
            Uptime since,
            Uptime until,
            @Nullable Uptime leftAt,
            @Nullable Instant lastSeen,
            boolean missing) {
        Absence withPeriod(Uptime start, Duration length) {
            return new Absence(start, start.plus(length), leftAt, lastSeen, missing);
        }

        Absence asMissing() {
            return new Absence(since, until, leftAt, lastSeen, true);
        }
    }

    MemberSource withAnnouncement(Announcement next, @Nullable MemberFacts proven) {
        return new MemberSource(handle, member, self, next, proven, suspected, absence);
    }

    MemberSource withPresence(Member seen, boolean isSuspected) {
        return new MemberSource(handle, seen, self, announcement, facts, isSuspected, null);
    }

    MemberSource withAbsence(Absence next) {
        return new MemberSource(handle, member, self, announcement, facts, false, next);
    }

    @Override
    public @Nullable InetAddress address() {
        return member.address().getAddress();
    }

    @Override
    public boolean isAway() {
        return absence != null;
    }

    /** Returns the details of this backend's absence. Call this only if the backend is away. */
    Absence away() {
        return Objects.requireNonNull(absence);
    }

    /**
     * Returns when this absent backend next changes state. A backend that left without notice is first reported as
     * missing, and later forgotten. One that announced its shutdown is only forgotten.
     */
    Uptime deadline() {
        return away().missing() || saidGoodbye()
                ? away().until()
                : away().since().plus(MISSING_AFTER);
    }

    /** Returns the rights granted by the member's certificate, or null if they are not known yet. */
    @Nullable
    Claims claims() {
        // A load balancer always has unlimited rights, because it must hold the cluster secret.
        return !isBackend() ? Claims.UNLIMITED : facts == null ? null : facts.claims();
    }

    /** Returns whether the member is one of the operator's machines. */
    boolean isTrusted() {
        Claims claims = claims();
        return claims != null && claims.isOperator();
    }

    boolean isBackend() {
        return member.role() == Role.BACKEND;
    }

    /**
     * Returns whether this member's applications are known. They are once its announcement has arrived, and always if
     * the member is this process.
     */
    boolean isSettled() {
        return self || announcement != null;
    }

    /** Returns whether the member has announced that it is leaving. */
    boolean saidGoodbye() {
        return announcement != null && announcement.leaving();
    }

    /** Returns whether the member has announced a tunnel, even if it is currently reached directly. */
    boolean hasTunnel() {
        return announcement != null && announcement.tunnel() != TunnelMode.OFF;
    }

    /** Returns the name shown to operators. It is stable across restarts but not necessarily unique. */
    String name() {
        return clean(member.name(), 64);
    }

    /** Returns whether both members have the same name, host and rights, as two runs of the same backend would. */
    boolean isLike(MemberSource other) {
        return member.role() == other.member.role()
                && facts != null
                && other.facts != null
                // Compare the rights but not the credential itself. A backend that holds the cluster secret gets a new
                // credential on every start.
                && facts.claims().equals(other.facts.claims())
                && facts.address().equals(other.facts.address())
                && facts.address().isPresent()
                && member.name().equals(other.member.name());
    }

    /**
     * Returns whether this backend's application ports suggest that it is {@code other} after a restart. True if the
     * two have a port in common, or if this backend has no applications.
     */
    boolean mayReplace(MemberSource other) {
        Set<Integer> ports = applicationPorts();
        return ports.isEmpty() || !Collections.disjoint(ports, other.applicationPorts());
    }

    private Set<Integer> applicationPorts() {
        return announcement == null
                ? Set.of()
                : announcement.applications().stream()
                        .map(Application::applicationPort)
                        .collect(Collectors.toSet());
    }

    /** Returns the estimated heap usage of all applications that the member announces. */
    long bytes(ApplicationCost cost) {
        return announcement == null
                ? 0
                : announcement.applications().stream()
                        .mapToLong(cost::announced)
                        .sum();
    }

    boolean hasApplications() {
        return announcement != null && !announcement.applications().isEmpty();
    }

    /**
     * Returns what has to be saved about this member for the next run. It is empty if the member has no applications or
     * is this process itself.
     */
    Optional<SavedBackend> saved(Moment now) {
        Instant lastSeen =
                absence == null ? null : absence.leftAt() != null ? now.toDate(absence.leftAt()) : absence.lastSeen();
        return !self && hasApplications() && announcement != null && facts != null
                ? Optional.of(new SavedBackend(
                        new Member(member.id(), member.name(), Role.BACKEND, member.address()),
                        announcement,
                        facts,
                        lastSeen))
                : Optional.empty();
    }

    boolean knowsNewer(Announcement other) {
        return announcement != null && announcement.revision() > other.revision();
    }

    /**
     * Returns the member's name followed by a prefix of its ID. The result is readable and differs for each run of a
     * process.
     */
    static String shortHandle(Member member) {
        String id = clean(member.id(), 64);
        return clean(member.name(), 64) + "-" + id.substring(0, Math.min(ID_CHARACTERS, id.length()));
    }

    /** Returns a handle with the full ID, for use when two short handles collide. */
    static String longHandle(Member member) {
        return clean(member.name(), 64) + "-" + clean(member.id(), 64);
    }

    private static String clean(String text, int length) {
        String head = text.substring(0, Math.min(length, text.length()));
        return head.replaceAll("[^A-Za-z0-9._-]", "_");
    }

    MemberStatus status() {
        return new MemberStatus(
                member.id(),
                handle,
                name(),
                // Show a load balancer that has left the cluster as a backend. It is still listed only because of the
                // applications that it hosts.
                absence == null ? member.role() : Role.BACKEND,
                member.address(),
                condition(),
                self,
                claims());
    }

    private MemberStatus.Condition condition() {
        if (isAway()) {
            return MemberStatus.Condition.AWAY;
        }
        if (suspected) {
            return MemberStatus.Condition.SUSPECTED;
        }
        if (!isBackend()) {
            return MemberStatus.Condition.PRESENT;
        }
        return announcement == null ? MemberStatus.Condition.ASKED : MemberStatus.Condition.CONFIRMED;
    }
}
