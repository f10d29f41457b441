package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable table of all sources of applications: cluster members, leases and static backends. Announcements are
 * stored as received and validated later by the {@link Planner}. Update methods return a new table, or this table if
 * nothing changes.
 */
final class Sources {
    /**
     * Maximum number of backends that are remembered after leaving the cluster. The one that has been gone longest is
     * dropped first.
     */
    static final int MAX_AWAY = 1_000;

    static final Sources NONE = new Sources(Map.of(Offer.STATIC, Source.Configuration.EMPTY), Map.of());

    /**
     * The reason for deliberately removing a backend or lease. A deliberate removal releases the routes at once. When a
     * backend merely disappears, its routes stay reserved for a while.
     */
    enum Ending {
        /** A user has deleted the backend or lease. */
        DELETED,
        /** The credential of the backend or lease is no longer valid. */
        REVOKED
    }

    /** The sources by handle. Members are in the order in which they joined or left. */
    private final Map<String, Source> rows;

    private final Map<String, Ending> endings;
    private final List<MemberSource> present = new ArrayList<>();
    private final List<MemberSource> away = new ArrayList<>();
    private final List<Source.Lease> leases = new ArrayList<>();

    private Sources(Map<String, Source> rows, Map<String, Ending> endings) {
        this.rows = rows;
        this.endings = endings;
        for (Source source : rows.values()) {
            if (source instanceof MemberSource member) {
                (member.isAway() ? away : present).add(member);
            } else if (source instanceof Source.Lease lease) {
                leases.add(lease);
            }
        }
    }

    Collection<Source> all() {
        return Collections.unmodifiableCollection(rows.values());
    }

    @Nullable
    Source get(String handle) {
        return rows.get(handle);
    }

    List<MemberSource> present() {
        return Collections.unmodifiableList(present);
    }

    /** Returns the backends that have left the cluster but are still remembered, in the order in which they left. */
    List<MemberSource> away() {
        return Collections.unmodifiableList(away);
    }

    Stream<MemberSource> members() {
        return Stream.concat(away.stream(), present.stream());
    }

    @Nullable
    MemberSource find(Member member) {
        return members()
                .filter(known -> known.member().id().equals(member.id()))
                .findFirst()
                .orElse(null);
    }

    Stream<Source.Lease> leases() {
        return leases.stream().sorted(Comparator.comparing(Source::handle));
    }

    /** Returns all members, then all leases. Announcements are rechecked in this order. */
    Stream<Source.Announcer> announcers() {
        return Stream.concat(members(), leases());
    }

    Source.Configuration configuration() {
        return (Source.Configuration) Objects.requireNonNull(rows.get(Offer.STATIC));
    }

    /**
     * Returns the backends and leases that were just deleted or revoked, as a map from handle to reason. Covers only
     * the latest change.
     */
    Map<String, Ending> endings() {
        return Collections.unmodifiableMap(endings);
    }

    /** Returns whether every other member has announced its applications. */
    boolean isSettled() {
        return present.stream().allMatch(MemberSource::isSettled);
    }

    /** Adds a source, or replaces it without changing its position. */
    Sources with(Source source) {
        if (source.equals(rows.get(source.handle()))) {
            return this;
        }
        Map<String, Source> next = new LinkedHashMap<>(rows);
        next.put(source.handle(), source);
        return new Sources(next, Map.of());
    }

    Sources without(String handle, boolean deleted) {
        Map<String, Source> next = new LinkedHashMap<>(rows);
        return next.remove(handle) == null
                ? this
                : new Sources(next, deleted ? Map.of(handle, Ending.DELETED) : Map.of());
    }

    /**
     * Returns a table in which the {@code revoked} backends and leases have no applications. Backends that are still in
     * the cluster keep an empty entry until they leave. All other revoked entries are removed.
     */
    Sources withoutRevoked(List<Source.Announcer> revoked) {
        Map<String, Source> next = new LinkedHashMap<>(rows);
        Map<String, Ending> ended = new LinkedHashMap<>();
        for (Source.Announcer source : revoked) {
            ended.put(source.handle(), Ending.REVOKED);
            if (source instanceof MemberSource member && !member.isAway()) {
                next.put(member.handle(), member.withAnnouncement(Announcement.NONE, member.facts()));
            } else {
                next.remove(source.handle());
            }
        }
        return new Sources(next, ended);
    }

    Sources withStaticBackends(List<StaticBackend> backends, boolean complete) {
        return backends.equals(configuration().backends())
                ? this
                : with(new Source.Configuration(
                        List.copyOf(backends), complete, configuration().unreadable()));
    }

    /**
     * Adds this load balancer as a member, so that it can announce the applications on its own machine before it has
     * joined the cluster.
     */
    Sources withSelf(Member self) {
        return find(self) == null ? with(newMember(self, true, rows)) : this;
    }

