package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Collects the problems that a person has to fix, and remembers when each one was first seen. */
final class ProblemFinder {
    /** Maximum number of problems reported. A limit is needed because members can cause any number of problems. */
    static final int MAX_PROBLEMS = 1_000;
    /** Maximum number of problems per member, so that a single member cannot fill the list. */
    static final int MAX_PROBLEMS_PER_MEMBER = 20;
    /** Maximum number of problems for all applications of one tenant. */
    static final int MAX_PROBLEMS_PER_TENANT = 50;

    /**
     * The UDP ports of DNS, portmap, NTP, SNMP, LDAP, SSDP and memcached, which can be abused for amplification attacks
     * (CISA TA14-017A).
     */
    private static final Set<Integer> AMPLIFIERS = Set.of(53, 111, 123, 161, 389, 1900, 11211);

    private final Map<String, RegisteredApplication> applications;
    private final Sources sources;
    private final Instant now;
    private final Set<Problem> found = new LinkedHashSet<>();
    private final Map<String, Set<Problem>> bySource = new HashMap<>();

    private final Map<String, Integer> shownByTenant = new HashMap<>();

    ProblemFinder(Sources sources, Map<String, RegisteredApplication> applications, Instant now) {
        this.applications = applications;
        this.sources = sources;
        this.now = now;
    }

    /** Returns the problems of a plan. Problems that are also in {@code previous} keep their timestamp. */
    List<Problem> find(RouteAssignment assignment, List<ApplicationPlanner.Planned> planned, List<Problem> previous) {

        for (ApplicationPlanner.Planned result : planned) {
            for (Finding finding : result.findings()) {
                add(finding.problem(), finding.source());
            }
            RegisteredApplication application = result.application();
            for (Problem loss : assignment.losses(application.name())) {
                boolean shown = false;
                for (Offer offer : application.offersInUse()) {
                    shown |= tell(offer.source(), loss);
                }
                if (shown) {
                    add(loss);
                }
            }
        }
        if (previous.stream().map(problem -> problem.withSince(now)).toList().equals(List.copyOf(found))) {
            // Return early if nothing has changed. Matching old and new problems is slow, because it renders every
            // message.
            return previous;
        }
        Problems dated = new Problems();
        dated.set(previous);
        dated.set(found);
        return dated.get();
    }

    static void checkOffers(RegisteredApplication application, List<Finding> findings) {
        Subject subject = Subject.application(application.name());
        for (Offer offer : application.offers()) {
            offer.refusals()
                    .forEach(refusal -> findings.add(new Finding(refusal.withSubject(subject), offer.source())));
        }
        findLeftOut(application, findings);
        RolloutPlan plan = application.plan();
        if (plan.isBlocked()) {
            findings.add(new Finding(RegistryProblem.NO_VERSION_MAY_SERVE.about(
                    application.name(), plan.versions().get(0).sentence())));
        }
        findOverruled(application, findings);
    }

    /** Returns the rejection messages to send to each member, by handle. */
    Map<String, Set<Problem>> bySource() {
        return bySource;
    }

    /**
     * A problem, and whom to notify about it.
     *
     * @param source the handle of the backend, lease or configuration that caused it, or null if there is no single
     *     cause
     */
    record Finding(Problem problem, @Nullable String source) {
        Finding(Problem problem) {
            this(problem, null);
        }
    }

    /** Formats each problem as one line, to be sent to the backend or API client that caused it. */
    static List<String> lines(Collection<Problem> problems) {
        return problems.stream()
                .map(problem -> problem.object() + ": " + problem.details())
                .toList();
    }

    /** Reports a problem to the operators only. */
    void add(Problem problem) {
        add(problem, null);
    }

    /** Reports a problem to the operators, and to the backend or lease {@code source} that caused it. */
    void add(Problem problem, @Nullable String source) {
        if (source != null && !tell(source, problem)) {
            return;
        }
        if (isShown(problem, source) && found.size() < MAX_PROBLEMS) {
            found.add(problem.withSince(now));
        }
    }

    /** Reports a problem with an application's settings, also to the backend that announced them. */
    void addForSettings(Problem problem) {
        RegisteredApplication application =
                Objects.requireNonNull(applications.get(problem.subject().name()));
        add(problem, application.decisiveOffer().map(Offer::source).orElse(null));
    }

