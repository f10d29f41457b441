package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.AddressText;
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
 * A member of the cluster, or a backend that has left it recently.
 *
 * @param member a member that was restored from disk counts as a backend until it is seen in a view
 * @param absence null while the member is in the cluster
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
     * The state of a backend that is away, whether it left the view, was restored from disk, or was reported by another
     * load balancer. Its applications probably still run, so they are served until {@code until}.
     *
     * @param leftAt when this process saw the backend leave; null if it did not
     * @param lastSeen when another process last saw the backend; null if that is unknown or this process saw it leave
     * @param missing whether it has been away for {@link #MISSING_AFTER} without having said goodbye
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

    /** Returns the absence of a backend that is known to be away. */
    Absence away() {
        return Objects.requireNonNull(absence);
    }

    /** Returns when a backend that is away will be reported as missing or, after that, be forgotten. */
    Uptime deadline() {
        return away().missing() || saidGoodbye()
                ? away().until()
                : away().since().plus(MISSING_AFTER);
    }

    /** What its certificate allows; null while that is not known. */
    @Nullable
    Claims claims() {
        // Only members with the cluster secret can be load balancers.
        return !isBackend() ? Claims.UNLIMITED : facts == null ? null : facts.claims();
    }

    /** Whether it is one of the operator's machines. */
    boolean isTrusted() {
        Claims claims = claims();
        return claims != null && claims.isOperator();
    }

    boolean isBackend() {
        return member.role() == Role.BACKEND;
    }

    /** Whether it has announced its applications, if it has to. */
    boolean isSettled() {
        return self || announcement != null;
    }

    /** Whether it announced that it is about to leave. */
    boolean saidGoodbye() {
        return announcement != null && announcement.leaving();
    }

    /** Whether it has a tunnel beside the address that is in use. */
    boolean hasTunnel() {
        return announcement != null && announcement.tunnel() != TunnelMode.OFF;
    }

    /** Its name for operators, which stays the same after a restart. Several members can have the same. */
    String name() {
        return clean(member.name(), 64);
    }

    /** Whether it has the name, the host and the rights of another backend, like the next run of the same backend. */
    boolean isLike(MemberSource other) {
        return member.role() == other.member.role()
                && facts != null
                && other.facts != null
                // Not the credential, which is a new one in each run of a backend with the secret.
                && facts.claims().equals(other.facts.claims())
                && facts.address().equals(other.facts.address())
                && facts.address().isPresent()
                && member.name().equals(other.member.name());
    }

    /** Whether it offers nothing, or an application on the same port as another backend. */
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

    /** Heap of all that it announces. */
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

    /** The member's name and the beginning of its id: readable, and different for each run of a process. */
    static String shortHandle(Member member) {
        String id = clean(member.id(), 64);
        return clean(member.name(), 64) + "-" + id.substring(0, Math.min(ID_CHARACTERS, id.length()));
    }

    /** Used if two members have the same short handle. */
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
                // Of a load balancer that is away, only the applications are left.
                absence == null ? member.role() : Role.BACKEND,
                AddressText.of(member.address()),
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