    /**
     * Returns a table whose members match the cluster {@code view}. A member that has left is kept for a while if it
     * has applications, because they are probably still running.
     *
     * @param changes receives the joins, leaves and suspicions, in that order
     */
    Sources withView(ClusterView view, RegistryPolicy.Retention retention, Uptime now, List<MemberChange> changes) {
        Map<String, Source> next = new LinkedHashMap<>(rows);
        Map<String, MemberSource> unseen = new HashMap<>();
        members().forEach(known -> unseen.put(known.member().id(), known));
        for (Member member : view.members()) {
            MemberSource known = unseen.remove(member.id());
            if (known == null || known.isAway()) {
                // If the member ID is already known, the same process has rejoined, so its last announcement is still
                // valid.
                MemberSource joined = known == null
                        ? newMember(member, member.id().equals(view.self().id()), next)
                        : known.withPresence(member, false);
                next.remove(joined.handle());
                next.put(joined.handle(), joined);
                changes.add(change(joined, MemberEvent.JOIN));
            }
        }
        for (MemberSource known : present) {
            if (unseen.containsKey(known.member().id())) {
                next.remove(known.handle());
                if (known.hasApplications()) {
                    Uptime until = now.plus(retention.afterLeaving(known.saidGoodbye()));
                    next.put(known.handle(), known.withAbsence(new MemberSource.Absence(now, until, now, null, false)));
                }
                changes.add(change(known, MemberEvent.LEAVE));
            }
        }
        for (MemberSource known : new Sources(next, Map.of()).present) {
            boolean suspected = view.suspected().contains(known.member().id());
            if (suspected != known.suspected()) {
                next.put(known.handle(), known.withPresence(known.member(), suspected));
                changes.add(change(known, suspected ? MemberEvent.SUSPECT : MemberEvent.UNSUSPECT));
            }
        }
        return changes.isEmpty() ? this : new Sources(next, Map.of());
    }

    private static MemberChange change(MemberSource known, MemberEvent event) {
        return new MemberChange(known.handle(), known.member().role(), event);
    }

    private static MemberSource newMember(Member member, boolean self, Map<String, Source> taken) {
        String handle = MemberSource.shortHandle(member);
        if (taken.containsKey(handle)) {
            handle = MemberSource.longHandle(member);
        }
        return new MemberSource(handle, member, self, null, null, false, null);
    }

    /** Records an announcement from a current cluster member. Outdated announcements are ignored. */
    Sources withAnnouncement(MemberSource known, Announcement announcement, MemberFacts facts) {
        if (known.knowsNewer(announcement)) {
            return this;
        }
        MemberSource next = known.withAnnouncement(announcement, facts);
        // We may only now have learned the backend's IP address. The address can reveal that this is a known backend
        // after a restart, whose old entry must be removed.
        return facts.equals(known.facts()) ? with(next) : with(next).withoutPreviousRunOf(next);
    }

    /**
     * A restarted backend rejoins the cluster as a new member, {@code fresh}. This method removes the entry left over
     * from its previous run, which is recognized by its host and application ports.
     *
     * <p>Does nothing if the host runs several backends, because the match would be ambiguous.
     */
    private Sources withoutPreviousRunOf(MemberSource fresh) {
        List<MemberSource> sameHost = away.stream().filter(fresh::isLike).toList();
        boolean replaces = sameHost.size() == 1
                && fresh.mayReplace(sameHost.get(0))
                && present.stream().filter(fresh::isLike).count() == 1;
        return replaces ? without(sameHost.get(0).handle(), false) : this;
    }

    /**
     * Handles an announcement that arrives after its sender has left the cluster. If the announcement lists no
     * applications, we forget the sender at once. If it reports a planned shutdown, we wait less long for the sender to
     * return.
     */
    Sources withLateAnnouncement(
            MemberSource known, Announcement late, RegistryPolicy.Retention retention, Uptime now) {
        if (known.knowsNewer(late)) {
            return this;
        }
        if (late.applications().isEmpty()) {
            return without(known.handle(), false);
        }
        MemberSource.Absence shortened = known.away().withPeriod(now, retention.restart());
        return late.leaving() && !known.saidGoodbye()
                ? with(known.withAnnouncement(late, known.facts()).withAbsence(shortened))
                : this;
    }

    /**
     * Restores the record of a backend that has left the cluster, using a copy from disk or from a peer. The copy is
     * ignored if the backend has since restarted, or left too long ago. If we already have a record, the copy is used
     * only if it supplies a missing address.
     */
    Sources withAway(SavedBackend saved, Uptime now, Uptime until) {
        MemberSource known = find(saved.member());
        if (known != null) {
            // We already know this backend. Use the saved record only if it has a verified IP address and ours has
            // none.
            boolean proves = known.isAway() && !hasAddress(known.facts()) && hasAddress(saved.facts());
            return proves ? with(known.withAnnouncement(saved.announcement(), saved.facts())) : this;
        }
        MemberSource added = newMember(saved.member(), false, rows)
                .withAnnouncement(saved.announcement(), saved.facts())
                .withAbsence(new MemberSource.Absence(now, until, null, saved.lastSeen(), false));
        boolean restarted = present.stream().anyMatch(fresh -> fresh.isLike(added) && fresh.mayReplace(added));
        return restarted || !now.isBefore(until) ? this : with(added);
    }

    private static boolean hasAddress(@Nullable MemberFacts facts) {
        return facts != null && facts.address().isPresent();
    }

    /**
     * Returns the absent backends to forget, either because they have been away too long or because there is no room
     * for them. The backend that left last is listed first.
     */
    List<MemberSource> expired(ApplicationQuota quota, Moment now) {
        List<MemberSource> expired = new ArrayList<>();
        long ofTenants = 0;
        Map<Claims, Long> byTenant = new HashMap<>();
        for (int count = 1; count <= away.size(); count++) {
            MemberSource known = away.get(away.size() - count);
            boolean fits = count <= MAX_AWAY;
            Claims claims = known.claims();
            if (claims != null && !claims.allowsAllRoutes()) {
                long bytes = known.bytes(quota.cost());
                ofTenants += bytes;
                long own = byTenant.merge(claims, bytes, Long::sum);
                fits &= ofTenants <= quota.limitedLeftovers() && own <= quota.limitedLeftovers() / 4;
            }
            if (!fits || now.hasReached(known.away().until())) {
                expired.add(known);
            }
        }
        return expired;
    }
}
