package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.rollout.RolloutInput;
import io.scrimplb.app.routing.rollout.RolloutSnapshot;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.TunnelAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds all applications by name, including those whose backends have recently left. The table's size is limited
 * because backends can announce arbitrary names. Not thread-safe.
 */
final class ApplicationTable {
    /**
     * The maximum number of applications, whether running or stopped. Statically configured applications are counted
     * separately.
     *
     * <p>At the limit, a new application replaces the one that stopped longest ago. However, a tenant's application
     * never replaces one of the operator's.
     */
    static final int MAX_APPLICATIONS = 5_000;

    private final ApplicationQuota quota;

    private final ClaimTable claims;
    private final ClosedPaths closed;
    private final SortedMap<String, RegisteredApplication> applications = new TreeMap<>();
    /**
     * The applications that still have endpoints or routes of departed backends. This index lets expiry and
     * reachability checks skip all other applications.
     */
    private final Map<String, RegisteredApplication> leftovers = new TreeMap<>();

    /** The reasons for rejecting applications, keyed by source. A source is a backend, a lease or the configuration. */
    private final Map<String, List<Problem>> refusals = new TreeMap<>();
    /** The application names that each backend, each lease and the configuration currently define. */
    private final Map<String, Set<String>> namesBySource = new LinkedHashMap<>();

    /** The last known endpoints of each backend that has left the cluster, keyed by the backend's handle. */
    private final Map<String, Endpoints> lastEndpoints = new HashMap<>();

    private Map<InetSocketAddress, Uptime> unreachable = Map.of();
    private OfferValidator validator;
    private RegisteredApplication.Context context;

    /**
     * The endpoint addresses of one backend or lease, across all its applications.
     *
     * @param tcp the endpoints that can be checked by connecting to them
     */
    record Endpoints(Set<InetSocketAddress> all, Set<InetSocketAddress> tcp) {
        boolean areInTunnel() {
            return !all.isEmpty() && all.stream().allMatch(endpoint -> TunnelAddress.is(endpoint.getAddress()));
        }
    }

    ApplicationTable(ClaimPolicy policy, ApplicationQuota quota) {
        this.quota = quota;
        validator = new OfferValidator(policy, TokenDomains.NONE);
        claims = new ClaimTable(policy);
        closed = new ClosedPaths(claims, validator);
        context = new RegisteredApplication.Context(claims, Set.of(), Uptime.START);
    }

    /**
     * Creates a copy that can be modified without affecting {@code previous}. The application objects can safely be
     * shared, because a change replaces them instead of modifying them.
     */
    ApplicationTable(ApplicationTable previous) {
        quota = new ApplicationQuota(previous.quota);
        validator = previous.validator;
        claims = new ClaimTable(previous.claims);
        closed = new ClosedPaths(previous.closed, claims);
        unreachable = previous.unreachable;
        context = new RegisteredApplication.Context(claims, unreachable.keySet(), previous.context.now());
        applications.putAll(previous.applications);
        leftovers.putAll(previous.leftovers);
        refusals.putAll(previous.refusals);
        namesBySource.putAll(previous.namesBySource);
        lastEndpoints.putAll(previous.lastEndpoints);
    }

    /** Sets the current time, which later changes to the table use for their timestamps and deadlines. */
    void setTime(Uptime now) {
        claims.setTime(now);
        context = new RegisteredApplication.Context(claims, unreachable.keySet(), now);
    }

    /** Stores the new state of an application. An application with neither backends nor routes is deleted instead. */
    private void store(RegisteredApplication application) {
        String name = application.name();
        leftovers.remove(name);
        if (application.isGone()) {
            applications.remove(name);
            return;
        }
        applications.put(name, application);
        if (application.isLeftover()) {
            leftovers.put(name, application);
        }
    }

    private void change(String name, UnaryOperator<RegisteredApplication> change) {
        RegisteredApplication application = applications.get(name);
        if (application != null) {
            store(change.apply(application));
        }
    }

    /** Applies a change to several applications, and returns whether it affected any of them. */
    private boolean changeEach(Map<String, RegisteredApplication> among, UnaryOperator<RegisteredApplication> change) {
        List<RegisteredApplication> changed = new ArrayList<>();
        try {
            for (RegisteredApplication application : among.values()) {
                RegisteredApplication next = change.apply(application);
                if (next != application) {
                    changed.add(next);
                }
            }
        } finally {
            // Each completed change has already updated the claim table. Store those applications even if a later
            // change threw, so that the two tables stay consistent.
            changed.forEach(this::store);
        }
        return !changed.isEmpty();
    }

