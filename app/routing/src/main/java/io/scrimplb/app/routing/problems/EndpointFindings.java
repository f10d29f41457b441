package io.scrimplb.app.routing.problems;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;

/** Why endpoints do not work, from all that knows something, at one moment. Not thread-safe. */
final class EndpointFindings {
    /** What a tenant may call a directory or socket. It becomes a part of headlines. */
    private static final Pattern PATH = Pattern.compile("(unix:)?/[\\w./-]{0,100}");

    private final ReportedProblems reported;
    private final Map<String, Problem> ofProxy;
    private final BiFunction<ApplicationStatus, EndpointStatus, Optional<Problem>> ofWatch;
    private final Map<String, Instant> before;
    private final Map<String, Instant> silentSince = new HashMap<>();
    private final Map<String, MemberStatus> members = new HashMap<>();

    /** The entries that are about an application which their member offers, with the handle of that member. */
    private final Set<Map.Entry<String, MemberProblems.Entry>> placed = new HashSet<>();

    private final List<ApplicationStatus> applications;

    /**
     * An endpoint with what is known against it.
     *
     * @param cause why it does not work; empty if it works, or is stopped on purpose
     * @param notes what its member says about the application, unless that is the cause
     */
    record Judged(EndpointStatus endpoint, Optional<Problem> cause, List<Problem> notes) {}

    /**
     * @param ofProxy as {@link EndpointProblems#causes}
     * @param ofWatch the cause if this load balancer finds nothing listening there
     * @param before {@link #silentSince} of the last findings
     */
    EndpointFindings(
            List<MemberStatus> all,
            List<ApplicationStatus> applications,
            ReportedProblems reported,
            Map<String, Problem> ofProxy,
            BiFunction<ApplicationStatus, EndpointStatus, Optional<Problem>> ofWatch,
            Map<String, Instant> before) {
        this.before = before;
        this.applications = applications;
        this.reported = reported;
        this.ofProxy = ofProxy;
        this.ofWatch = ofWatch;
        all.forEach(member -> members.put(member.handle(), member));
    }

    Judged judge(ApplicationStatus status, EndpointStatus endpoint) {
        String application = status.name();
        MemberStatus member = members.get(endpoint.member());
        MemberProblems report = member == null ? MemberProblems.NONE : reported.of(member);
        String target = report.targets().isEmpty() || !endpoint.name().isEmpty()
                ? null
                : report.targets().get(port(endpoint));
        EndpointStatus named = target == null
                        || (ReportedProblems.isTenant(member)
                                && !PATH.matcher(target).matches())
                ? endpoint
                : endpoint.serving(target);
        Problem silent = null;
        List<Problem> notes = List.of();
        for (MemberProblems.Entry entry : report.problems()) {
            if (member != null
                    && entry.kind().equals(Subject.APPLICATION)
                    && entry.name().equals(UpstreamSpec.localName(application))) {
                placed.add(Map.entry(endpoint.member(), entry));
                if (entry.endpoint().isEmpty()) {
                    notes = new ArrayList<>(notes);
                    notes.add(reported.ofEndpoint(member, entry, application, named.label()));
                } else if (entry.endpoint()
                        .equals(endpoint.name().isEmpty() ? Integer.toString(port(endpoint)) : endpoint.name())) {
                    silent = reported.ofEndpoint(member, entry, application, named.label());
                }
            }
        }
        if (isOutOfService(endpoint) || endpoint.isHeld() || endpoint.facts().containsKey(EndpointFact.WAITING)) {
            return new Judged(named, Optional.empty(), notes);
        }
        boolean unfit = endpoint.facts().containsKey(EndpointFact.EJECTED)
                || endpoint.facts().containsKey(EndpointFact.UNHEALTHY);
        // The endpoints of other protocols are tried, and left out if they do not answer.
        if (status.isUdp()
                && member != null
                && member.condition() == MemberStatus.Condition.AWAY
                && endpoint.isInTunnel()) {
            silent = RoutingProblem.ENDPOINT_TUNNEL_GONE.about(application, named.label());
        }
        // The member knows best. But behind a NAT it would not help to listen on the other address.
        if (member != null && silent != null && silent.is(RoutingProblem.WRONG_LISTEN_ADDRESS)) {
            silent = reported.nat(member).orElse(silent);
        }
        if (silent != null) {
            return failing(unfit ? named : silent(application, named), silent, notes);
        }
        if (unfit && !notes.isEmpty()) {
            return failing(named, notes.get(0), notes.subList(1, notes.size()));
        }
        Problem cause = ofProxy.isEmpty() ? null : ofProxy.get(application + ' ' + endpoint.address());
        if (cause == null) {
            cause = unfit
                    ? RoutingProblem.ENDPOINT_NOT_READY.about(application, named.label())
                    : ofWatch.apply(status, endpoint).orElse(null);
        }
        if (cause == null) {
            return new Judged(named, Optional.empty(), notes);
        }
        if (member != null && EndpointProblems.isUnreachable(cause)) {
            cause = reported.nat(member).orElse(cause);
        }
        return failing(unfit ? named : silent(application, named), cause, notes);
    }

