package io.scrimplb.app.routing.problems;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.registry.ApplicationStatus;
import io.scrimplb.app.routing.registry.EndpointLabels;
import io.scrimplb.app.routing.registry.EndpointStatus;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.EndpointFact;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Why endpoints do not work, from all that knows something, at one moment. Not thread-safe. */
final class EndpointFindings {
    /** What a tenant may call a directory or socket. It becomes a part of headlines. */
    private static final Pattern PATH = Pattern.compile("(unix:)?/[\\w./-]{0,100}");

    private final ReportedProblems reported;
    private final Map<String, String> ofProxy;
    private final BiFunction<ApplicationStatus, EndpointStatus, Optional<String>> ofWatch;
    private final Map<String, Instant> before;
    private final Map<String, Instant> silentSince = new HashMap<>();
    private final Map<String, MemberStatus> members = new HashMap<>();

    /** The entries that are about an application which their member offers, with the handle of that member. */
    private final Set<Map.Entry<String, MemberProblems.Entry>> placed = new HashSet<>();

    private final List<ApplicationStatus> applications;

    /**
     * An endpoint with what is known against it.
     *
     * @param cause continues a sentence that begins with its label; empty if it works, or is stopped on purpose
     * @param notes what its member says about the application, unless that is the cause
     */
    record Judged(EndpointStatus endpoint, String cause, List<String> notes) {}

    /**
     * @param ofProxy as {@link EndpointProblems#causes}
     * @param ofWatch the cause if this load balancer finds nothing listening there
     * @param before {@link #silentSince} of the last findings
     */
    EndpointFindings(
            List<MemberStatus> all,
            List<ApplicationStatus> applications,
            ReportedProblems reported,
            Map<String, String> ofProxy,
            BiFunction<ApplicationStatus, EndpointStatus, Optional<String>> ofWatch,
            Map<String, Instant> before) {
        this.before = before;
        this.applications = applications;
        this.reported = reported;
        this.ofProxy = ofProxy;
        this.ofWatch = ofWatch;
        all.forEach(member -> members.put(member.handle(), member));
    }

    Judged judge(ApplicationStatus status, EndpointStatus endpoint) {
        Judged found = find(status, endpoint);
        return status.isUdp()
                ? new Judged(found.endpoint(), EndpointProblems.ofUdp(found.cause()), found.notes())
                : found;
    }

    private Judged find(ApplicationStatus status, EndpointStatus endpoint) {
        String application = status.name();
        MemberStatus member = members.get(endpoint.member());
        MemberProblems report = member == null ? MemberProblems.NONE : reported.of(member);
        String silent = "";
        List<String> notes = List.of();
        for (MemberProblems.Entry entry : report.problems()) {
            if (entry.kind().equals(Subject.APPLICATION) && entry.name().equals(UpstreamSpec.localName(application))) {
                placed.add(Map.entry(endpoint.member(), entry));
                if (entry.endpoint().isEmpty()) {
                    notes = Stream.concat(notes.stream(), Stream.of(ReportedProblems.quoted(member, entry.message())))
                            .toList();
                } else if (entry.endpoint()
                        .equals(endpoint.name().isEmpty() ? Integer.toString(port(endpoint)) : endpoint.name())) {
                    silent = ReportedProblems.quoted(member, entry.message());
                }
            }
        }
        String target = report.targets().isEmpty() || !endpoint.name().isEmpty()
                ? null
                : report.targets().get(port(endpoint));
        EndpointStatus named = target == null
                        || (ReportedProblems.isTenant(member)
                                && !PATH.matcher(target).matches())
                ? endpoint
                : endpoint.serving(target);
        if (isOutOfService(endpoint) || endpoint.isHeld() || endpoint.facts().containsKey(EndpointFact.WAITING)) {
            return new Judged(named, "", notes);
        }
        boolean unfit = endpoint.facts().containsKey(EndpointFact.EJECTED)
                || endpoint.facts().containsKey(EndpointFact.UNHEALTHY);
        // The endpoints of other protocols are tried, and left out if they do not answer.
        if (status.isUdp()
                && member != null
                && member.condition() == MemberStatus.Condition.AWAY
                && EndpointLabels.isInternal(endpoint.address())) {
            silent = "cannot be reached, because the backend with its tunnel is gone: start Scrimp there";
        }
        // The member knows best. But behind a NAT it would not help to listen on the other address.
        if (member != null && EndpointProblems.isElsewhere(silent)) {
            silent = reported.nat(member).orElse(silent);
        }
        if (!silent.isEmpty()) {
            return new Judged(unfit ? named : silent(application, named), silent, notes);
        }
        if (unfit && !notes.isEmpty()) {
            return new Judged(named, notes.get(0), notes.subList(1, notes.size()));
        }
        String cause = ofProxy.isEmpty() ? "" : ofProxy.getOrDefault(application + ' ' + endpoint.address(), "");
        if (cause.isEmpty()) {
            cause = unfit
                    ? "is not ready: run 'scrimp status' on its machine"
                    : ofWatch.apply(status, endpoint).orElse("");
        }
        if (member != null && cause.startsWith(EndpointProblems.UNREACHABLE)) {
            cause = reported.nat(member).orElse(cause);
        }
        return new Judged(unfit || cause.isEmpty() ? named : silent(application, named), cause, notes);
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
                ? problem.about(Subject.application(said.name()))
                        .called(problem.condition() + ' ' + member.host(), problem.summary())
                : problem;
    }

    /** Whether a problem of this load balancer's own machine has come with its report too. */
    boolean isPlaced(MemberStatus self, Problem problem) {
        return !placed.isEmpty()
                && placed.contains(Map.entry(
                        self.handle(),
                        new MemberProblems.Entry(
                                problem.subject().kind(),
                                problem.subject().name(),
                                "",
                                problem.severity() == Problem.Severity.ERROR,
                                problem.message())));
    }
}