    /**
     * Decides which versions of each application get requests, and which endpoints are excluded because their filters
     * conflict.
     */
    void planVersions(RolloutInput input) {
        // Choose the versions first, because a new version may bring new filters, such as a login. Then exclude the
        // endpoints that conflict with those filters. Finally, choose the versions again from the remaining endpoints.
        changeEach(applications, application -> {
            RolloutSnapshot latest = input.of(application.name());
            boolean versioned = latest != RolloutSnapshot.NONE || application.rollout() != RolloutSnapshot.NONE;
            boolean due = versioned || !application.hasPlannedVersions() || application.isLeftover();
            return due ? application.withVersionsPlanned(latest, input, context) : application;
        });
        followRivals(input.now());
        changeEach(
                applications,
                application -> application.hasPlannedVersions()
                        ? application
                        : application.withVersionsPlanned(application.rollout(), input, context));
    }

    /**
     * Bars unprotected applications and endpoints from taking over a protected application's requests. For example, an
     * outage must not make a password-protected {@code /admin} public.
     */
    void followRivals(Instant now) {
        claims.moveFilesForward();
        closed.followRivals(applications, now);
        changeEach(applications, application -> application.withRivals(closed.rivals(application.name()), context));
    }

    ApplicationQuota quota() {
        return quota;
    }

    OfferValidator validator() {
        return validator;
    }

    /**
     * Sets the rules for which domains and ports backends may use. The caller must then resubmit the affected
     * applications, because they are not revalidated automatically.
     */
    void setRules(ClaimPolicy policy, TokenDomains tokens) {
        validator = new OfferValidator(policy, tokens);
        // While a protected application is down, we block its URLs. Ignore who owns each domain here, so that granting
        // a domain to another tenant does not unblock those URLs.
        closed.setValidator(new OfferValidator(policy, TokenDomains.NONE));
    }

    /** Returns the applications that still have endpoints or routes from backends that have left, sorted by name. */
    Collection<RegisteredApplication> leftovers() {
        return List.copyOf(leftovers.values());
    }

    ClaimTable claims() {
        return claims;
    }

    ClosedPaths closed() {
        return closed;
    }

    /**
     * Returns whether a filter conflict keeps the application down until the operator runs {@code scrimp remove}. See
     * {@link RegisteredApplication#waitsForRemoval}. Returns false for an unknown name.
     */
    boolean waitsForRemoval(String name) {
        RegisteredApplication application = applications.get(name);
        return application != null && application.waitsForRemoval();
    }

    /** Returns a live view of all applications, sorted by name. */
    Map<String, RegisteredApplication> applications() {
        return Collections.unmodifiableMap(applications);
    }

    /**
     * Returns the definition of application {@code name} that was announced by {@code source}, or null if there is
     * none.
     */
    @Nullable
    Offer offer(String source, String name) {
        RegisteredApplication application = applications.get(name);
        return application == null ? null : application.offer(source);
    }

    /** Returns the names of the applications that {@code source} (usually a backend) currently announces. */
    Set<String> names(String source) {
        return namesBySource.getOrDefault(source, Set.of());
    }

    /**
     * Returns the endpoint addresses of the backend or lease {@code source}. For a backend that has left the cluster,
     * these are its last known addresses.
     */
    Endpoints endpoints(String source) {
        Endpoints endpoints = new Endpoints(new HashSet<>(), new HashSet<>());
        for (String name : names(source)) {
            Offer offer = offer(source, name);
            if (offer != null) {
                endpoints.all().addAll(offer.endpoints());
                endpoints.tcp().addAll(offer.protocol().usesTcp() ? offer.endpoints() : List.of());
            }
        }
        return lastEndpoints.getOrDefault(source, endpoints);
    }

    /**
     * Returns the reasons for rejecting applications, keyed by source. A source is a backend, a lease or the
     * configuration.
     */
    Map<String, List<Problem>> refusals() {
        return Collections.unmodifiableMap(refusals);
    }

    /**
     * Records a reason for rejecting applications from a backend or lease. The next update from the same source clears
     * the reason.
     */
    void refuse(String source, Problem reason) {
        refusals.merge(
                source,
                List.of(reason),
                (first, more) -> Stream.concat(first.stream(), more.stream()).toList());
    }

    /**
     * Records that backends have left the cluster. Their endpoints are kept as a fallback, because the applications are
     * probably still running there. Backends that left at the same time must be passed in one call, or some endpoints
     * could be dropped temporarily.
     */
    void retain(Set<String> sources) {
        Set<String> names = new TreeSet<>();
        for (String source : sources) {
            lastEndpoints.put(source, endpoints(source));
            names.addAll(names(source));
            namesBySource.remove(source);
            refusals.remove(source);
            quota.remove(source);
            closed.withdraw(source);
            claims.setFilePriority(source, null);
        }
        names.forEach(name -> change(name, application -> application.withAway(sources, context)));
        limitRemembered();
    }