    private static Judged failing(EndpointStatus endpoint, Problem cause, List<Problem> notes) {
        Problem located =
                cause.withArgument(EndpointProblems.ENDPOINT, endpoint.label()).withEndpoint(endpoint.address());
        return new Judged(endpoint, Optional.of(located), notes);
    }

    private EndpointStatus silent(String application, EndpointStatus endpoint) {
        String key = application + ' ' + endpoint.address();
        return endpoint.silentSince(silentSince.computeIfAbsent(key, first -> before.getOrDefault(key, Instant.now())));
    }

    /** Since when endpoints are silent, for the next findings. */
    Map<String, Instant> silentSince() {
        return silentSince;
    }

    static boolean isOutOfService(EndpointStatus endpoint) {
        return endpoint.facts().containsKey(EndpointFact.DRAINING)
                || endpoint.facts().containsKey(EndpointFact.DISABLED);
    }

    /** 0 if it has none. */
    private static int port(EndpointStatus endpoint) {
        int colon = endpoint.address().lastIndexOf(':');
        return colon < 0 ? 0 : Integer.parseInt(endpoint.address().substring(colon + 1));
    }

    /** What a member reports besides the applications that {@link #judge} has found there. */
    List<MemberProblems.Entry> rest(MemberStatus member) {
        // An endpoint that the load balancer refuses has a problem already.
        return reported.of(member).problems().stream()
                .filter(entry -> entry.endpoint().isEmpty() && !placed.contains(Map.entry(member.handle(), entry)))
                .toList();
    }

    /**
     * Makes a broken file a problem of its application, so that this does not look fine. The member has to offer that application, and to
     * be the operator's.
     *
     * @param said the subject that the member has given it
     */
    Problem placeFile(MemberStatus member, Subject said, Problem problem) {
        Claims claims = member.claims();
        boolean offered = said.kind().equals(Subject.APPLICATION_FILE)
                && !said.name().isEmpty()
                && (member.self() || (claims != null && claims.isOperator()))
                && applications.stream()
                        .filter(one -> one.name().equals(said.name()))
                        .flatMap(one -> one.endpoints().stream())
                        .anyMatch(one -> one.member().equals(member.handle()));
        // Two machines may have the same mistake.
        return offered
                ? problem.withSubject(Subject.application(said.name())).withKey(problem.key() + ' ' + member.host())
                : problem;
    }

    /** Whether a problem of this load balancer's own machine has come with its report too. */
    boolean isPlaced(MemberStatus self, Problem problem) {
        return !placed.isEmpty() && placed.contains(Map.entry(self.handle(), ReportedProblems.toEntry(problem)));
    }
}
