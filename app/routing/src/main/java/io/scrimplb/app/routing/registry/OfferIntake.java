package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Branch;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Turns announcements into offers. Checks addresses, routes and quotas in the same way for all who announce. Not
 * thread-safe.
 */
final class OfferIntake {
    private final EndpointAddressRules addresses;
    private final ApplicationQuota quota;
    private final ApplicationTable applications;
    private final EndpointOffers endpoints = new EndpointOffers();
    private OfferValidator validator;

    OfferIntake(
            ClaimPolicy policy,
            TokenDomains tokens,
            EndpointAddressRules addresses,
            ApplicationQuota quota,
            ApplicationTable applications) {
        this.validator = new OfferValidator(policy, tokens);
        this.addresses = addresses;
        this.quota = quota;
        this.applications = applications;
    }

    /**
     * Sets the policy and the token domains against which offers are validated. The caller must then submit all offers
     * again.
     */
    void policy(ClaimPolicy next, TokenDomains tokens) {
        validator = new OfferValidator(next, tokens);
    }

    /** Takes a view, for the announcements that follow. */
    void view(ClusterView view) {
        endpoints.view(view);
    }

    /** Checks an application from the load balancer's own file. */
    Offer fromFile(StaticBackend backend) {
        return validator.fromFile(backend);
    }

    /**
     * Replaces all offers of a source.
     *
     * @param source handle of a member, or id of a leased application
     * @param own address of the source, as it says
     * @param facts what its connection proves
     * @param away whether the announcement is the last one of a backend that has left
     */
    void replace(
            String source,
            @Nullable InetAddress own,
            Announcement announcement,
            MemberFacts facts,
            boolean away,
            Instant now) {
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
                    source,
                    name,
                    application,
                    application.hasPort()
                            ? addresses.check(own, announcement, application, facts)
                            : EndpointAddressRules.Verdict.NO_PORT,
                    ofOwner);
            return endpoints.join(same, check);
        };
        ApplicationQuota.Fitting fitting =
                quota.fit(source, rights, byName.keySet(), offers, name -> applications.offer(source, name));
        applications.replace(
                source, fitting.offers(), name -> announcement.complete() && !byName.containsKey(name), now);
        if (!doubles.isEmpty()) {
            applications.refuse(
                    source,
                    "offers applications of different owners with the same name and domain; left out: "
                            + OfferValidator.listed(doubles) + "; rename them");
        }
        fitting.refusal().ifPresent(refusal -> applications.refuse(source, refusal));
        List<ClosedPaths.Definition> definitions = definitions(source, announcement, rights);
        putFilesBeforeContainers(source, byName);
        if (away) {
            applications.closed().defineAway(definitions, now);
        } else {
            applications.closed().define(source, definitions, now);
        }
    }

    /**
     * Gives the application files of a source priority over its containers. A source lists its files first when it starts, so with this rule
     * a contested route has the same winner before and after a restart.
     */
    private void putFilesBeforeContainers(String source, Map<String, List<Application>> byName) {
        Set<String> files = new HashSet<>();
        Set<String> containers = new LinkedHashSet<>();
        byName.forEach((name, endpoints) -> (endpoints.get(0).isContainer() ? containers : files).add(name));
        for (String container : containers) {
            Offer offer = applications.offer(source, container);
            if (offer != null && !files.isEmpty()) {
                for (String host : offer.routes().hosts()) {
                    applications.claims().giveWay(host, container, offer.rights(), files);
                }
            }
        }
    }

    /** As {@link Registry#closePathsOf}. */
    void closePathsOf(SavedBackend backend, Instant now) {
        Claims rights = comparable(backend.facts().claims());
        applications.closed().defineAway(definitions(backend.member().id(), backend.announcement(), rights), now);
    }

    private List<ClosedPaths.Definition> definitions(String source, Announcement announcement, Claims rights) {
        return announcement.applications().stream()
                .flatMap(application -> definition(source, application, ownerRights(application, rights)).stream())
                .toList();
    }

    /**
     * Describes an announced application for {@link ClosedPaths}. Returns empty if it would close routes and its owner
     * has no right to any of them.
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

    /** The definition of a static backend whose offer is in the table. */
    ClosedPaths.Definition definition(Application application) {
        String name = application.name();
        ClosedPath.Place place = ClosedPath.Place.of(application, true);
        boolean closes = validator.isProtected(name, application.options().settings());
        return new ClosedPaths.Definition(
                name, Claims.UNLIMITED, place, closes, true, isAccepted(Offer.STATIC, name), false);
    }

    /**
     * A child of the operator says which tenant an application belongs to. A child that is a tenant itself answers for all behind
     * it: otherwise it could invent tenants, to get their quotas or a more specific token.
     */
    private static Claims ownerRights(Application application, Claims ofSource) {
        Branch branch = application.branch();
        Claims tenant = branch == null ? null : branch.tenant();
        return tenant != null && ofSource.unlimited() ? comparable(tenant) : ofSource;
    }

    /** Removes all offers of a source. */
    void remove(String source, boolean onPurpose, Instant now) {
        quota.remove(source);
        applications.closed().withdraw(source);
        applications.replace(source, Map.of(), name -> onPurpose, now);
    }

    /** The name that an application of a member has here. */
    String name(Application application, MemberFacts facts) {
        return validator.name(application, comparable(facts.claims()));
    }

    /** Whether an entry has the name and the owner of a member's application. */
    boolean isAbout(ClosedPath entry, Application application, MemberFacts facts) {
        Claims rights = ownerRights(application, comparable(facts.claims()));
        return entry.rights().equals(rights) && entry.name().equals(validator.name(application, rights));
    }

    /** The offer that an application would make, whatever its address is. Changes nothing. */
    Offer examine(String source, Application application, MemberFacts facts) {
        var anywhere =
                new EndpointAddressRules.Verdict(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), null);
        return validator.announced(
                source, name(application, facts), application.at(1, null), anywhere, comparable(facts.claims()));
    }

    /** The rights that count in this package: unlimited for all of the operator's machines, and without order and addresses. */
    static Claims comparable(Claims claims) {
        return claims.isOperator()
                ? Claims.UNLIMITED
                : new Claims(claims.domains().stream().sorted().distinct().toList(), claims.ports());
    }
}
