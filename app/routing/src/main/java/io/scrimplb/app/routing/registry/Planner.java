package io.scrimplb.app.routing.registry;

import io.scrimplb.app.routing.rollout.RolloutInput;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next routing {@link Plan}, without I/O and without modifying its inputs.
 *
 * <p>Call {@link #advance} for every change, and then {@link #finish} once. Never skip or reorder changes, because
 * route ownership and protection depend on the history. For example, a route goes to the application that asked first.
 *
 * <p>An instance is not thread-safe. Any thread can preview a change with the static {@link #plan} method.
 */
public final class Planner {
    private final @Nullable Plan previous;
    private final ApplicationTable applications;
    private final List<InetSocketAddress> abandoned = new ArrayList<>();
    private Sources sources;
    private PlanPolicy policy;
    private Moment now;

    /** Starts the first plan. */
    Planner(PlanPolicy policy, ApplicationQuota quota, Moment now) {
        this.previous = null;
        this.applications = new ApplicationTable(policy.operator().claims(), quota);
        this.sources = Sources.NONE;
        this.policy = policy;
        this.now = now;
    }

    Planner(Plan previous) {
        this.previous = previous;
        this.applications = new ApplicationTable(previous.applications());
        this.sources = previous.sources();
        this.policy = previous.policy();
        this.now = previous.time();
    }

    /**
     * Computes the plan that results from applying the given sources and policy to {@code previous}. This method makes
     * no rollout decisions, such as promoting or rolling back a version of an application.
     */
    static Plan plan(Sources sources, PlanPolicy policy, Plan previous, Moment now) {
        return plan(sources, List.of(), policy, previous, now);
    }

    /**
     * Computes the next plan, with additional changes to the set of blocked routes.
     *
     * @param merged the routes to block or unblock
     */
    static Plan plan(Sources sources, List<ClosedPath> merged, PlanPolicy policy, Plan previous, Moment now) {
        Planner planner = new Planner(previous);
        planner.advance(sources, policy, now);
        planner.merge(merged);
        planner.expire();
        planner.applications.followRivals(now.wall());
        return new Plan(planner.sources, policy, planner.applications, previous, now);
    }

    /** Returns the current members, leases and static backends, with the applications that they announce. */
    Sources sources() {
        return sources;
    }

    PlanPolicy policy() {
        return policy;
    }

    ApplicationTable applications() {
        return applications;
    }

    OfferIntake intake() {
        return new OfferIntake(applications, sources, policy.addresses(), now.wall());
    }

    /**
     * Applies the latest announcements and policy. An input counts as processed even if applying it throws, so that one
     * faulty announcement cannot block later changes.
     *
     * @return whether the plan may change
     */
    boolean advance(Sources nextSources, PlanPolicy nextPolicy, Moment time) {
        now = time;
        applications.setTime(time.uptime());
        boolean changed = nextPolicy != policy && applyPolicy(nextPolicy);
        if (nextSources != sources) {
            applySources(nextSources);
            changed = true;
        }
        return changed;
    }

    private boolean applyPolicy(PlanPolicy next) {
        PlanPolicy before = policy;
        policy = next;
        ClaimPolicy claims = next.operator().claims();
        Optional<Set<String>> affected = next.operator().judgesOtherwise(before.operator());
        boolean renames = !next.tokens().equals(before.tokens());
        boolean affectsAll = affected.isEmpty() || renames || !next.addresses().equals(before.addresses());
        Set<String> names = affected.orElse(Set.of());
        if (!affectsAll && names.isEmpty()) {
            return !next.material().equals(before.material())
                    || next.limitedWait() != before.limitedWait()
                    || !next.operator().differences(before.operator()).equals(affected)
                    || !next.operator()
                            .shared()
                            .members()
                            .equals(before.operator().shared().members());
        }
        applications.setRules(claims, next.tokens());
        if (affected.isEmpty()) {
            applications.claims().setPolicy(claims);
            applications.closed().policyChanged();
        }
        intake().replace(sources.configuration(), name -> affected.isEmpty() || names.contains(name), Set.of());
        if (renames) {
            // The new policy may change which domains a tenant may use. Recompute the application names, because they
            // can contain the tenant's domain, as in blog@example.com.
            applications.rename(this::resubmitAll);
        } else if (affectsAll || !sources.away().isEmpty()) {
            resubmitAll();
        } else {
            // Also retry refused applications, because they may fit within the quota under their new settings.
            resubmit(source -> applications.refusals().containsKey(source)
                    || !Collections.disjoint(applications.names(source), names));
            useFreedRoom();
        }
        return true;
    }

    private void applySources(Sources next) {
        Sources before = sources;
        sources = next;
        if (next.endings().containsValue(Sources.Ending.REVOKED)) {
            revoke(before, next.endings().keySet());
        }
        OfferIntake intake = intake();
        intake.replace(before.configuration(), next.configuration());
        List<MemberSource> left = new ArrayList<>();
        for (MemberSource backend : next.away()) {
            if (!(before.get(backend.handle()) instanceof MemberSource old)
                    || !Objects.equals(old.facts(), backend.facts())) {
                intake.replace(backend);
                left.add(backend);
            } else if (!old.isAway()) {
                left.add(backend);
            }
        }
        retain(left);
        for (Source source : next.all()) {
            Source old = before.get(source.handle());
            if (source != old && source instanceof Source.Announcer announcer && !announcer.isAway()) {
                submit(intake, old, announcer);
            }
        }
        for (Source old : before.all()) {
            if (next.get(old.handle()) == null) {
                applications.remove(old.handle(), next.endings().containsKey(old.handle()));
            }
        }
        useFreedRoom();
    }

    private void submit(OfferIntake intake, @Nullable Source before, Source.Announcer source) {
        if (!(before instanceof MemberSource old) || old.isAway()) {
            intake.replace(source);
        } else if (!Objects.equals(old.announcement(), source.announcement())
                || !Objects.equals(old.facts(), source.facts())) {
            Set<InetSocketAddress> oldEndpoints =
                    applications.endpoints(source.handle()).tcp();
            intake.replace(source);
            Set<InetAddress> hosts = applications.endpoints(source.handle()).all().stream()
                    .map(InetSocketAddress::getAddress)
                    .collect(Collectors.toSet());
            oldEndpoints.stream()
                    .filter(endpoint -> !hosts.isEmpty() && !hosts.contains(endpoint.getAddress()))
                    .forEach(abandoned::add);
        }
    }

    /**
     * Removes the applications of revoked sources. Public routes become free at once. Protected routes stay blocked, so
     * that their requests cannot reach another application.
     */
    private void revoke(Sources before, Set<String> revoked) {
        List<String> names = new ArrayList<>(applications.namesOf(application -> !application.isOnlyRemembered()));
        for (String handle : revoked) {
            Source source = before.get(handle);
            applications.remove(handle, source instanceof Source.Lease);
            // If the revoked machine was already offline, routes may still be reserved for its applications. Release
            // those routes too. Skip tenants, because a tenant could have announced the name of someone else's
            // application.
            if (source instanceof MemberSource member && member.isTrusted() && member.announcement() != null) {
                member.announcement().applications().forEach(application -> names.add(application.name()));
            }
        }
        names.forEach(applications::forgetIfOnlyRemembered);
    }

    private void retain(List<MemberSource> away) {
        if (!away.isEmpty()) {
            applications.retain(away.stream().map(Source::handle).collect(Collectors.toSet()));
            away.forEach(backend ->
                    abandoned.addAll(applications.endpoints(backend.handle()).tcp()));
        }
    }

    private void resubmitAll() {
        sources.away().forEach(intake()::replace);
        retain(sources.away());
        resubmit(handle -> true);
        useFreedRoom();
    }

    /**
     * Validates and registers the latest announcement of each selected source again. Backends that have left the
     * cluster are skipped.
     *
     * @param handles selects the sources by their identifiers
     */
    private void resubmit(Predicate<String> handles) {
        sources.announcers()
                .filter(source -> !source.isAway() && handles.test(source.handle()))
                .forEach(intake()::replace);
    }

    /**
     * If quota has been freed, retries the announcements that did not fit earlier. Returns whether there were any to
     * retry.
     */
    private boolean useFreedRoom() {
        Set<String> waiting = Set.copyOf(applications.quota().waitingForRoom());
        if (!waiting.isEmpty()) {
            resubmit(waiting::contains);
        }
        return !waiting.isEmpty();
    }

    /**
     * Merges the entries into the table of blocked routes, and returns whether the table changed. See {@link
     * ClosedPaths#merge}.
     */
    boolean merge(List<ClosedPath> entries) {
        List<ClosedPath> taken = applications.closed().merge(entries, now.wall());
        for (ClosedPath entry : taken) {
            if (entry.removed() && entry.places().isEmpty()) {
                forgetRemoved(entry);
            }
        }
        return !taken.isEmpty();
    }

    /**
     * Forgets an application after {@code scrimp remove}. Releases its reserved routes, and deletes the application
     * from the remembered announcements of departed backends.
     */
    private void forgetRemoved(ClosedPath entry) {
        OfferIntake intake = intake();
        for (MemberSource known : sources.away()) {
            Announcement last = known.announcement();
            MemberFacts facts = known.facts();
            if (last != null && facts != null) {
                List<Application> others = last.applications().stream()
                        .filter(application -> !intake.isAbout(entry, application, facts))
                        .toList();
                if (others.size() < last.applications().size()) {
                    Announcement rest = last.via(last.advertiseAddress(), others, last.tunnel());
                    sources = sources.with(known.withAnnouncement(rest, facts));
                    applications.removeRetained(known.handle(), entry.name());
                }
            }
        }
        RegisteredApplication application = applications.applications().get(entry.name());
        if (application != null && application.tenant().equals(TokenDomains.key(entry.rights()))) {
            applications.forgetIfOnlyRemembered(entry.name());
        }
    }

    /** Processes expired deadlines and returns whether the plan may change. */
    boolean expire() {
        Sources before = sources;
        Set<MemberSource> gone = new LinkedHashSet<>(sources.expired(applications.quota(), now));
        Set<String> needed = applications.neededSources();
        for (MemberSource backend : before.away()) {
            if (isUseless(backend, needed)) {
                gone.add(backend);
            } else if (now.hasReached(backend.deadline())) {
                sources = sources.with(backend.withAbsence(backend.away().asMissing()));
            }
        }
        for (MemberSource backend : gone) {
            sources = sources.without(backend.handle(), false);
            applications.remove(backend.handle(), false);
        }
        boolean changed = applications.expire(policy.retention().rememberFor(), now) | useFreedRoom();
        Optional<Uptime> claimsEnd = restoredClaimsEnd();
        if (claimsEnd.isPresent() && now.hasReached(claimsEnd.get())) {
            applications.claims().forgetRestored();
            changed = true;
        }
        return changed || sources != before || (previous != null && previous.isOutdated(now));
    }

    /**
     * Returns whether to forget a backend that has left the cluster. We keep such a backend for a while, because its
     * endpoints may still work. If an application depends on those endpoints, we normally keep the backend as long as
     * they are reachable.
     */
    private boolean isUseless(MemberSource backend, Set<String> needed) {
        boolean leftLongAgo = isLongAgo(backend.away().since());
        if (!needed.contains(backend.handle())) {
            return leftLongAgo;
        }
        ApplicationTable.Endpoints endpoints = applications.endpoints(backend.handle());
        return endpoints.tcp().isEmpty()
                ? endpoints.all().isEmpty() || (endpoints.areInTunnel() && leftLongAgo)
                : endpoints.tcp().stream()
                        .allMatch(
                                endpoint -> isLongAgo(applications.unreachable().get(endpoint)));
    }

    /**
     * Returns when the route claims restored from disk expire. An application that has not returned by then loses its
     * priority.
     */
    private Optional<Uptime> restoredClaimsEnd() {
        return applications.claims().hasRestored()
                ? Optional.of(Uptime.START.plus(policy.retention().rememberFor()))
                : Optional.empty();
    }

    private boolean isLongAgo(@Nullable Uptime time) {
        return time != null && now.hasReached(time.plus(policy.retention().rememberFor()));
    }

    /** Returns when {@link #expire} has to be called next. */
    Optional<Uptime> nextDeadline() {
        return Uptime.earliest(
                sources.away().stream().map(MemberSource::deadline).min(Comparator.naturalOrder()),
                restoredClaimsEnd(),
                applications.deadline(policy.retention().rememberFor()),
                previous == null ? Optional.empty() : previous.deadline());
    }

    /**
     * Returns the TCP endpoints of the backends that have left or moved to another address since the previous call.
     * Requests may still be waiting for a response from these endpoints.
     */
    List<InetSocketAddress> takeAbandoned() {
        List<InetSocketAddress> taken = List.copyOf(abandoned);
        abandoned.clear();
        return taken;
    }

    /**
     * Decides which versions get requests, and completes the plan. The decisions are in {@link Plan#rollouts}. Once this
     * method has succeeded, the planner must not be used again.
     */
    Plan finish(RolloutInput rollouts) {
        applications.planVersions(rollouts);
        return new Plan(sources, policy, applications, previous, now);
    }
}