    /**
     * Returns the applications of departed backends, as last announced. Applications that already have a replacement
     * backend are omitted.
     */
    private Stream<Offer> neededRetained() {
        return leftovers.values().stream().flatMap(application -> application.retained().needed().stream());
    }

    /**
     * Returns the departed backends whose applications have no replacement yet. Their endpoints keep getting requests
     * while reachable.
     */
    Set<String> neededSources() {
        return neededRetained().map(Offer::source).collect(Collectors.toSet());
    }

    /**
     * Returns the TCP endpoints that stay in use after their backend has left the cluster. They receive requests as
     * long as they are reachable.
     */
    Set<InetSocketAddress> neededEndpoints() {
        return neededRetained()
                .filter(offer -> offer.protocol().usesTcp())
                .flatMap(offer -> offer.endpoints().stream())
                .collect(Collectors.toSet());
    }

    Map<InetSocketAddress, Uptime> unreachable() {
        return unreachable;
    }

    /**
     * Records which endpoints of absent backends cannot be reached, as reported by {@link
     * ReachabilityChecks#unreachable}. Returns whether this affects any application.
     */
    boolean setUnreachable(Map<InetSocketAddress, Uptime> next) {
        Set<InetSocketAddress> changed = Difference.keys(unreachable, next);
        changed.removeIf(endpoint -> unreachable.containsKey(endpoint) && next.containsKey(endpoint));
        unreachable = next;
        setTime(context.now());
        return changeEach(leftovers, application -> {
            boolean affected = application.retained().needed().stream()
                    .anyMatch(offer -> !Collections.disjoint(changed, offer.endpoints()));
            return affected ? application.withRetained(application.retained(), context) : application;
        });
    }

    /**
     * Removes a backend or lease from all applications, even where it is only a fallback.
     *
     * @param onPurpose whether the removal is deliberate. An application that loses its last backend normally keeps its
     *     routes reserved, but a deliberate removal releases them
     */
    void remove(String source, boolean onPurpose) {
        quota.remove(source);
        closed.withdraw(source);
        claims.setFilePriority(source, null);
        replace(source, names(source), Map.of(), name -> onPurpose);
        changeEach(leftovers, application -> application.withoutRetained(source, context));
        limitRemembered();
    }

    /** Stops using a departed backend as a fallback for the named application. */
    void removeRetained(String source, String name) {
        change(name, application -> application.withoutRetained(source, context));
    }

    List<String> namesOf(Predicate<RegisteredApplication> condition) {
        return applications.values().stream()
                .filter(condition)
                .map(RegisteredApplication::name)
                .toList();
    }

    /** If the application has no backends left, removes it and releases its reserved routes immediately. */
    void forgetIfOnlyRemembered(String name) {
        change(
                name,
                application -> application.isOnlyRemembered() ? application.withoutRemembered(context) : application);
    }

    /** Returns the endpoint addresses of all current members, leases and static backends. */
    Set<InetSocketAddress> allEndpoints() {
        return namesBySource.keySet().stream()
                .flatMap(source -> endpoints(source).all().stream())
                .collect(Collectors.toSet());
    }

    /**
     * Registers all applications again after a policy change that may rename them. For example, {@code
     * blog@example.com} may become {@code blog}. Routes move to the new names immediately.
     *
     * @param replaceAll resubmits the announcements of all current and departed backends
     */
    void rename(Runnable replaceAll) {
        List<String> served = namesOf(RegisteredApplication::hasOffers);
        changeEach(leftovers, RegisteredApplication::withoutRetainedTenants);
        replaceAll.run();
        for (String name : served) {
            change(name, application -> application.withRetained(application.retained(), context));
            change(
                    name,
                    application ->
                            application.hasOffers() ? application : application.withoutRememberedTenants(context));
        }
    }

    /**
     * Updates the applications that come from one source, such as a backend or the configuration file.
     *
     * @param mayBeGone the applications to withdraw unless they appear in {@code offers}
     * @param removed tests whether an application was deleted on purpose, so that its routes need not stay reserved
     */
    void replace(String source, Set<String> mayBeGone, Map<String, Offer> offers, Predicate<String> removed) {
        refusals.remove(source);
        lastEndpoints.remove(source);
        Set<String> accepted = new LinkedHashSet<>();
        offers.forEach((name, offer) -> {
            RegisteredApplication application = admit(offer, name);
            if (application != null) {
                accepted.add(name);
                store(application.withOffer(offer, context));
            }
        });
        List<String> gone =
                mayBeGone.stream().filter(name -> !accepted.contains(name)).toList();
        if (!gone.isEmpty() || !names(source).containsAll(accepted)) {
            // Copy the set, because it is shared with the previous plan.
            Set<String> all = new LinkedHashSet<>(names(source));
            gone.forEach(all::remove);
            all.addAll(accepted);
            namesBySource.compute(source, (same, before) -> all.isEmpty() ? null : all);
        }
        gone.forEach(
                name -> change(name, application -> application.withoutOffer(source, removed.test(name), context)));
        if (!gone.isEmpty()) {
            limitRemembered();
        }
        limitTrustedRemembered();
    }

