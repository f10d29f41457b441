package io.scrimplb.app.routing.problems;

import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.Subject;
import io.scrimplb.app.routing.EndpointProblems;
import io.scrimplb.app.routing.registry.MemberStatus;
import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MemberProblems;
import io.scrimplb.membership.MembershipEvents;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.TunnelMode;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What members have told this load balancer about their own machines. A member can speak only for itself: the load balancer chooses the
 * subject and the summary of each problem. Thread-safe.
 */
public final class ReportedProblems implements MembershipEvents {
    /** Characters that are kept of all members of one tenant. A report beyond that is dropped. */
    static final int MAX_TENANT_CHARS = 40_000;

    /** The same for all tenants together. */
    static final int MAX_CHARS = 400_000;

    /** The tenant of a member that has announced nothing yet. */
    private static final String UNKNOWN = "?";

    /**
     * @param nat the cause for endpoints that cannot be reached; empty if the addresses show no NAT
     * @param usesDefaultPort whether it has an application without {@code listen-port}
     */
    private record Known(String tenant, Optional<String> nat, boolean usesDefaultPort) {}

    // By the id of the member.
    private final Map<String, Known> members = new ConcurrentHashMap<>();
    private final Map<String, MemberProblems> reports = new ConcurrentHashMap<>();

    @Override
    public void viewChanged(ClusterView view) {
        Set<String> present = view.members().stream().map(Member::id).collect(Collectors.toSet());
        members.keySet().retainAll(present);
        reports.keySet().retainAll(present);
    }

    @Override
    public void announced(Member member, Announcement announcement, MemberFacts facts) {
        members.put(
                member.id(),
                new Known(
                        facts.claims().tenant(),
                        nat(member, announcement, facts),
                        announcement.applications().stream().anyMatch(one -> one.listenPort() == null)));
    }

    private static Optional<String> nat(Member member, Announcement announcement, MemberFacts facts) {
        InetAddress own = member.address().getAddress();
        return facts.address()
                .filter(seen -> announcement.tunnel() == TunnelMode.OFF
                        && own != null
                        && PrivateAddresses.isPrivate(own)
                        && !own.isLoopbackAddress()
                        && !seen.equals(own)
                        && !seen.isLoopbackAddress()
                        && seen.getAddress().length == own.getAddress().length)
                .map(seen -> EndpointProblems.UNREACHABLE
                        + ", and its machine seems to be behind a NAT, because it has the address "
                        + own.getHostAddress() + " and connects from " + seen.getHostAddress()
                        + ": set tunnel to auto there, or forward the port and set advertise-address");
    }

    @Override
    public void problemsChanged(Member member, MemberProblems problems) {
        if (problems.equals(MemberProblems.NONE)
                || (member.role() == Role.BACKEND && !hasRoom(member.id(), problems))) {
            reports.remove(member.id());
        } else {
            reports.put(member.id(), problems);
        }
    }

    private boolean hasRoom(String id, MemberProblems next) {
        String tenant = tenant(id);
        int own = next.chars();
        int all = own;
        for (Map.Entry<String, MemberProblems> other : reports.entrySet()) {
            String theirs = tenant(other.getKey());
            if (!theirs.isEmpty() && !other.getKey().equals(id)) {
                all += other.getValue().chars();
                own += theirs.equals(tenant) ? other.getValue().chars() : 0;
            }
        }
        return tenant.isEmpty() || (own <= MAX_TENANT_CHARS && all <= MAX_CHARS);
    }

    private String tenant(String id) {
        Known known = members.get(id);
        return known == null ? UNKNOWN : known.tenant();
    }

    /** Whether another member has an application without {@code listen-port}. */
    public boolean usesDefaultPort() {
        return members.values().stream().anyMatch(Known::usesDefaultPort);
    }

    MemberProblems of(MemberStatus member) {
        return member.claims() == null ? MemberProblems.NONE : reports.getOrDefault(member.id(), MemberProblems.NONE);
    }

    Optional<String> nat(MemberStatus member) {
        return Optional.ofNullable(members.get(member.id())).flatMap(Known::nat);
    }

    /** A tenant chooses the name of its machine, so it goes by its handle, which no other member has. */
    static String name(MemberStatus member) {
        Claims claims = member.claims();
        return claims != null && claims.isOperator() ? member.host() : member.handle();
    }

    /** What a member says about an application. A tenant's text must not pass for the load balancer's own advice. */
    static String quoted(@Nullable MemberStatus member, String text) {
        return isTenant(member) ? "is reported by a tenant, in its own words: \"" + withoutMarkup(text) + '"' : text;
    }

    static boolean isTenant(@Nullable MemberStatus member) {
        Claims claims = member == null ? null : member.claims();
        return claims != null && !claims.isOperator();
    }

    /** Chat programs that show alerts would make links with a false text of these characters, or call everybody. */
    private static String withoutMarkup(String text) {
        return text.replaceAll("[<\\[]", "(")
                .replaceAll("[>\\]]", ")")
                .replaceAll("[\"`]", "'")
                .replace("@", "(at)");
    }

    /** An entry as a problem of the member's machine. */
    static Problem ofMachine(MemberStatus member, MemberProblems.Entry entry) {
        Claims claims = member.claims();
        boolean trusted = claims != null && claims.isOperator();
        String name = name(member);
        Problem there = new Problem(new Subject(entry.kind(), entry.name()), entry.message())
                .as(entry.error() ? Problem.Severity.ERROR : Problem.Severity.WARNING);
        String summary = there.on(name).summary();
        // Other summaries would be about something else, or in the member's own words.
        boolean usual = trusted && summary.contains(name) && !entry.kind().equals(Subject.APPLICATION);
        String message = usual ? entry.message() : there.object() + ": " + entry.message();
        return new Problem(new Subject("backend", name), trusted ? message : withoutMarkup(message))
                .as(trusted ? there.severity() : Problem.Severity.WARNING)
                .called("", usual ? summary : (trusted ? "" : "The tenant's backend ") + name + " reports a problem")
                .apart()
                .reportedBy(member.handle());
    }
}
