package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The present and absent members with their announcements. Not thread-safe. */
final class Members {

    /** Maximum number of absent members. The one that left first is dropped first. */
    static final int MAX_ABSENT = 200;

    private static final int HANDLE_ID_CHARS = 8;

    /** The members by ID, in the order in which they joined or left. */
    private final Map<String, KnownMember> byId = new LinkedHashMap<>();

    private final RegistryPolicy.Retention retention;
    private final InstantSource wallClock;
    private final InstantSource monotonicClock;

    Members(RegistryPolicy.Retention retention, InstantSource wallClock, InstantSource monotonicClock) {
        this.retention = retention;
        this.wallClock = wallClock;
        this.monotonicClock = monotonicClock;
    }

    Stream<KnownMember> all() {
        return byId.values().stream();
    }

    Stream<KnownMember> present() {
        return all().filter(known -> !known.isAbsent());
    }

    Stream<KnownMember> absent() {
        return all().filter(KnownMember::isAbsent);
    }

    /** Returns the absent members, and those that have not announced since their return. */
    Stream<KnownMember> outdated() {
        return all().filter(KnownMember::isOutdated);
    }

    Optional<KnownMember> find(Member member) {
        return Optional.ofNullable(byId.get(member.id()));
    }

    KnownMember add(Member member, boolean self) {
        String prefix = KnownMember.nameOf(member) + "-";
        String brief = prefix + UntrustedText.identifier(member.id(), HANDLE_ID_CHARS);
        boolean ambiguous = all().anyMatch(known -> known.handle().equals(brief));
        var added =
                new KnownMember(ambiguous ? prefix + UntrustedText.identifier(member.id(), 64) : brief, member, self);
        byId.put(member.id(), added);
        return added;
    }

    /** Applies a view, and returns the joins, the departures and the changed suspicions, in that order. */
    List<MemberChange> apply(ClusterView view) {
        List<MemberChange> changes = new ArrayList<>();
        Set<String> ids = new HashSet<>();
        for (Member member : view.members()) {
            ids.add(member.id());
            KnownMember known = byId.get(member.id());
            if (known == null) {
                changes.add(change(add(member, member.id().equals(view.self().id())), MemberEvent.JOIN));
            } else if (known.isAbsent()) {
                known.rejoin(member);
                changes.add(change(known, MemberEvent.JOIN));
            } else if (known.isSelf()) {
                known.setAddressOf(member);
            }
        }
        for (KnownMember known : present().toList()) {
            if (!ids.contains(known.member().id())) {
                leave(known, wallClock.instant(), Duration.ZERO);
                changes.add(change(known, MemberEvent.LEAVE));
            }
        }
        for (KnownMember known : present().toList()) {
            boolean suspected = view.suspected().contains(known.member().id());
            if (known.setSuspected(suspected)) {
                changes.add(change(known, suspected ? MemberEvent.SUSPECT : MemberEvent.UNSUSPECT));
            }
        }
        forgetExpired();
        return changes;
    }

    private static MemberChange change(KnownMember known, MemberEvent event) {
        return new MemberChange(known.handle(), known.member().role(), event);
    }

    /** @param elapsed how much of the time for which its endpoints may be used has already passed */
    private void leave(KnownMember known, @Nullable Instant lastSeen, Duration elapsed) {
        Instant now = monotonicClock.instant();
        known.leave(
                now,
                lastSeen,
                now.plus(retention.afterLeaving(known.announcement().leaving())).minus(elapsed));
        byId.remove(known.member().id());
        byId.put(known.member().id(), known);
    }

    /** Applies an announcement unless it is outdated, and returns whether anything has changed. */
    boolean apply(KnownMember known, Announcement announcement, MemberFacts facts) {
        if (announcement.revision() < known.announcement().revision()) {
            return false;
        }
        if (known.isAbsent()) {
            // A goodbye can arrive after the view that no longer has its sender.
            boolean isGoodbye = announcement.applications().isEmpty()
                    || (announcement.leaving() && !known.announcement().leaving());
            if (isGoodbye) {
                known.setAnnouncement(announcement, facts);
                leave(known, wallClock.instant(), Duration.ZERO);
                forgetExpired();
            }
            return isGoodbye;
        }
        boolean identified = known.hasFacts(facts);
        boolean changed = known.setAnnouncement(announcement, facts);
        if (!identified) {
            // The machine is back, perhaps from another address, so what it no longer announces has been removed.
            absent().filter(known::hasRoleAndNameOf).forEach(old -> old.retainCached(Set.of()));
            byId.values().removeIf(old -> old.isRemembered() && old.hasRoleAndNameOf(known));
            List<KnownMember> earlier =
                    absent().filter(old -> isNextRun(known, old)).toList();
            byId.values().removeAll(earlier);
        }
        return changed;
    }

    /** A restarted backend joins as a new member. If its machine runs several backends, we cannot tell which it was. */
    private boolean isNextRun(KnownMember fresh, KnownMember old) {
        return fresh.isLike(old)
                && fresh.mayContinue(old)
                && all().filter(fresh::isLike).count() == 2;
    }

    /**
     * Adds an absent member from disk or from a peer, unless it is known or has restarted since.
     *
     * @param elapsed how long the member counts as having been absent
     */
    void addAbsent(SavedBackend saved, Duration elapsed) {
        // The container engine may have given these addresses and ports to other containers.
        Announcement last = saved.announcement();
        Announcement usable = last.via(
                last.advertiseAddress(),
                last.applications().stream()
                        .map(application ->
                                application.hasContainerAddress() ? withoutAddress(application, saved) : application)
                        .toList(),
                last.tunnel());
        // A peer still reaches a member that we have given up.
        byId.computeIfPresent(saved.member().id(), (id, old) -> old.isRemembered() ? null : old);
        KnownMember known = byId.get(saved.member().id());
        if (known != null) {
            if (known.isAbsent()
                    && !known.hasProvenAddress()
                    && saved.facts().address().isPresent()) {
                known.setAnnouncement(usable, saved.facts());
            }
        } else if (elapsed.compareTo(retention.afterLeaving(last.leaving())) < 0) {
            KnownMember added = add(saved.member(), false);
            added.setAnnouncement(usable, saved.facts());
            leave(added, saved.lastSeen(), elapsed);
            if (present().anyMatch(fresh -> isNextRun(fresh, added))) {
                byId.remove(saved.member().id());
            }
        }
    }

    /** A container that was running keeps its place in the order, so that a restart hands its routes to nobody else. */
    private static Application withoutAddress(Application container, SavedBackend saved) {
        return container.hasPort() && saved.lastSeen() == null
                ? container.at(Application.NO_PORT, NamedEndpoint.of(Application.STOPPED, null))
                : container.withPort(Application.NO_PORT);
    }

    /** Drops the absent members that have reached their deadline, have no application, or exceed the limit. */
    void forgetExpired() {
        Instant now = monotonicClock.instant();
        byId.values().forEach(known -> known.expire(now));
        byId.values().removeIf(KnownMember::isForgotten);
        List<KnownMember> absent = absent().toList();
        byId.values().removeAll(absent.subList(0, Math.max(0, absent.size() - MAX_ABSENT)));
    }
}
