package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.Claims;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All applications by name: those that are offered, and those that were until lately. Their number is bounded, since
 * the names come from members. Not thread-safe.
 */
final class ApplicationTable {
    /**
     * Applications known at once, remembered ones included. A new application replaces the one that was left first. An
     * application of a member with a join token replaces only those of such members. Static backends do not count: the
     * operator wrote them, and the store limits their number.
     */
    static final int MAX_APPLICATIONS = 5_000;

    private final Duration rememberFor;
    private final ApplicationQuota quota;
    private final ReachabilityChecks reachability;
    private final ClaimTable claims;
    private final ClosedPaths closed;
    private final SortedMap<String, RegisteredApplication> applications = new TreeMap<>();
    /** Those with retained offers or remembered requests. Time and reachability matter only for these few. */
    private final Map<String, RegisteredApplication> leftovers = new TreeMap<>();

    private final Set<String> qualified = new TreeSet<>();
    private final Consumer<RegisteredApplication> tracker = this::track;
    private Derived.@Nullable Surroundings surroundings;

    /** Why applications of a source are left out altogether, by source. */
    private final Map<String, String> refusals = new TreeMap<>();
    /** Names of the applications that each source offers now. */
    private final Map<String, Set<String>> namesBySource = new LinkedHashMap<>();

    /**
     * @param rememberFor how long an application that nobody offers keeps its claims
     * @param quota limits how much is remembered; the oldest is forgotten first
     */
    ApplicationTable(
            ClaimPolicy policy, Duration rememberFor, ApplicationQuota quota, ReachabilityChecks reachability) {
        this.reachability = reachability;
        this.rememberFor = rememberFor;
        this.quota = quota;
        this.claims = new ClaimTable(policy);
        this.closed = new ClosedPaths(claims);
    }

    /** A copy. */
    ApplicationTable(ApplicationTable original, ApplicationQuota quota, ReachabilityChecks reachability) {
        this.reachability = reachability;
        this.rememberFor = original.rememberFor;
        this.quota = quota;
        this.claims = original.claims.copy();
        this.closed = new ClosedPaths(original.closed, claims);
        applications.putAll(original.applications);
        applications.replaceAll((name, one) -> one.copy(claims, reachability, tracker));
        original.leftovers
                .keySet()
                .forEach(name -> leftovers.put(name, Objects.requireNonNull(applications.get(name))));
        surroundings = original.surroundings;
        qualified.addAll(original.qualified);
        refusals.putAll(original.refusals);
        namesBySource.putAll(original.namesBySource);
    }

    /** Replaces the policy after a reload. All offers have to be replaced after it. */
    void policy(ClaimPolicy next) {
        claims.policy(next);
        closed.policyChanged();
    }

    private void track(RegisteredApplication application) {
        if (application.retained().isEmpty() && application.rememberedSince() == null) {
            leftovers.remove(application.name(), application);
        } else if (applications.get(application.name()) == application) {
            leftovers.put(application.name(), application);
        }
    }

    /** The applications with retained offers or remembered requests, by name. */
    Collection<RegisteredApplication> leftovers() {
        return List.copyOf(leftovers.values());
    }

    /** Drops what was derived in other surroundings. */
    void deriveIn(Derived.Surroundings present) {
        if (!present.equals(surroundings)) {
            forgetDerived();
            surroundings = present;
        }
    }

    void forgetDerived() {
        applications.values().forEach(RegisteredApplication::forgetDerived);
    }

    void forgetDerived(Set<String> names) {
        names.stream().map(applications::get).filter(Objects::nonNull).forEach(RegisteredApplication::forgetDerived);
    }

    /** The names of tenants' applications, in order. */
    Set<String> qualifiedNames() {
        return Collections.unmodifiableSet(qualified);
    }

    /** The routes that an application has got. */
    List<Route> routes(String name) {
        RegisteredApplication application = applications.get(name);
        return application == null ? List.of() : application.routes();
    }

    ClaimTable claims() {
        return claims;
    }

    ClosedPaths closed() {
        return closed;
    }

    /** As {@link RegisteredApplication#waitsForRemoval}. */
    boolean waitsForRemoval(String name) {
        RegisteredApplication application = applications.get(name);
        return application != null && application.waitsForRemoval();
    }

    /** A live view, ordered by name. */
    Map<String, RegisteredApplication> applications() {
        return Collections.unmodifiableMap(applications);
    }

    /** The offer of a source for an application; null if there is none. */
    @Nullable
    Offer offer(String source, String name) {
        RegisteredApplication application = applications.get(name);
        return application == null ? null : application.offer(source);
    }

    /** The names of the applications that a source offers now. */
    Set<String> names(String source) {
        return namesBySource.getOrDefault(source, Set.of());
    }

    /** The endpoints of all applications of a source. */
    Set<InetSocketAddress> endpoints(String source) {
        return endpoints(source, protocol -> true);
    }

