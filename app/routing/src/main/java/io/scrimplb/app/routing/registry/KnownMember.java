package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.planner.Definition;
import io.scrimplb.app.routing.planner.MemberStatus;
import io.scrimplb.app.routing.planner.ProtectedHosts;
import io.scrimplb.app.routing.planner.RegistryProblem;
import io.scrimplb.app.routing.planner.Source;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.spec.CacheSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A member of the cluster, or one that has left it and whose definitions are still kept. Times are on the registry's
 * monotonic clock unless stated otherwise. Not thread-safe.
 */
final class KnownMember {

    /** How long a backend may be absent before it is reported as missing. A normal restart takes less. */
    static final Duration MISSING_AFTER = Duration.ofSeconds(5);

    /**
     * @param lastSeen the wall-clock time at which the member was last in the cluster, if known
     * @param usableUntil when its endpoints are given up even if they answer
     */
    private record Absence(Instant since, @Nullable Instant lastSeen, Instant usableUntil) {}

    /** Saves parsing the unread definitions for each plan. */
    private record UnreadHosts(ApplicationDefaults defaults, Set<String> hosts) {}

    private final String handle;
    private final boolean self;
    private Member member;
    private Announcement announcement = Announcement.NONE;
    private @Nullable MemberFacts facts;
    private @Nullable UnreadHosts unreadHosts;
    private boolean suspected;
    private @Nullable Absence absence;
    private @Nullable Instant forgottenAt;

    /** When the {@link #cached} applications are dropped. Set together with {@link #forgottenAt}. */
    private @Nullable Instant lastCopyUntil;

    /** The applications to keep for their last copies, or null before the first plan of an absence. Only shrinks. */
    private @Nullable Set<String> cached;

    /** Whether {@link #forgottenAt} has passed, so that only the {@link #cached} applications are left. */
    private boolean remembered;

    /** The absence from which the member has returned, until it has announced its applications again. */
    private @Nullable Absence lastAbsence;

    KnownMember(String handle, Member member, boolean self) {
        this.handle = handle;
        this.member = member;
        this.self = self;
        this.facts = self ? Source.OWN : null;
    }

    static String nameOf(Member member) {
        return UntrustedText.identifier(member.name(), 64);
    }

    String handle() {
        return handle;
    }

    Member member() {
        return member;
    }

    Announcement announcement() {
        return announcement;
    }

    boolean isSelf() {
        return self;
    }

    boolean isBackend() {
        return member.role() == Role.BACKEND;
    }

    boolean isAbsent() {
        return absence != null;
    }

    /** Returns whether the announcement is from before an absence, which may have ended. */
    boolean isOutdated() {
        return absence != null || lastAbsence != null;
    }

    boolean hasAnnounced() {
        return facts != null;
    }

    boolean hasFacts(MemberFacts other) {
        return other.equals(facts);
    }

    boolean hasSecret() {
        return facts != null && facts.claims().unlimited();
    }

    boolean hasProvenAddress() {
        return facts != null && facts.address().isPresent();
    }

    boolean isRevoked(Predicate<MemberFacts> admitted) {
        return !self && facts != null && !admitted.test(facts);
    }

    /** Returns whether this changes anything. */
    boolean setAnnouncement(Announcement next, MemberFacts proven) {
        boolean changed = !next.equals(announcement) || !proven.equals(facts) || lastAbsence != null;
        announcement = next;
        facts = proven;
        unreadHosts = null;
        lastAbsence = null;
        return changed;
    }

    void removeApplications(Predicate<Application> removed) {
        announcement = announcement.via(
                announcement.advertiseAddress(),
                announcement.applications().stream().filter(removed.negate()).toList(),
                announcement.tunnel());
    }

    /** Returns whether this changes anything. */
    boolean setSuspected(boolean next) {
        boolean changed = suspected != next;
        suspected = next;
        return changed;
    }

    /** Only this load balancer's own address can change, from a provisional one to the real one. */
    void setAddressOf(Member seen) {
        member = seen;
    }

