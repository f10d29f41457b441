package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The members of the cluster, and the backends that left it lately.
 *
 * <p>A backend that left says nothing about its applications: its process may have died or restart, or its network may
 * be down. So it is <i>away</i> for a while: it is kept, and takes its old place when it returns. Not thread-safe.
 */
final class MemberTable {
    /** Away backends that are kept; the oldest makes room. */
    static final int MAX_AWAY = 1_000;

    /** A backend that is away for longer is reported as a problem. A restart takes less. */
    static final Duration MISSING_AFTER = Duration.ofSeconds(5);

    private final RegistryPolicy.Retention retention;
    /** Room for away backends with join tokens. */
    private final ApplicationQuota quota;

    private final Map<String, RegisteredMember> members = new LinkedHashMap<>();
    /** By id, the oldest first. */
    private final Map<String, RegisteredMember> away = new LinkedHashMap<>();

    private final Set<String> handles = new HashSet<>();

    /**
     * The effects of a view.
     *
     * @param gone members whose offers are dropped
     * @param away backends whose endpoints may stay in use
     * @param back backends that were away and whose offers count again
     * @param changes joins, leaves and suspicions in order
     */
    record Update(
            List<RegisteredMember> gone,
            List<RegisteredMember> away,
            List<RegisteredMember> back,
            List<MemberChange> changes) {}

    MemberTable(RegistryPolicy.Retention retention, ApplicationQuota quota) {
        this.retention = retention;
        this.quota = quota;
    }

    /** A copy. */
    MemberTable(MemberTable original, ApplicationQuota quota) {
        this(original.retention, quota);
        original.members.forEach((id, known) -> members.put(id, known.copy()));
        original.away.forEach((id, known) -> away.put(id, known.copy()));
        handles.addAll(original.handles);
    }

    /** Members in the present view. */
    Collection<RegisteredMember> present() {
        return members.values();
    }

    /** A member in the present view. */
    @Nullable
    RegisteredMember present(String id) {
        return members.get(id);
    }

    /** The oldest first. */
    Collection<RegisteredMember> away() {
        return Collections.unmodifiableCollection(away.values());
    }

