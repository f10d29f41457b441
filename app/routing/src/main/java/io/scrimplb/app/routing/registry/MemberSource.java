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
 * A current cluster member, or a member with applications that has recently left.
 *
 * @param absence null unless the member has left the cluster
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
    /**
     * How long a backend may be absent before it is reported as missing. The delay is long enough for a normal restart.
     */
    static final Duration MISSING_AFTER = Duration.ofSeconds(5);

    private static final int ID_CHARACTERS = 8;

    /**
     * Describes a backend's absence from the cluster. Applications run as separate processes and are probably still up,
     * so they keep receiving requests for a while.
     *
     * @param until when to stop sending requests to the applications
     * @param leftAt when the backend left; null if this process did not see it leave
     * @param lastSeen when another process last saw the backend, if known; used only if {@code leftAt} is null
     * @param missing whether the backend left without notice and has been gone long enough to be reported as missing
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
     * Returns the next deadline for an absent backend. At the first deadline, the backend is reported as missing. At
     * the second, it is forgotten. The first deadline is skipped after a clean shutdown.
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
        return claims != null && claims.allowsAllRoutes();
    }

    boolean isBackend() {
        return member.role() == Role.BACKEND;
    }

    /**
     * Returns whether this member's applications are known. A remote member's applications become known when its
     * announcement arrives.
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
                // Compare the rights that the credentials grant, because the credential itself can change when a
                // backend restarts.
                && facts.claims().equals(other.facts.claims())
                && facts.address().equals(other.facts.address())
                && facts.address().isPresent()
                && member.name().equals(other.member.name());
    }

    /**
     * Returns whether this backend could be a restarted {@code other}. If it has announced any applications, at least
     * one must use the same port as before.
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
     * Returns the member's state for saving to disk. Returns empty for the local member and for members without
     * applications.
     */
    Optional<SavedBackend> saved(Moment now) {
        Instant lastSeen =
                absence == null ? null : absence.leftAt() != null ? now.toDate(absence.leftAt()) : absence.lastSeen();
        return !self && hasApplications() && announcement != null && facts != null
                ? Optional.of(new SavedBackend(member, announcement, facts, lastSeen))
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

    /** Returns the member's name followed by its full ID. Used when an abbreviated ID would be ambiguous. */
    static String longHandle(Member member) {
        return clean(member.name(), 64) + "-" + clean(member.id(), 64);
    }

    private static String clean(String text, int length) {
        String head = text.substring(0, Math.min(length, text.length()));
        return head.replaceAll("[^A-Za-z0-9._-]", "_");
    }

    MemberStatus status() {
        return new MemberStatus(
                member.id(), handle, name(), member.role(), member.address(), condition(), self, claims());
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
