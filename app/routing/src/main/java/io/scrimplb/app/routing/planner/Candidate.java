package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.config.settings.ApplicationSettings;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A definition that has been accepted, and now competes for its name and its routes.
 *
 * @param routes the requested routes, which all have one kind and one port; not empty
 * @param settings the result of the defaults, the definition and the operator's override
 * @param addresses the permitted endpoint addresses
 * @param endpoints the addresses that may receive traffic. They differ only if the source is absent
 * @param accessHashes one hash if the definition has access filters, and one if its override has
 * @param offer what the guards of its routes see of it
 * @param saysPublic whether the definition or its override has {@code public: true}
 */
record Candidate(
        Definition definition,
        List<Route> routes,
        ApplicationVersion version,
        ApplicationSettings settings,
        ConnectionTerms connection,
        List<InetSocketAddress> addresses,
        List<InetSocketAddress> endpoints,
        Set<String> accessHashes,
        Offer offer,
        boolean saysPublic) {
    private static final int FIRST_REDIRECT_STATUS = 300;

    /** The one order that decides every conflict. The keys after the source only make it total. */
    static final Comparator<Candidate> ORDER = Comparator.comparing(Candidate::isRemembered)
            .thenComparing(candidate -> candidate.source().isLimited())
            .thenComparing(Candidate::isDormant)
            .thenComparing(candidate -> candidate.application().isContainer()
                    && candidate.application().isUnhealthy())
            .thenComparing(candidate -> !candidate.isProtected())
            .thenComparing(Candidate::isChild)
            .thenComparing(candidate -> candidate.application().origin().kind())
            .thenComparing(Candidate::name)
            .thenComparing(candidate -> candidate.definition().timeMillis(), Comparator.reverseOrder())
            .thenComparing(candidate -> candidate.definition().identity())
            .thenComparing(candidate -> candidate.application().endpointName())
            .thenComparing(candidate -> candidate.source().handle());

    Application application() {
        return definition.application();
    }

    Source source() {
        return definition.source();
    }

    String name() {
        return application().name();
    }

    boolean isProtected() {
        return !accessHashes.isEmpty();
    }

    /**
     * Says how a container takes the place of this definition without losing its protection. Empty unless the operator has
     * entered this definition.
     */
    Optional<String> adviceOnReplacing(Candidate container) {
        return definition.removalAdvice().map(removal -> {
            if (container.accessHashes().containsAll(accessHashes())) {
                return removal;
            }
            String machine = container.source().machine();
            String copy = "give it the same protection, including any password hash, and then " + removal;
            return machine.equals(source().machine()) || container.isProtected()
                    ? copy
                    : "edit " + name() + " in the console and choose the machine " + machine
                            + ", which keeps its protection";
        });
    }

    /** Returns the networks that its allow lists name, and those that are exempt from an access filter. */
    Stream<AddressRange> admittedNetworks() {
        List<String> networks = new ArrayList<>();
        for (FilterSpec filter : settings.filters()) {
            if (filter.unconditional() instanceof AllowSpec allow) {
                networks.addAll(allow.networks());
            }
            if (filter instanceof ConditionalSpec conditional && filter.protection() == FilterSpec.Protection.ACCESS) {
                conditional.unless().forEach(exemption -> networks.addAll(exemption.clients()));
            }
        }
        return networks.stream().flatMap(network -> NetworkTypes.network(network).stream());
    }

    /** Returns whether the endpoint is a child load balancer, which applies the application's own filters itself. */
    boolean isChild() {
        return application().branch() != null;
    }

    /**
     * Identifies a source of a version.
     *
     * @param id survives edits, restarts and re-created containers
     * @param process the member or lease that reports the source
     */
    record SourceName(String id, String process) {}

    /**
     * Returns the source of this definition. Returns none for an absent member, because its definitions may have changed
     * since it left, or for a child load balancer, where an edit cannot be told from the end of a drain.
     */
    Optional<SourceName> presentSource() {
        return source().isAbsent() || application().branch() != null
                ? Optional.empty()
                : Optional.of(new SourceName(definition.identity(), source().handle()));
    }

    /** Returns the restrictions of the definition and its override that are in force, here or at a child. */
    List<Restriction> restrictions(RegistryPolicy policy) {
        Application application = application();
        Branch branch = application.branch();
        SettingsLayer own = policy.claims().defaults().withoutDefaults(application);
        return Stream.concat(
                        Restriction.in(own, application.paths(), application.origin()::layerOf).stream(),
                        branch == null ? Stream.empty() : branch.restrictions().stream())
                .toList();
    }

    Candidate withFilters(List<FilterSpec> filters) {
        return new Candidate(
                definition,
                routes,
                version,
                settings.withFilters(filters),
                connection,
                addresses,
                endpoints,
                accessHashes,
                offer,
                saysPublic);
    }

    /** Returns whether every request is redirected or refused, so that there is nothing to protect. */
    boolean onlyRedirects() {
        return alwaysResponds()
                && settings.filters().stream()
                        .allMatch(filter -> !(filter.unconditional() instanceof RespondSpec answer)
                                || answer.status() >= FIRST_REDIRECT_STATUS);
    }

    /** Returns whether a filter responds to every request, so that its endpoints get none. */
    boolean alwaysResponds() {
        return settings.filters().stream().anyMatch(RespondSpec.class::isInstance);
    }

    /** Returns whether a filter responds to the requests, in place of an endpoint. */
    boolean onlyResponds() {
        return addresses.isEmpty() && alwaysResponds();
    }

    boolean answers() {
        return !endpoints.isEmpty() || onlyResponds();
    }

    /**
     * Returns whether the definition only holds a place for a stopped container, or for a machine that no longer
     * answers. An application that is asleep or being deployed is not dormant.
     */
    boolean isDormant() {
        if (application().isStopped()) {
            return source().presence() == Source.Presence.LOST || isRemembered();
        }
        if (isDownAtChild()) {
            return true;
        }
        if (source().isAbsent()) {
            return endpoints.isEmpty();
        }
        return (application().isContainer() || isChild()) && !answers();
    }

    /** Returns whether a child load balancer has no endpoint for the application, but at most its last copies. */
    boolean isDownAtChild() {
        return isChild() && application().endpointName().equals(Branch.DOWN);
    }

    /** See {@link Source.Presence#REMEMBERED}. */
    boolean isRemembered() {
        return source().presence() == Source.Presence.REMEMBERED;
    }

    /** Returns whether this load balancer caches the responses. It leaves that to a child, which runs the filters. */
    boolean isCached() {
        return application().protocol().isHttp() && !isChild() && CacheSpec.isOn(settings.filters());
    }

    /** Returns whether requests should wait for this container, because it does not accept connections yet. */
    boolean isStarting() {
        return application().isStarting() && !source().isAbsent();
    }

    boolean rewritesPaths() {
        return settings.filters().stream()
                .anyMatch(filter -> filter.unconditional() instanceof RewriteSpec rewrite
                        && !rewrite.path().isEmpty());
    }

    boolean isPresent() {
        return !isDormant() && !source().isAbsent();
    }

    List<String> hosts() {
        return routes.stream()
                .map(Route::host)
                .filter(host -> !host.isEmpty())
                .distinct()
                .toList();
    }
}