    Update view(ClusterView view, Instant now) {
        Update update = new Update(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        Set<String> present = new HashSet<>();
        for (Member member : view.members()) {
            present.add(member.id());
            arrive(member, member.id().equals(view.self().id()), update);
        }
        for (RegisteredMember known : List.copyOf(members.values())) {
            if (!present.contains(known.member.id())) {
                leave(known, now, update);
            }
        }
        suspect(view, update);
        return update;
    }

    /** Adds this process before a view has it. */
    void addSelf(Member self) {
        arrive(self, true, new Update(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>()));
    }

    private void arrive(Member member, boolean self, Update update) {
        if (members.containsKey(member.id())) {
            return;
        }
        RegisteredMember known = away.remove(member.id());
        if (known == null) {
            known = new RegisteredMember(member, self, newHandle(member));
        } else {
            // The same run of that process: its offers are valid until it announces others.
            known.member = member;
            known.keepUntil = null;
            known.lastSeen = null;
            known.missing = false;
            update.back().add(known);
        }
        members.put(member.id(), known);
        update.changes().add(change(known, MemberEvent.JOIN));
    }

    private String newHandle(Member member) {
        String handle = RegisteredMember.shortHandle(member);
        if (!handles.add(handle)) {
            handle = RegisteredMember.longHandle(member);
            handles.add(handle);
        }
        return handle;
    }

    private void leave(RegisteredMember known, Instant now, Update update) {
        members.remove(known.member.id());
        known.suspected = false;
        known.lastSeen = now;
        if (known.hasApplications()) {
            keep(known, now);
            update.away().add(known);
        } else {
            handles.remove(known.handle);
            update.gone().add(known);
        }
        update.changes().add(change(known, MemberEvent.LEAVE));
    }

    private void keep(RegisteredMember known, Instant now) {
        known.awaySince = now;
        known.keepUntil = now.plus(known.saidGoodbye() ? retention.restart() : retention.away());
        away.put(known.member.id(), known);
    }

    /** Adds an away backend that an earlier run of this process knew. */
    RegisteredMember restore(SavedBackend saved, Instant now) {
        RegisteredMember known = new RegisteredMember(saved.member(), false, newHandle(saved.member()));
        known.announcement = saved.announcement();
        known.facts = saved.facts();
        known.lastSeen = saved.lastSeen();
        keep(known, now);
        return known;
    }

    /**
     * Adds an away backend that another load balancer knows. Its time runs from when it left, so that load balancers do not keep it for
     * each other for ever.
     *
     * @return empty if it is known here, has a next run, or has been away for too long
     */
    Optional<RegisteredMember> adopt(SavedBackend saved, Instant now) {
        String id = saved.member().id();
        Instant end = Objects.requireNonNullElse(saved.lastSeen(), now)
                .plus(saved.announcement().leaving() ? retention.restart() : retention.away());
        RegisteredMember before = away.get(id);
        if (before != null && !isConfirmed(before.facts) && isConfirmed(saved.facts())) {
            // It has left before it connected to this load balancer, so its address was not proven here.
            before.announcement = saved.announcement();
            before.facts = saved.facts();
            return Optional.of(before);
        }
        if (members.containsKey(id) || before != null || !now.isBefore(end)) {
            return Optional.empty();
        }
        RegisteredMember known = restore(saved, now);
        known.keepUntil = end;
        if (members.values().stream().anyMatch(fresh -> fresh.isLike(known) && fresh.mayReplace(known))) {
            forget(known);
            return Optional.empty();
        }
        return Optional.of(known);
    }

    private static boolean isConfirmed(@Nullable MemberFacts facts) {
        return facts != null && facts.address().isPresent();
    }

    /**
     * Takes an announcement that arrived after the view in which its member was missing.
     *
     * @return the member, if it has no applications any more
     */
    Optional<RegisteredMember> lateAnnouncement(Member member, Announcement late, Instant now) {
        RegisteredMember known = away.get(member.id());
        if (known == null || known.knowsNewer(late)) {
            return Optional.empty();
        }
        if (late.applications().isEmpty()) {
            forget(known);
            return Optional.of(known);
        }
        if (late.leaving() && !known.saidGoodbye()) {
            known.announcement = late;
            keep(known, now);
        }
        return Optional.empty();
    }

    /**
     * Removes the away backend that a new member replaces: the earlier run of the same backend. What the new run does not
     * offer was removed from its configuration. Returns nothing if several backends share the host, because then nobody
     * can tell which one it replaces. A member that offers only other ports may be an additional backend.
     */
    Optional<RegisteredMember> replacedBy(RegisteredMember fresh) {
        List<RegisteredMember> sameHost =
                away.values().stream().filter(fresh::isLike).toList();
        boolean others = members.values().stream().anyMatch(known -> known != fresh && known.isLike(fresh));
        if (sameHost.size() != 1 || others || !fresh.mayReplace(sameHost.get(0))) {
            return Optional.empty();
        }
        forget(sameHost.get(0));
        return Optional.of(sameHost.get(0));
    }

    private void forget(RegisteredMember known) {
        away.remove(known.member.id());
        handles.remove(known.handle);
    }

    private void suspect(ClusterView view, Update update) {
        for (RegisteredMember known : members.values()) {
            boolean suspected = view.suspected().contains(known.member.id());
            if (suspected != known.suspected) {
                known.suspected = suspected;
                update.changes().add(change(known, suspected ? MemberEvent.SUSPECT : MemberEvent.UNSUSPECT));
            }
        }
    }

    /** Removes away backends whose time is over or for which there is no room, and returns them. */
    List<RegisteredMember> expire(Instant now) {
        List<RegisteredMember> over = new ArrayList<>();
        long limited = 0;
        Map<Claims, Long> byTrust = new HashMap<>();
        int count = 0;
        List<RegisteredMember> latestFirst = new ArrayList<>(away.values());
        Collections.reverse(latestFirst);
        for (RegisteredMember known : latestFirst) {
            boolean room = ++count <= MAX_AWAY;
            Claims claims = known.claims();
            if (claims != null && !claims.isOperator()) {
                long bytes = known.bytes(quota.cost());
                limited += bytes;
                long own = byTrust.merge(claims, bytes, Long::sum);
                room &= limited <= quota.limitedLeftovers() && own <= quota.limitedLeftovers() / 4;
            }
            if (!room || !now.isBefore(Objects.requireNonNull(known.keepUntil))) {
                over.add(known);
            }
        }
        over.forEach(this::forget);
        return over;
    }

    /** As {@link Registry#clockSet}. */
    void clockSet(Duration step) {
        for (RegisteredMember known : away.values()) {
            // Otherwise an earlier run of this process has seen it last.
            if (known.awaySince.equals(known.lastSeen)) {
                known.lastSeen = known.awaySince.plus(step);
            }
            known.awaySince = known.awaySince.plus(step);
            known.keepUntil = Objects.requireNonNull(known.keepUntil).plus(step);
        }
    }

    /** Removes the away backends that match, and returns them. */
    List<RegisteredMember> removeAway(Predicate<RegisteredMember> condition) {
        List<RegisteredMember> over = away.values().stream().filter(condition).toList();
        over.forEach(this::forget);
        return over;
    }

    /**
     * Marks backends that are away for too long.
     *
     * @return whether there are new ones
     */
    boolean markMissing(Instant now) {
        boolean news = false;
        for (RegisteredMember known : away.values()) {
            if (!known.missing && !known.saidGoodbye() && !now.isBefore(known.awaySince.plus(MISSING_AFTER))) {
                known.missing = true;
                news = true;
            }
        }
        return news;
    }

    /** When {@link #expire} or {@link #markMissing} has to be called next. */
    Optional<Instant> deadline() {
        return away.values().stream()
                .map(known -> known.missing || known.saidGoodbye()
                        ? Objects.requireNonNull(known.keepUntil)
                        : known.awaySince.plus(MISSING_AFTER))
                .min(Comparator.naturalOrder());
    }

    private static MemberChange change(RegisteredMember known, MemberEvent event) {
        return new MemberChange(known.handle, known.member.role(), event);
    }
}
