package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Problems;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.routing.rollout.RolloutPlan;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.TunnelAddress;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Collects the problems that a person has to fix, and remembers when each one was first seen. */
final class ProblemFinder {
    /** Problems reported at once. Members cause them, so there has to be a limit. */
    static final int MAX_PROBLEMS = 1_000;
    /** Problems reported of one member, so that none fills the list. */
    static final int MAX_PROBLEMS_PER_MEMBER = 20;
    /** The same for all applications of one tenant. */
    static final int MAX_PROBLEMS_PER_TENANT = 50;

    /** The UDP ports of DNS, portmap, NTP, SNMP, LDAP, SSDP and memcached, which answer short questions at length (CISA TA14-017A). */
    private static final Set<Integer> AMPLIFIERS = Set.of(53, 111, 123, 161, 389, 1900, 11211);

    private final Map<String, RegisteredApplication> applications;
    private final Instant now;
    private final Set<Problem> found = new LinkedHashSet<>();
    private final Map<String, Set<String>> bySource = new HashMap<>();

    private final Map<String, Integer> shownByTenant = new HashMap<>();

    ProblemFinder(Map<String, RegisteredApplication> applications, Instant now) {
        this.applications = applications;
        this.now = now;
    }

    /** Returns the problems of a plan. Those that are also in {@code previous} keep their date. */
    List<Problem> find(
            RouteAssignment assignment,
            List<ApplicationPlanner.Planned> planned,
            List<Finding> others,
            List<Problem> previous) {
        others.forEach(this::add);
        for (ApplicationPlanner.Planned result : planned) {
            result.offerFindings().forEach(this::add);
            RegisteredApplication application = result.application();
            for (String loss : assignment.losses(application.name())) {
                Subject subject = Subject.application(application.name());
                boolean shown = false;
                for (Offer offer : application.offersInUse()) {
                    shown |= addLine(offer.source(), subject + " " + loss);
                }
                if (shown) {
                    add(new Finding(subject, loss));
                }
            }
        }
        Problems dated = new Problems();
        dated.set(previous);
        dated.set(found);
        return dated.get();
    }

    static List<Finding> ofOffers(RegisteredApplication application) {
        List<Finding> findings = new ArrayList<>();
        Subject subject = Subject.application(application.name());
        for (Offer offer : application.offers()) {
            offer.refusals().forEach(refusal -> findings.add(new Finding(subject, refusal, offer.source())));
        }
        findings.addAll(leftOut(application));
        unserved(application).ifPresent(findings::add);
        findings.addAll(overruled(application));
        return List.copyOf(findings);
    }

    /** What members offer and do not get, by handle. The lines are sent to the members. */
    Map<String, Set<String>> bySource() {
        return bySource;
    }

    /**
     * A problem without a date.
     *
     * @param source handle of the member that can fix it, null for none or several
     * @param details sets what differs from the usual problem of the subject
     */
    record Finding(
            Subject subject, String message, @Nullable String source, UnaryOperator<Problem> details) {
        Finding(Subject subject, String message, @Nullable String source) {
            this(subject, message, source, UnaryOperator.identity());
        }

        Finding(Subject subject, String message) {
            this(subject, message, null);
        }
    }

    private void add(Finding finding) {
        String source = finding.source();
        if (source != null && !addLine(source, finding.subject() + ": " + finding.message())) {
            return;
        }
        if (isShown(finding) && found.size() < MAX_PROBLEMS) {
            found.add(finding.details().apply(new Problem(finding.subject(), finding.message(), now)));
        }
    }

    /** Whether operators see one more problem of this tenant. Its members are always told. */
    private boolean isShown(Finding finding) {
        return Optional.ofNullable(applications.get(finding.subject().name()))
                .filter(application -> finding.subject().kind().equals(Subject.APPLICATION) && !application.isTrusted())
                .map(RegisteredApplication::tenant)
                .or(() -> Optional.ofNullable(finding.source()).flatMap(LeasedEndpoint::token))
                .filter(tenant -> !tenant.isEmpty())
                .map(tenant -> shownByTenant.merge(tenant, 1, Integer::sum) <= MAX_PROBLEMS_PER_TENANT)
                .orElse(true);
    }