    void rejoin(Member seen) {
        member = seen;
        lastAbsence = Objects.requireNonNullElse(lastAbsence, absence);
        absence = null;
        forgottenAt = null;
        lastCopyUntil = null;
        cached = null;
        remembered = false;
    }

    void leave(Instant now, @Nullable Instant lastSeen, Instant usableUntil) {
        suspected = false;
        absence = new Absence(now, lastSeen, usableUntil);
    }

    /** An absent member is forgotten once none of its endpoints has been in use for {@code rememberFor}. */
    void setInUse(boolean inUse, Instant now, Duration rememberFor) {
        forgottenAt = inUse ? null : Objects.requireNonNullElse(forgottenAt, now.plus(rememberFor));
        lastCopyUntil = inUse ? null : Objects.requireNonNullElse(lastCopyUntil, now.plus(CacheSpec.LAST_COPY));
    }

    /**
     * Limits the applications that outlast an absent member for the sake of their last copies. One that has been left out
     * is never added again, or a site that has moved to another machine would come back when it is removed there.
     */
    void retainCached(Set<String> names) {
        cached = cached == null
                ? Set.copyOf(names)
                : cached.stream().filter(names::contains).collect(Collectors.toUnmodifiableSet());
    }

    Set<String> cached() {
        return Objects.requireNonNullElse(cached, Set.of());
    }

    /** See {@link Source.Presence#REMEMBERED}. */
    boolean isRemembered() {
        return remembered;
    }

    /** Drops the applications whose time is up, if the member is absent. */
    void expire(Instant now) {
        if (isAbsent() && forgottenAt != null && !now.isBefore(forgottenAt)) {
            remembered = true;
            Set<String> kept = lastCopyUntil != null && now.isBefore(lastCopyUntil) ? cached() : Set.of();
            removeApplications(application -> !kept.contains(application.name()));
        }
    }

    boolean isForgotten() {
        return isAbsent() && announcement.applications().isEmpty();
    }

    /** Returns whether this is a backend that left without notice, and longer ago than a restart takes. */
    boolean isMissing(Instant now) {
        return absence != null
                && !remembered
                && isBackend()
                && !announcement.leaving()
                && !now.isBefore(absence.since().plus(MISSING_AFTER));
    }

    boolean hasRoleAndNameOf(KnownMember other) {
        return member.role() == other.member.role() && member.name().equals(other.member.name());
    }

    /** Returns whether both have the same role, name, address and rights, as two runs of one backend would. */
    boolean isLike(KnownMember other) {
        return hasRoleAndNameOf(other)
                && facts != null
                && other.facts != null
                && facts.claims().equals(other.facts.claims())
                && facts.address().isPresent()
                && facts.address().equals(other.facts.address());
    }

    /** Returns false if this member has applications, but none that continues one of the other's. */
    boolean mayContinue(KnownMember other) {
        return announcement.applications().isEmpty()
                || announcement.applications().stream()
                        .anyMatch(own -> other.announcement.applications().stream()
                                .anyMatch(earlier -> continues(own, earlier)));
    }

    /** Another version on another port does not count, because the earlier one may still be serving beside it. */
    private static boolean continues(Application own, Application earlier) {
        return (own.name().equals(earlier.name()) && Objects.equals(own.version(), earlier.version()))
                || (own.hasPort() && own.applicationPort() == earlier.applicationPort());
    }

    /** Returns the member's definitions as the planner sees them. */
    Stream<Definition> definitions(Instant now) {
        Optional<Source> source = toSource(now);
        Optional<Source> ofContainers = sourceOfContainers(now);
        return announcement.applications().stream()
                .flatMap(application -> (leadsToContainer(application) ? ofContainers : source)
                                .map(from -> cached().contains(application.name())
                                        ? from.withForgottenAt(lastCopyUntil)
                                        : from)
                                .map(from -> new Definition(application, from))
                                .stream());
    }

