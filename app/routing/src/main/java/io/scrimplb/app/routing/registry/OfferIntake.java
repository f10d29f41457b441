package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.PortRange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Validates applications and adds them to the application table. The same address, route and quota checks apply whether
 * an application is announced by a backend or registered through the admin API. Not thread-safe.
 */
final class OfferIntake {
    private final EndpointAddressRules addresses;

    private final ApplicationTable applications;
    private final EndpointOffers endpoints;
    private final OfferValidator validator;
    private final Instant now;

    OfferIntake(ApplicationTable applications, Sources sources, EndpointAddressRules addresses, Instant now) {
        this.applications = applications;
        this.validator = applications.validator();
        this.endpoints = new EndpointOffers(sources);
        this.addresses = addresses;
        this.now = now;
    }

    /** Applies a configuration change by updating the static backends that were added, edited or removed. */
    void replace(Source.Configuration before, Source.Configuration next) {
        Set<String> changed = Difference.by(StaticBackend::name, before.backends(), next.backends())
                .keys(StaticBackend::name);
        if (!changed.isEmpty()) {
            replace(next, changed::contains, changed);
        }
        if (!next.unreadable().equals(before.unreadable())) {
            List<ClosedPaths.Definition> definitions = next.unreadable().stream()
                    .map(closed -> new ClosedPaths.Definition(
                            closed.name(),
                            Claims.UNLIMITED,
                            ClosedPath.Place.of(closed, true),
                            true,
                            false,
                            false,
                            false))
                    .toList();
            applications.closed().define(Offer.STATIC, definitions, now);
        }
    }

    /**
     * Validates and registers the static backends whose names match {@code selected}.
     *
     * @param mayBeGone names of static backends to remove if they are no longer in {@code configuration}
     */
    void replace(Source.Configuration configuration, Predicate<String> selected, Set<String> mayBeGone) {
        // The update below clears the errors of all static backends, including unchanged backends. If any errors exist,
        // revalidate every backend so that the errors are recorded again.
        boolean all = applications.refusals().containsKey(Offer.STATIC);
        List<StaticBackend> checked = configuration.backends().stream()
                .filter(backend -> all || selected.test(backend.name()))
                .toList();
        Map<String, Offer> offers = new LinkedHashMap<>();
        checked.forEach(backend -> offers.putIfAbsent(backend.name(), validator.fromFile(backend)));
        applications.replace(Offer.STATIC, mayBeGone, offers, name -> configuration.complete());
        ClosedPaths closed = applications.closed();
        mayBeGone.forEach(name -> closed.withdraw(Source.Configuration.handleOf(name)));
        for (StaticBackend backend : checked) {
            closed.define(
                    Source.Configuration.handleOf(backend.name()), List.of(definition(backend.application())), now);
        }
    }

    /**
     * Validates and registers the applications in the announcer's latest announcement. They replace the applications
     * that it announced earlier.
     */
    void replace(Source.Announcer announcer) {
        String source = announcer.handle();
        Announcement announcement = announcer.announcement();
        MemberFacts facts = announcer.facts();
        if (announcement == null || facts == null) {
            return;
        }
        Claims rights = comparable(facts.claims());
        Map<String, List<Application>> byName = new LinkedHashMap<>();
        List<String> doubles = new ArrayList<>();
        announcement.applications().stream()
                .filter(application -> !application.isClosed())
                .collect(Collectors.groupingBy(Application::name, LinkedHashMap::new, Collectors.toList()))
                .forEach((announced, same) -> {
                    if (byName.putIfAbsent(validator.name(same.get(0), ownerRights(same.get(0), rights)), same)
                            != null) {
                        doubles.add(announced);
                    }
                });
        Function<String, Offer> offers = name -> {
            List<Application> same = Objects.requireNonNull(byName.get(name));
            Claims ofOwner = ownerRights(same.get(0), rights);
            Function<Application, Offer> check = application -> validator.announced(
                    announcer,
                    name,
                    application,
                    application.hasPort()
                            ? addresses.check(announcer.address(), announcement, application, facts)
                            : EndpointAddressRules.Verdict.NO_PORT,
                    ofOwner);
            return endpoints.join(same, check);
        };
        ApplicationQuota.Fitting fitting = applications
                .quota()
                .fit(source, rights, byName.keySet(), offers, name -> applications.offer(source, name));
        Predicate<String> removed = name -> announcement.complete() && !byName.containsKey(name);
        Set<String> others = new LinkedHashSet<>(applications.names(source));
        Set<String> invalidated = new LinkedHashSet<>();
        for (Application application : announcement.applications()) {
            if (application.isClosed()) {
                String name = validator.name(application, ownerRights(application, rights));
                if (!byName.containsKey(name) && others.remove(name)) {
                    invalidated.add(name);
                }
            }
        }
        applications.replace(source, others, fitting.offers(), removed);
        List<ClosedPaths.Definition> definitions = definitions(source, announcement, rights);
        putFilesBeforeContainers(source, byName);
        if (!invalidated.isEmpty()) {
            // An application whose definition has just become invalid has not been replaced. Keep its last valid
            // definition until the newcomers of this announcement are recorded as its rivals, or they would lift its
            // protection.
            if (!announcer.isAway()) {
                applications.closed().define(source, definitions, invalidated, now);
            }
            applications.followRivals(now);
            applications.replace(source, applications.names(source), fitting.offers(), removed);
        }
        if (announcer.isAway()) {
            applications.closed().defineAway(definitions, now);
        } else {
            applications.closed().define(source, definitions, now);
        }
        if (!doubles.isEmpty()) {
            applications.refuse(
                    source, RegistryProblem.APPLICATION_NAME_AMBIGUOUS.about(source, OfferValidator.listed(doubles)));
        }
        fitting.refusal().ifPresent(refusal -> applications.refuse(source, refusal));
    }