    /**
     * Counts a problem and returns whether to show it to operators. Operators see only a limited number of problems per
     * tenant. The limit does not affect what is reported to the tenant's backends.
     */
    private boolean isShown(Problem problem, @Nullable String source) {
        Subject subject = problem.subject();
        RegisteredApplication application = applications.get(subject.name());
        String tenant = "";
        if (subject.kind().equals(Subject.APPLICATION) && application != null && !application.isTrusted()) {
            tenant = application.tenant();
        } else if (source != null
                && sources.get(source) instanceof Source.Lease lease
                && !lease.facts().claims().unlimited()) {
            tenant = LeasedEndpoint.limits(lease.facts().claims());
        }
        return tenant.isEmpty() || shownByTenant.merge(tenant, 1, Integer::sum) <= MAX_PROBLEMS_PER_TENANT;
    }

    /**
     * Adds a problem to the report for {@code source}, which identifies a backend or lease. Each report holds a limited
     * number of problems, except the report for static backends.
     *
     * @return false if the problem is a duplicate or the report is full
     */
    private boolean tell(String source, Problem problem) {
        Set<Problem> ofSource = bySource.computeIfAbsent(source, member -> new LinkedHashSet<>());
        return (ofSource.size() < MAX_PROBLEMS_PER_MEMBER || source.equals(Offer.STATIC)) && ofSource.add(problem);
    }

    /**
     * Warns about risky ports that have no {@code allow} filter.
     *
     * <p>An open UDP port may enable amplification attacks. On a tunneled TCP port, remote clients appear to come from
     * localhost, so the application may wrongly trust them.
     */
    void findOpenPorts(ProxySpec spec) {
        for (UpstreamSpec upstream : spec.upstreams()) {
            RegisteredApplication application =
                    upstream.connection().protocol() == EndpointProtocol.RAW ? applications.get(upstream.name()) : null;
            if (application == null || upstream.filters().stream().anyMatch(AllowSpec.class::isInstance)) {

                continue;
            }
            for (Offer offer : application.servingOffers()) {
                boolean local = offer.endpoints().stream()
                        .map(InetSocketAddress::getAddress)
                        .anyMatch(at -> TunnelAddress.is(at)
                                || (at.isLoopbackAddress()
                                        && sources.get(offer.source()) instanceof MemberSource member
                                        && !member.isAway()
                                        && member.hasTunnel()));
                if (local && !offer.isChild() && offer.routes().kind() == Route.Kind.TCP) {
                    add(
                            RegistryProblem.PORT_OPEN_TO_ALL.about(
                                    application.name(), offer.routes().listenPort(), offer.source()),
                            offer.source());
                } else if (mayAmplify(offer)) {
                    add(
                            RegistryProblem.UDP_PORT_MAY_AMPLIFY.about(
                                    application.name(), offer.routes().listenPort()),
                            offer.source());
                }
            }
        }
    }

    private static boolean mayAmplify(Offer offer) {
        return offer.routes().kind() == Route.Kind.UDP
                && (AMPLIFIERS.contains(offer.routes().port())
                        || offer.endpoints().stream().anyMatch(at -> AMPLIFIERS.contains(at.getPort())));
    }

    /**
     * Reports the backends of {@code application} that get no requests because they have the wrong token, filters or
     * protocol.
     */
    private static void findLeftOut(RegisteredApplication application, List<Finding> findings) {
        ApplicationProtocol protocol = application.protocol();
        for (Offer offer : application.offers()) {
            Problem why = null;
            if (application.isExcluded(offer)) {
                String owner = application.isTrusted()
                        ? "the operator"
                        : "the tenant " + OfferValidator.printable(application.tenant());
                why = RegistryProblem.APPLICATION_OF_OTHER_OWNER.about(application.name(), offer.source(), owner);
            } else if (application.isKeptOut(offer)) {
                why = keptOut(application, offer);
            } else if (protocol != null && offer.usable() && !application.isInUse(offer)) {
                why = RegistryProblem.PROTOCOLS_DIFFER.about(
                        application.name(), offer.source(), offer.protocol().label(), protocol.label());
            }
            if (why != null) {
                findings.add(new Finding(why, offer.source()));
            }
        }
    }

