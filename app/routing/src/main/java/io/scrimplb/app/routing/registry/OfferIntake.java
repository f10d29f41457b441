package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.process.Difference;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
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
 * Converts announcements to offers, applying the same address, route and quota checks to every announcing source. Not
 * thread-safe.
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

    /** Replaces the offers of the static backends that differ between two configurations. */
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
     * Validates the static backends whose names match {@code selected}, and replaces their offers.
     *
     * @param mayBeGone the names of backends that may have been deleted. Those that are no longer in {@code
     *     configuration} are removed
     */
    void replace(Source.Configuration configuration, Predicate<String> selected, Set<String> mayBeGone) {
        // If any static backend is currently rejected, revalidate all of them, not just the changed ones. The update
        // below clears all their recorded rejections, so those of unchanged backends would be lost.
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

    /** Replaces all offers of a member or a lease. */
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
        applications.replace(
                source,
                applications.names(source),
                fitting.offers(),
                name -> announcement.complete() && !byName.containsKey(name));
        if (!doubles.isEmpty()) {
            applications.refuse(
                    source, RegistryProblem.APPLICATION_NAME_AMBIGUOUS.about(source, OfferValidator.listed(doubles)));
        }
        fitting.refusal().ifPresent(refusal -> applications.refuse(source, refusal));
        List<ClosedPaths.Definition> definitions = definitions(source, announcement, rights);
        putFilesBeforeContainers(source, byName);
        if (announcer.isAway()) {
            applications.closed().defineAway(definitions, now);
        } else {
            applications.closed().define(source, definitions, now);
        }
    }

    /**
     * Gives an application defined in a file priority over a container on the same backend, if both request the same
     * route.
     *
     * <p>Normally the first to request a route keeps it. A restarted backend announces its files first, so without this
     * rule a restart could move the route from the container to the file.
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
        if (!files.isEmpty() && !containers.isEmpty()) {
            applications.claims().preferFiles(new FilePriority(files, containers), hosts);
        }
    }

    /**
     * Records which routes of a saved backend must be blocked while it is gone, without serving its applications; see
     * {@link Registry#closePathsOf}.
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
     * Converts an announced application to the form that {@link ClosedPaths} uses to decide which routes to block.
     * Returns empty if the routes would need blocking but none of them is permitted, because an owner may block only
     * routes that it may serve.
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
     * Converts a static backend to the form that {@code ClosedPaths} uses to decide which routes to block. The
     * backend's offer must already be in the table, because the result says whether that offer was accepted.
     */
    private ClosedPaths.Definition definition(Application application) {
        String name = application.name();
        ClosedPath.Place place = ClosedPath.Place.of(application, true);
        boolean closes = validator.isProtected(name, application.options().settings());
        return new ClosedPaths.Definition(
                name, Claims.UNLIMITED, place, closes, true, isAccepted(Offer.STATIC, name), false);
    }

    /**
     * Returns the rights of an application's owner, which are normally those of the announcing member.
     *
     * <p>A child load balancer run by the operator may name a tenant as the owner instead. A child run by a tenant may
     * not, because it could invent tenants to gain more quota or a more specific token.
     */
    private static Claims ownerRights(Application application, Claims ofSource) {
        Branch branch = application.branch();
        Claims tenant = branch == null ? null : branch.tenant();
        return tenant != null && ofSource.unlimited() ? comparable(tenant) : ofSource;
    }

    /** Returns the registry name of a member's application. */
    String name(Application application, MemberFacts facts) {
        return validator.name(application, comparable(facts.claims()));
    }

    /**
     * Returns whether a closed path belongs to the given application, meaning that both have the same name and owner.
     */
    boolean isAbout(ClosedPath entry, Application application, MemberFacts facts) {
        Claims rights = ownerRights(application, comparable(facts.claims()));
        return entry.rights().equals(rights) && entry.name().equals(validator.name(application, rights));
    }

    /**
     * Validates an application as a dry run, and returns the offer that announcing it would produce. The address is not
     * checked, and nothing is registered.
     */
    Offer examine(Source source, Application application, MemberFacts facts) {
        var anywhere =
                new EndpointAddressRules.Verdict(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), null);
        return validator.announced(
                source, name(application, facts), application.at(1, null), anywhere, comparable(facts.claims()));
    }

    /**
     * Normalizes rights so that all machines of one owner have equal rights. The operator's machines get unlimited
     * rights. For a tenant, the domains are sorted and the allowed addresses are dropped.
     */
    static Claims comparable(Claims claims) {
        return claims.isOperator()
                ? Claims.UNLIMITED
                : new Claims(claims.domains().stream().sorted().distinct().toList(), claims.ports());
    }
}