    /** Those of them that a connection can check. */
    Set<InetSocketAddress> tcpEndpoints(String source) {
        return endpoints(source, ApplicationProtocol::usesTcp);
    }

    private Set<InetSocketAddress> endpoints(String source, Predicate<ApplicationProtocol> wanted) {
        Set<InetSocketAddress> endpoints = new HashSet<>();
        for (String name : names(source)) {
            Offer offer = offer(source, name);
            endpoints.addAll(offer == null || !wanted.test(offer.protocol()) ? List.of() : offer.endpoints());
        }
        return endpoints;
    }

    /** Why applications of a source are left out altogether, by source. */
    Map<String, String> refusals() {
        return Collections.unmodifiableMap(refusals);
    }

    /** Adds a reason why a source does not get everything. It holds until the source's offers are replaced. */
    void refuse(String source, String why) {
        refusals.merge(source, why, (first, further) -> first + "; it also " + further);
    }

    /**
     * Retains the offers of backends that went away. Takes all backends of one view together, so that an application
     * never has fewer endpoints than it should.
     */
    void away(Set<String> sources, Instant now) {
        Set<String> names = new TreeSet<>();
        for (String source : sources) {
            refusals.remove(source);
            closed.withdraw(source);
            Set<String> ofSource = namesBySource.remove(source);
            names.addAll(ofSource == null ? Set.of() : ofSource);
        }
        for (String name : names) {
            RegisteredApplication application = applications.get(name);
            if (application != null) {
                application.away(sources, now);
                removeIfGone(application);
            }
        }
        limitRemembered(now);
    }

    /** Retained offers of all applications that no present member offers. */
    Stream<Offer> neededRetained() {
        return leftovers.values().stream().flatMap(application -> application.retained().needed().stream());
    }

    /**
     * Takes note that an endpoint of an away backend became reachable or unreachable.
     *
     * @return whether an application needs that endpoint
     */
    boolean reachabilityChanged(InetSocketAddress endpoint, Instant now) {
        boolean changed = false;
        for (RegisteredApplication application : leftovers()) {
            changed |= application.reachabilityChanged(endpoint, now);
        }
        return changed;
    }

    /** Removes the retained offers of a backend. */
    void removeRetained(String source, Instant now) {
        for (RegisteredApplication application : leftovers()) {
            application.removeRetained(source, now);
            removeIfGone(application);
        }
        limitRemembered(now);
    }

    /** Removes the retained offer of a backend for one application. */
    void removeRetained(String source, String name, Instant now) {
        RegisteredApplication application = applications.get(name);
        if (application != null) {
            application.removeRetained(source, now);
            removeIfGone(application);
        }
    }

    /** Forgets an application at once if nobody offers it. */
    void forgetIfOnlyRemembered(String name, Instant now) {
        RegisteredApplication application = applications.get(name);
        if (application != null && application.isOnlyRemembered()) {
            application.forget(now);
            removeIfGone(application);
        }
    }

    /** Removes offers, and at once forgets the applications that are left without any. */
    void withoutRemembering(Runnable removal, Instant now) {
        List<RegisteredApplication> served = applications.values().stream()
                .filter(application -> !application.isOnlyRemembered())
                .toList();
        removal.run();
        for (RegisteredApplication application : served) {
            if (application.isOnlyRemembered()) {
                application.forget(now);
                removeIfGone(application);
            }
        }
    }

    /** The endpoints that any source offers now. */
    Set<InetSocketAddress> allEndpoints() {
        return namesBySource.keySet().stream()
                .flatMap(source -> endpoints(source).stream())
                .collect(Collectors.toSet());
    }

    /**
     * Lets tenants' offers move to other names. An application that is left empty is forgotten at once: it is not lost.
     *
     * @param replaceAll replaces the offers of all sources, away ones included
     */
    void rename(Runnable replaceAll, Instant now) {
        List<RegisteredApplication> served = applications.values().stream()
                .filter(application -> !application.offers().isEmpty()
                        || !application.retained().isEmpty())
                .toList();
        served.forEach(application -> application.retained().removeLimited());
        replaceAll.run();
        for (RegisteredApplication application : served) {
            application.forgetLimitedIfUnused(now);
            removeIfGone(application);
        }
    }

    /**
     * Replaces all offers of a source.
     *
     * @param removed whether the source has removed the application of a name on purpose. If nobody else offers it, it is not remembered
     */
    void replace(String source, Map<String, Offer> offers, Predicate<String> removed, Instant now) {
        replace(source, names(source), offers, removed, now);
    }