    /**
     * Explains that an endpoint gets no traffic because it lacks the application's protective filters. The problem
     * suggests {@code scrimp promote} or {@code scrimp remove} as the fix.
     */
    private static Problem keptOut(RegisteredApplication application, Offer offer) {
        RegistryProblem reason = application
                .newerProtection(offer)
                .map(newer -> newer.hasObservedTime()
                        ? RegistryProblem.CONTAINER_IS_OLDER
                        : RegistryProblem.CONTAINER_SEEMS_OLDER)
                .orElse(RegistryProblem.PROTECTION_DIFFERS);
        ApplicationVersion version = offer.terms().version();
        // Suggest "scrimp promote" only if it will help. For example, it cannot replace filters that come from a
        // statically configured backend.
        boolean promotable = application.decisiveOffer().filter(Offer::isStatic).isEmpty()
                && !version.equals(ApplicationVersion.NONE)
                && application.plan().keepsWaiting(version);
        Problem problem = promotable
                ? RegistryProblem.PROTECTED_UNTIL_PROMOTED.about(application.name(), version)
                : RegistryProblem.PROTECTED_UNTIL_REMOVED.about(application.name());
        return problem.withCause(reason.about(application.name(), offer.source()));
    }

    /** Reports endpoints that disagree with their application's effective settings or filters. */
    private static void findOverruled(RegisteredApplication application, List<Finding> findings) {
        Optional<Offer> decisive = application.decisiveOffer();
        if (decisive.isEmpty()) {
            return;
        }
        Offer.Terms inForce = decisive.get().terms();
        for (Offer offer : application.offersInUse().stream()
                .flatMap(all -> all.byEndpoint().stream())
                .toList()) {
            List<String> differences = offer.terms().differences(inForce);
            if (!FilterHolders.admits(decisive.get(), offer)) {
                findings.add(new Finding(
                        RegistryProblem.FILTERS_DIFFER.about(
                                application.name(),
                                offer.source(),
                                endpointSuffix(offer),
                                decisive.get().source(),
                                endpointSuffix(decisive.get())),
                        offer.source()));
            } else if (!FilterHolders.repeatedByChild(decisive.get(), offer).isEmpty()) {
                RegistryProblem problem = FilterHolders.lacksCredentials(decisive.get(), offer)
                        ? RegistryProblem.CHILD_LACKS_CREDENTIALS
                        : RegistryProblem.CHILD_REPEATS_HEADERS;
                findings.add(new Finding(
                        problem.about(
                                application.name(),
                                offer.source(),
                                decisive.get().source()),
                        offer.source()));
            } else if (!differences.isEmpty() && offer.answers()) {
                findings.add(new Finding(
                        RegistryProblem.SETTINGS_DIFFER.about(
                                application.name(),
                                offer.source(),
                                String.join(", ", differences),
                                decisive.get().source()),
                        offer.source()));
            }
        }
    }

    /**
     * Returns the endpoint's name in parentheses, or an empty string if it has none. This tells a backend's containers
     * apart in messages, as in {@code web1 (blog-2)}.
     */
    private static String endpointSuffix(Offer offer) {
        String endpoint = offer.terms().endpointName();
        return endpoint.isEmpty() ? "" : " (" + endpoint + ")";
    }

    /**
     * Reports backends that left without announcing their shutdown, unless other backends have taken over all their
     * applications.
     */
    void findMissingBackends(ApplicationTable table) {
        Set<InetSocketAddress> needed = table.neededEndpoints();
        Set<String> neededSources = table.neededSources();
        for (MemberSource known : sources.away()) {
            // A missing load balancer is reported separately.
            if (known.away().missing() && known.isBackend() && neededSources.contains(known.handle())) {
                // Identify a tenant's backend by its unique handle, because the tenant could copy another machine's
                // name.
                String name = known.isTrusted() ? known.name() : known.handle();
                ApplicationTable.Endpoints endpoints = table.endpoints(known.handle());
                List<InetSocketAddress> checked =
                        endpoints.tcp().stream().filter(needed::contains).toList();
                boolean unreachable = checked.isEmpty()
                        ? endpoints.areInTunnel()
                        : table.unreachable().keySet().containsAll(checked);
                add(
                        unreachable
                                ? RegistryProblem.BACKEND_UNREACHABLE.about(name)
                                : RegistryProblem.BACKEND_MISSING.about(name));
            }
        }
    }

    /**
     * Returns whether a tenant's application has settings under its full name. If not, the operator may have put the
     * settings under the short name by mistake.
     *
     * @param qualified the full name, such as {@code blog@example.com}
     * @param plain the short name, such as {@code blog}
     */
    private static boolean hasOwnSettings(SharedConfig shared, String qualified, String plain) {
        return shared.application(plain).settings().hasFilters()
                ? shared.application(qualified).settings().hasFilters()
                : shared.applications().containsKey(qualified);
    }
}