    /** @return false if the member has too many problems already; there is no limit for the operator's own file */
    private boolean addLine(String source, String line) {
        Set<String> ofSource = bySource.computeIfAbsent(source, member -> new LinkedHashSet<>());
        return (ofSource.size() < MAX_PROBLEMS_PER_MEMBER || source.equals(Offer.STATIC)) && ofSource.add(line);
    }

    /**
     * Raw TCP ports without {@code allow}, whose clients reach the application from its own machine, and UDP ports without it that amplify. A child reports those of its own
     * backends.
     *
     * <p>A backend on this machine that has a tunnel but is reached directly counts as local too.
     */
    static List<Finding> openPorts(ProxySpec spec, Map<String, RegisteredApplication> applications, Sources sources) {
        List<Finding> findings = new ArrayList<>();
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
                    findings.add(new Finding(
                            Subject.application(application.name()),
                            "port " + offer.routes().listenPort() + " is open to all, and at " + offer.source()
                                    + " they seem to be local users, whom a database may trust: set the filter allow,"
                                    + " to [\"0.0.0.0/0\", \"::/0\"] if it is meant to be public",
                            offer.source()));
                } else if (mayAmplify(offer)) {
                    findings.add(new Finding(
                            Subject.application(application.name()),
                            "port " + offer.routes().listenPort()
                                    + " is open to all, so attackers can aim its answers at others by forging the sender: set the filter allow,"
                                    + " to [\"0.0.0.0/0\", \"::/0\"] if it is meant to be public",
                            offer.source(),
                            Problem::warning));
                }
            }
        }
        return findings;
    }

    private static boolean mayAmplify(Offer offer) {
        return offer.routes().kind() == Route.Kind.UDP
                && (AMPLIFIERS.contains(offer.routes().port())
                        || offer.endpoints().stream().anyMatch(at -> AMPLIFIERS.contains(at.getPort())));
    }

    /** Offers that are not in use. */
    private static List<Finding> leftOut(RegisteredApplication application) {
        ApplicationProtocol protocol = application.protocol();
        List<Finding> findings = new ArrayList<>();
        for (Offer offer : application.offers()) {
            String why = null;
            if (application.isExcluded(offer)) {
                why = " is left out, because the application belongs to "
                        + (application.isTrusted()
                                ? "the operator"
                                : "the tenant " + OfferValidator.printable(application.tenant()))
                        + " at domains or ports that this token does not name: give the application a name and domains of its own,"
                        + " or join with a token that names them all";
            } else if (application.isKeptOut(offer)) {
                why = " is left out, because " + filterConflict(application, offer) + wayIn(application, offer);
            } else if (protocol != null && offer.usable() && !application.isInUse(offer)) {
                why = " offers it as " + offer.protocol().label() + " while it is in use as " + protocol.label()
                        + "; that endpoint is left out: give it the same protocol everywhere";
            }
            if (why != null) {
                findings.add(
                        new Finding(Subject.application(application.name()), offer.source() + why, offer.source()));
            }
        }
        return findings;
    }

    /** Returns a hint that names the command with which the operator can admit an offer that is being kept out. */
    private static String wayIn(RegisteredApplication application, Offer offer) {
        ApplicationVersion version = offer.terms().version();
        // No promotion overrules the filters of a static backend.
        boolean overruled = application.decisiveOffer().filter(Offer::isStatic).isPresent();
        return !overruled
                        && !version.equals(ApplicationVersion.NONE)
                        && application.plan().keepsWaiting(version)
                ? "To put the filters of this version in force, run 'scrimp promote " + application.name() + " "
                        + version + "'"
                : "If the protected backends are gone for good, run 'scrimp remove " + application.name() + "'";
    }

    private static String filterConflict(RegisteredApplication application, Offer offer) {
        Optional<ContainerProtection> newer = application.newerProtection(offer);
        if (newer.isEmpty()) {
            return "its filters differ from those that protect the application:"
                    + " give it the same filters, or another application name. ";
        }
        return "its container is older than the one that protects the application, and has other filters:"
                + " start the newer container, or "
                + (newer.get().hasObservedTime() ? "" : "make sure that the machine's clock is right and then ")
                + "create this one again. ";
    }

    /** An application whose versions are all rolled back, or wait for one that only other load balancers reach. */
    private static Optional<Finding> unserved(RegisteredApplication application) {
        RolloutPlan plan = application.plan();
        if (!plan.isBlocked()) {
            return Optional.empty();
        }
        return Optional.of(new Finding(
                Subject.application(application.name()),
                "no version may serve, so its clients get 503: start a version that may, or promote one; "
                        + plan.versions().get(0).sentence()));
    }

    /** Offers with other settings than those in force. */
    private static List<Finding> overruled(RegisteredApplication application) {
        Optional<Offer> decisive = application.decisiveOffer();
        if (decisive.isEmpty()) {
            return List.of();
        }
        Offer.Terms inForce = decisive.get().terms();
        List<Finding> findings = new ArrayList<>();
        for (Offer offer : application.offersInUse().stream()
                .flatMap(all -> all.byEndpoint().stream())
                .toList()) {
            List<String> differences = offer.terms().differences(inForce);
            if (!FilterHolders.admits(decisive.get(), offer)) {
                findings.add(new Finding(
                        Subject.application(application.name()),
                        called(offer) + " is left out, because its filters differ from those of "
                                + called(decisive.get())
                                + ", which are in force: give both the same filters, or give one of them another application name",
                        offer.source()));
            } else if (!differences.isEmpty() && offer.answers()) {
                findings.add(new Finding(
                        Subject.application(application.name()),
                        offer.source() + " asks for another " + String.join(", ", differences) + " than "
                                + decisive.get().source() + ", whose settings are used for the whole application"
                                + ": give it the same settings everywhere",
                        offer.source(),
                        Problem::warning));
            }
        }
        return findings;
    }

    /**
     * Names an offer in a message. The endpoint name is included, because one backend may offer several containers or
     * addresses.
     */
    private static String called(Offer offer) {
        String endpoint = offer.terms().endpointName();
        return offer.source() + (endpoint.isEmpty() ? "" : " (" + endpoint + ")");
    }

    /** Reports the backends that have left without saying goodbye and whose applications nobody else offers. */
    static void findMissingBackends(Sources sources, ApplicationTable applications, List<Finding> findings) {
        Set<InetSocketAddress> needed = applications.neededEndpoints();
        Set<String> neededSources = applications.neededSources();
        for (MemberSource known : sources.away()) {
            // A load balancer that is gone is listed as such.
            if (known.away().missing() && known.isBackend() && neededSources.contains(known.handle())) {
                // A tenant chooses its name, and must not pass for another machine.
                String name = known.isTrusted() ? known.name() : known.handle();
                ApplicationTable.Endpoints endpoints = applications.endpoints(known.handle());
                List<InetSocketAddress> checked =
                        endpoints.tcp().stream().filter(needed::contains).toList();
                boolean unreachable = checked.isEmpty()
                        ? endpoints.areInTunnel()
                        : applications.unreachable().keySet().containsAll(checked);
                findings.add(new Finding(
                        new Subject("backend", name),
                        unreachable
                                ? "left the cluster without saying goodbye, and its applications cannot be reached: check"
                                        + " whether that host runs, and start Scrimp there"
                                : "left the cluster without saying goodbye; its applications are served as long as they"
                                        + " answer: start its backend process again",
                        null,
                        problem -> problem.called(Problem.AWAY, name + " is gone")));
            }
        }
    }

    /** Settings for a plain name that only tenants use may be meant to protect one of them. */
    static void findUnusedSettings(SharedConfig shared, ApplicationTable applications, List<Finding> findings) {
        if (shared.applications().isEmpty()) {
            return;
        }
        for (String name : applications.namesOf(application -> ApplicationNames.isQualified(application.name()))) {
            String plain = UpstreamSpec.localName(name);
            if (shared.applications().containsKey(plain)
                    && shared.application(plain).owner().isEmpty()
                    && !hasOwnSettings(shared, name, plain)
                    && !applications.applications().containsKey(plain)) {
                findings.add(new Finding(
                        Subject.application(name),
                        "is served without the settings of applications/" + plain + ", because the name " + plain
                                + " is the operator's: if they are meant for this tenant, "
                                + ApplicationNames.howToGive(name)));
            }
        }
    }

    /** A drain or a maintenance also makes a document, but does not take the place of filters. */
    private static boolean hasOwnSettings(SharedConfig shared, String qualified, String plain) {
        return shared.application(plain).settings().hasFilters()
                ? shared.application(qualified).settings().hasFilters()
                : shared.applications().containsKey(qualified);
    }
}