    /** The same for some offers. Of the others, those in {@code mayBeGone} are removed, and the rest stay. */
    void replace(
            String source, Set<String> mayBeGone, Map<String, Offer> offers, Predicate<String> removed, Instant now) {
        refusals.remove(source);
        Set<String> accepted = new LinkedHashSet<>();
        offers.forEach((name, offer) -> {
            RegisteredApplication application = admit(offer, name, now);
            if (application != null) {
                accepted.add(name);
                application.put(offer, now);
            }
        });
        List<String> gone =
                mayBeGone.stream().filter(name -> !accepted.contains(name)).toList();
        if (!gone.isEmpty() || !names(source).containsAll(accepted)) {
            // A copy of the table shares the set.
            Set<String> all = new LinkedHashSet<>(names(source));
            gone.forEach(all::remove);
            all.addAll(accepted);
            namesBySource.compute(source, (same, before) -> all.isEmpty() ? null : all);
        }
        boolean left = false;
        for (String name : gone) {
            RegisteredApplication application = applications.get(name);
            if (application != null) {
                application.remove(source, removed.test(name), now);
                removeIfGone(application);
                left = true;
            }
        }
        if (left) {
            limitRemembered(now);
        }
        limitTrustedRemembered(now);
    }

    /** What is remembered of members with the cluster secret gives way to what they offer now. */
    private void limitTrustedRemembered(Instant now) {
        List<RegisteredApplication> latestFirst = leftovers.values().stream()
                .filter(application -> application.isOnlyRemembered() && application.isTrusted())
                .sorted(Comparator.comparing(ApplicationTable::since).reversed())
                .toList();
        long room = latestFirst.isEmpty() ? 0 : quota.trustedLeftovers();
        for (RegisteredApplication application : latestFirst) {
            room -= application.rememberedBytes(quota.cost());
            if (room < 0) {
                application.forget(now);
                removeIfGone(application);
            }
        }
    }

    /**
     * Bounds what is remembered of members with join tokens. Otherwise one that offers other names every second would
     * fill the heap. Members whose tokens allow the same get at most a quarter, so that they do not push out the
     * others.
     */
    private void limitRemembered(Instant now) {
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
                application.forgetLimited(now);
                removeIfGone(application);
            } else {
                all += bytes;
            }
        }
    }

    private static Instant since(RegisteredApplication remembered) {
        return Objects.requireNonNull(remembered.rememberedSince());
    }

    /**
     * Forgets applications that nobody has offered for long enough.
     *
     * @return whether anything changed
     */
    boolean expire(Instant now) {
        boolean changed = false;
        for (RegisteredApplication application : leftovers()) {
            changed |= application.expireRetained(now);
            Instant end = forgottenAt(application);
            if (end != null && !end.isAfter(now)) {
                application.forget(now);
                changed = true;
                removeIfGone(application);
            }
        }
        return changed;
    }

    /** When {@link #expire} has to be called next. */
    Optional<Instant> deadline() {
        return leftovers.values().stream()
                .flatMap(application -> Stream.concat(
                        Stream.ofNullable(forgottenAt(application)), application.retained().deadline().stream()))
                .min(Comparator.naturalOrder());
    }

    private @Nullable RegisteredApplication admit(Offer offer, String name, Instant now) {
        String source = offer.source();
        RegisteredApplication known = applications.get(name);
        if (known != null) {
            return known;
        }
        if (!OfferValidator.isValidName(name)) {
            refusals.put(
                    source,
                    "offers an application with the invalid name '" + OfferValidator.printable(name)
                            + "'; it is left out (allowed are up to 64 letters, digits, . _ -)");
            return null;
        }
        int counted = applications.size() - names(Offer.STATIC).size();
        if (!source.equals(Offer.STATIC)
                && counted >= MAX_APPLICATIONS
                && !makeRoom(!offer.rights().unlimited(), now)) {
            refusals.put(
                    source,
                    "offers application " + name + ", but " + MAX_APPLICATIONS
                            + " applications are known already; it is left out");
            return null;
        }
        RegisteredApplication application = new RegisteredApplication(name, claims, reachability, tracker);
        applications.put(name, application);
        application.keepOut(closed.rivals(name), now);
        if (ApplicationNames.isQualified(name)) {
            qualified.add(name);
        }
        return application;
    }

    private boolean makeRoom(boolean limited, Instant now) {
        Optional<RegisteredApplication> oldest = leftovers.values().stream()
                .filter(application -> application.isOnlyRemembered() && !(limited && application.isTrusted()))
                .min(Comparator.comparing(RegisteredApplication::isTrusted).thenComparing(ApplicationTable::since));
        oldest.ifPresent(application -> {
            application.forget(now);
            removeIfGone(application);
        });
        return oldest.isPresent();
    }

    private void removeIfGone(RegisteredApplication application) {
        if (application.isGone() && applications.remove(application.name(), application)) {
            leftovers.remove(application.name());
            qualified.remove(application.name());
        }
    }

    /** As {@link Registry#clockSet}. */
    void clockSet(Duration step) {
        leftovers.values().forEach(application -> application.clockSet(step));
    }

    private @Nullable Instant forgottenAt(RegisteredApplication application) {
        Instant since = application.rememberedSince();
        return since == null ? null : since.plus(rememberFor);
    }
}