    /**
     * Caps the heap used to remember the operator's stopped applications, forgetting the oldest first. Tenants have a
     * separate limit.
     */
    private void limitTrustedRemembered() {
        List<RegisteredApplication> latestFirst = leftovers.values().stream()
                .filter(application -> application.isOnlyRemembered() && application.isTrusted())
                .sorted(Comparator.comparing(ApplicationTable::since).reversed())
                .toList();
        long room = latestFirst.isEmpty() ? 0 : quota.trustedLeftovers();
        for (RegisteredApplication application : latestFirst) {
            room -= application.rememberedBytes(quota.cost());
            if (room < 0) {
                store(application.withoutRemembered(context));
            }
        }
    }

    /**
     * Limits the heap used to remember tenants' former applications. Without a limit, a tenant could fill the heap by
     * constantly announcing new names.
     *
     * <p>Each tenant gets at most a quarter of the budget, which leaves room for the others. Members whose tokens grant
     * identical rights count as one tenant.
     */
    private void limitRemembered() {
        List<RegisteredApplication> latestFirst = leftovers.values().stream()
                .filter(application -> !application.limitedRemembered().isEmpty())
                .sorted(Comparator.comparing(ApplicationTable::since).reversed())
                .toList();
        long room = quota.limitedLeftovers();
        long all = 0;
        Map<Claims, Long> byTrust = new HashMap<>();
        for (RegisteredApplication application : latestFirst) {
            List<RouteClaim.Request> remembered = application.limitedRemembered();
            long bytes = application.rememberedBytes(quota.cost());
            long own = byTrust.merge(remembered.get(0).rights(), bytes, Long::sum);
            if (own > room / 4 || all + bytes > room) {
                store(application.withoutRememberedTenants(context));
            } else {
                all += bytes;
            }
        }
    }

    private static Uptime since(RegisteredApplication remembered) {
        return remembered.rememberedUntil(Duration.ZERO).orElseThrow();
    }

    /**
     * Forgets applications that have had no backend for {@code rememberFor}.
     *
     * @return whether anything changed
     */
    boolean expire(Duration rememberFor, Moment now) {
        return changeEach(leftovers, application -> {
            RetainedOffers retained = application.retained();
            RegisteredApplication next = retained.end().filter(now::hasReached).isPresent()
                    ? application.withRetained(retained.inReserve(), context)
                    : application;
            return next.rememberedUntil(rememberFor).filter(now::hasReached).isPresent()
                    ? next.withoutRemembered(context)
                    : next;
        });
    }

    /** Returns the deadline for the next call to {@link #expire}. */
    Optional<Uptime> deadline(Duration rememberFor) {
        return leftovers.values().stream()
                .flatMap(application ->
                        Uptime.earliest(
                                application.rememberedUntil(rememberFor),
                                application.retained().end())
                                .stream())
                .min(Comparator.naturalOrder());
    }

    private @Nullable RegisteredApplication admit(Offer offer, String name) {
        String source = offer.source();
        RegisteredApplication known = applications.get(name);
        if (known != null) {
            return known;
        }
        if (!OfferValidator.isValidName(name)) {
            refusals.put(
                    source,
                    List.of(RegistryProblem.APPLICATION_NAME_INVALID.about(source, OfferValidator.printable(name))));
            return null;
        }
        int counted = applications.size() - names(Offer.STATIC).size();
        if (!source.equals(Offer.STATIC)
                && counted >= MAX_APPLICATIONS
                && !makeRoom(!offer.rights().unlimited())) {
            refusals.put(source, List.of(RegistryProblem.TOO_MANY_APPLICATIONS.about(source, name, MAX_APPLICATIONS)));
            return null;
        }
        return new RegisteredApplication(name, closed.rivals(name));
    }

    private boolean makeRoom(boolean limited) {
        Optional<RegisteredApplication> oldest = leftovers.values().stream()
                .filter(application -> application.isOnlyRemembered() && !(limited && application.isTrusted()))
                .min(Comparator.comparing(RegisteredApplication::isTrusted).thenComparing(ApplicationTable::since));
        oldest.ifPresent(application -> store(application.withoutRemembered(context)));
        return oldest.isPresent();
    }
}