    /**
     * Gives an application defined in a file priority over a container on the same backend, if both request the same
     * route.
     */
    private void putFilesBeforeContainers(String source, Map<String, List<Application>> byName) {
        Map<String, Claims> files = new HashMap<>();
        Map<String, Claims> containers = new HashMap<>();
        Set<String> hosts = new LinkedHashSet<>();
        byName.forEach((name, endpoints) -> {
            Offer offer = applications.offer(source, name);
            if (offer != null && endpoints.get(0).isContainer()) {
                containers.put(name, offer.rights());
                hosts.addAll(offer.routes().hosts());
            } else if (offer != null) {
                files.put(name, offer.rights());
            }
        });
        boolean hasBoth = !files.isEmpty() && !containers.isEmpty();
        applications.claims().setFilePriority(source, hasBoth ? new FilePriority(files, containers, hosts) : null);
    }

    /**
     * Blocks the protected routes of a backend saved by an earlier run, so that requests cannot reach an unprotected
     * application. See {@link Registry#closePathsOf}.
     */
    void closePathsOf(SavedBackend backend) {
        Claims rights = comparable(backend.facts().claims());
        applications.closed().defineAway(definitions(backend.member().id(), backend.announcement(), rights), now);
    }

    private List<ClosedPaths.Definition> definitions(String source, Announcement announcement, Claims rights) {
        return announcement.applications().stream()
                .flatMap(application -> definition(source, application, ownerRights(application, rights)).stream())
                .toList();
    }

    /**
     * Describes an application to {@link ClosedPaths}, which blocks protected URLs during outages. Returns empty for a
     * protected application whose owner may not use any of the requested URLs.
     */
    private Optional<ClosedPaths.Definition> definition(String source, Application application, Claims rights) {
        String name = validator.name(application, rights);
        ClosedPath.Place place = ClosedPath.Place.of(application, false);
        boolean readable = !application.isClosed();
        boolean closes =
                !readable || validator.isProtected(name, application.options().settings());
        return closes
                        && !place.hasUnknownDomain()
                        && validator.routes(place, rights).isEmpty()
                ? Optional.empty()
                : Optional.of(new ClosedPaths.Definition(
                        name,
                        rights,
                        place,
                        closes,
                        readable,
                        readable && isAccepted(source, name),
                        application.isContainer()));
    }

    private boolean isAccepted(String source, String name) {
        RegisteredApplication application = applications.applications().get(name);
        Offer offer = applications.offer(source, name);
        return application != null
                && offer != null
                && offer.refusals().isEmpty()
                && !application.isKeptOut(offer)
                && application.admission().test(offer);
    }

    /**
     * Describes a static backend to {@code ClosedPaths}, which blocks protected URLs during outages. Register the
     * backend first, because the description includes whether registration succeeded.
     */
    private ClosedPaths.Definition definition(Application application) {
        String name = application.name();
        ClosedPath.Place place = ClosedPath.Place.of(application, true);
        boolean closes = validator.isProtected(name, application.options().settings());
        return new ClosedPaths.Definition(
                name, Claims.UNLIMITED, place, closes, true, isAccepted(Offer.STATIC, name), false);
    }

    /**
     * Returns the permissions of an application's owner. The owner is normally the member that announced the
     * application.
     *
     * <p>A fully trusted child load balancer may name one of its tenants as the owner instead. Other members may not,
     * because they could invent tenants to gain quota or domains.
     */
    private static Claims ownerRights(Application application, Claims ofSource) {
        Branch branch = application.branch();
        return branch != null && branch.limited() && ofSource.unlimited()
                ? new Claims(
                        application.domains(),
                        application.listenPort() == null
                                ? List.of(PortRange.ALL)
                                : List.of(new PortRange(application.listenPort(), application.listenPort())))
                : ofSource;
    }

    /** Returns the registry name of a member's application. */
    String name(Application application, MemberFacts facts) {
        return validator.name(application, comparable(facts.claims()));
    }

    /**
     * Returns whether {@code entry} records the blocked routes of {@code application}. Different owners can use the
     * same application name, so the owner's rights must match as well as the name.
     */
    boolean isAbout(ClosedPath entry, Application application, MemberFacts facts) {
        Claims rights = ownerRights(application, comparable(facts.claims()));
        return entry.rights().equals(rights) && entry.name().equals(validator.name(application, rights));
    }

    /**
     * Validates an application as a dry run, and returns its permitted routes, its settings and any errors. The address
     * is not checked, and nothing is registered.
     */
    Offer examine(Source source, Application application, MemberFacts facts) {
        var anywhere =
                new EndpointAddressRules.Verdict(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), null);
        return validator.announced(
                source, name(application, facts), application.at(1, null), anywhere, comparable(facts.claims()));
    }

    /**
     * Reduces a machine's permissions to a key that identifies its owner. Two machines belong to the same tenant if
     * they may use the same domains and ports.
     */
    static Claims comparable(Claims claims) {
        return claims.allowsAllRoutes()
                ? Claims.UNLIMITED
                : new Claims(claims.domains().stream().sorted().distinct().toList(), claims.ports());
    }
}