    /** A definition may also reach a container by its host name, without the engine's help. */
    private static boolean leadsToContainer(Application application) {
        return application.hasContainerAddress() || application.isOnContainerNetwork();
    }

    /**
     * For its containers, a member that has returned counts as absent until it has announced them again, because their
     * addresses may have gone to other containers meanwhile.
     */
    Optional<Source> sourceOfContainers(Instant now) {
        return toSource(lastAbsence == null ? absence : lastAbsence, now);
    }

    /** Returns the member as the planner sees it, or empty if it has not announced anything yet. */
    Optional<Source> toSource(Instant now) {
        return toSource(absence, now);
    }

    private Optional<Source> toSource(@Nullable Absence away, Instant now) {
        return Optional.ofNullable(facts)
                .map(proven -> new Source(
                        Source.Kind.MEMBER,
                        handle,
                        nameOf(member),
                        proven.claims(),
                        proven,
                        member.address().getAddress(),
                        announcement.advertiseAddress(),
                        announcement.tunnel(),
                        presence(away, now),
                        forgottenAt));
    }

    private Source.Presence presence(@Nullable Absence away, Instant now) {
        if (remembered) {
            return Source.Presence.REMEMBERED;
        }
        if (away != null) {
            return now.isBefore(away.usableUntil()) ? Source.Presence.ABSENT : Source.Presence.LOST;
        }
        if (announcement.leaving()) {
            return Source.Presence.LEAVING;
        }
        return suspected ? Source.Presence.SUSPECTED : Source.Presence.PRESENT;
    }

    /**
     * Returns what the next run needs, or empty for this process and for a member without applications.
     * A member that is only remembered is not saved either, because the next run starts with an empty cache.
     */
    Optional<SavedBackend> toSaved() {
        return self
                        || remembered
                        || facts == null
                        || announcement.applications().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new SavedBackend(member, announcement, facts, absence == null ? null : absence.lastSeen()));
    }

    MemberStatus status() {
        Claims announced = facts == null ? null : facts.claims();
        return new MemberStatus(
                member.id(),
                handle,
                nameOf(member),
                member.role(),
                member.address(),
                condition(),
                self,
                isBackend() ? announced : Claims.UNLIMITED);
    }

    private MemberStatus.Condition condition() {
        if (isAbsent()) {
            return MemberStatus.Condition.AWAY;
        }
        if (suspected) {
            return MemberStatus.Condition.SUSPECTED;
        }
        if (!isBackend()) {
            return MemberStatus.Condition.PRESENT;
        }
        return hasAnnounced() ? MemberStatus.Condition.CONFIRMED : MemberStatus.Condition.ASKED;
    }

    /** Returns the hosts of the protected definitions that are {@linkplain Announcement#unread left out}. */
    Set<String> unreadProtectedHosts(ApplicationDefaults defaults, Instant now) {
        Iterable<Application> unread = announcement.unread().orElse(null);
        Source source = unread == null ? null : toSource(now).orElse(null);
        if (unread == null || source == null) {
            return Set.of();
        }
        if (unreadHosts == null || !unreadHosts.defaults().equals(defaults)) {
            unreadHosts = new UnreadHosts(defaults, ProtectedHosts.among(unread, source, defaults));
        }
        return unreadHosts.hosts();
    }

    /**
     * Returns a problem for each definition of a present member that could not be parsed. An announcement that is left
     * out as a whole has a problem of its own.
     */
    List<Problem> refusals() {
        return isAbsent() || announcement.unread().isPresent()
                ? List.of()
                : announcement().refusals().stream()
                        .map(reason ->
                                RegistryProblem.ANNOUNCEMENT_INVALID.about(nameOf(member()), arg("reason", reason)))
                        .toList();
    }

    /** Returns whether an absent member is known to have been in the cluster after some time. */
    boolean wasSeenAfter(Instant time) {
        Instant lastSeen = absence == null ? null : absence.lastSeen();
        return lastSeen != null && lastSeen.isAfter(time);
    }
}
