package io.scrimplb.app.model.application;

import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.AccessSpec;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The settings of the {@code auth} filter, which controls who may use an application.
 *
 * <p>In a list of filters, this record is only a placeholder. The planner fills in its {@code service}, and the load
 * balancer then replaces it with the filter that performs the authentication. As a safeguard, a placeholder that was
 * not replaced rejects all requests.
 *
 * @param users the password hashes by user name; empty if a login service is used
 * @param login the name of a {@link LoginConfig}, or an empty string
 * @param emails for OpenID Connect, the allowed email addresses or {@code @domain} patterns, in lower case
 * @param groups for OpenID Connect, the allowed groups
 * @param service the login that {@code login} names, if it is configured and usable
 */
public record AuthSpec(
        Map<String, String> users,
        String login,
        List<String> emails,
        List<String> groups,
        Basic basic,
        Optional<LoginConfig> service)
        implements RequestFilter, AccessSpec {

    /** The header that tells the application which user has authenticated with a password. */
    public static final String USER_HEADER = "Remote-User";

    /** The {@code emails} entry that allows every user known to the provider. */
    public static final String EVERYBODY = "*";

    /** The {@code emails} entry that stands for an empty list. It matches no address, whereas no entry matches all. */
    public static final String NO_ADDRESS = "@";

    /** A placeholder that is never replaced, and so rejects all requests. */
    public static final AuthSpec NOBODY = new AuthSpec(Map.of(), "", List.of(NO_ADDRESS), List.of(), Optional.empty());

    /**
     * The options of HTTP Basic authentication.
     *
     * @param forwardsPassword whether the application receives the {@code Authorization} header
     */
    public record Basic(String realm, boolean forwardsPassword) {
        public static final Basic DEFAULT = new Basic("restricted", false);
    }

    /** Creates a filter with the default options for Basic authentication. */
    public AuthSpec(
            Map<String, String> users,
            String login,
            List<String> emails,
            List<String> groups,
            Optional<LoginConfig> service) {
        this(users, login, emails, groups, Basic.DEFAULT, service);
    }

    public AuthSpec {
        users = Map.copyOf(users);
        emails = List.copyOf(emails);
        groups = List.copyOf(groups);
    }

    /** Returns whether the list contains an authentication filter, with or without conditions. */
    public static boolean isAmong(List<FilterSpec> filters) {
        return filters.stream().anyMatch(AuthSpec::isAuth);
    }

    /**
     * Returns whether the filter requires a password, a login or a client certificate, even if the filter applies only
     * to some requests.
     */
    public static boolean isAuth(FilterSpec filter) {
        return filter.unconditional() instanceof AuthSpec || filter.unconditional() instanceof ClientCertificateSpec;
    }

    /** Returns whether the list contains an authentication filter that may apply to any of the given hosts. */
    public static boolean protects(List<FilterSpec> filters, Collection<String> hosts) {
        return filters.stream()
                .anyMatch(filter -> isAuth(filter) && !hostsOf(filter, hosts).isEmpty());
    }

    /**
     * Narrows an application's hosts to those that the filter covers. For example, a filter for {@code a.example.com}
     * narrows {@code *.example.com} to {@code a.example.com}.
     */
    public static List<String> hostsOf(FilterSpec filter, Collection<String> hosts) {
        if (!(filter instanceof ConditionalSpec conditional)) {
            return List.copyOf(hosts);
        }
        List<String> wanted = conditional.when().domains();
        List<String> exempt = exemptDomains(conditional);
        return hosts.stream()
                .flatMap(host -> wanted.isEmpty() || covers(wanted, host)
                        ? Stream.of(host)
                        : wanted.stream().filter(domain -> Claims.covers(host, domain)))
                .filter(host -> !covers(exempt, host))
                .distinct()
                .toList();
    }

    /**
     * Widens a filter to whole domains by dropping all other conditions. For example, a filter for {@code
     * example.com/admin} becomes a filter for {@code example.com}.
     */
    public static FilterSpec forWholeDomains(FilterSpec filter) {
        if (!(filter instanceof ConditionalSpec conditional)) {
            return filter;
        }
        List<String> exempt = exemptDomains(conditional);
        return new ConditionalSpec(
                on(conditional.when().domains()),
                exempt.isEmpty() ? List.of() : List.of(on(exempt)),
                conditional.filter());
    }

    private static List<String> exemptDomains(ConditionalSpec filter) {
        return filter.unless().stream()
                .filter(condition ->
                        !condition.needsHttp() && condition.clients().isEmpty())
                .flatMap(condition -> condition.domains().stream())
                .toList();
    }

    private static Condition on(List<String> domains) {
        return new Condition(domains, List.of(), List.of(), List.of(), List.of(), List.of(), Map.of());
    }

    private static boolean covers(List<String> domains, String host) {
        return domains.stream().anyMatch(domain -> Claims.covers(domain, host));
    }

    /**
     * Returns whether an {@code emails} entry matches the given address, which must be in lower case.
     *
     * @param isPrivate whether the account is outside the control of the domain's owner
     */
    public static boolean coversEmail(String entry, String email, boolean isPrivate) {
        if (entry.equals(EVERYBODY) || entry.equals(NO_ADDRESS)) {
            return entry.equals(EVERYBODY);
        }
        return entry.startsWith("@") ? !isPrivate && email.endsWith(entry) : email.equals(entry);
    }

    public AuthSpec withService(Optional<LoginConfig> known) {
        return new AuthSpec(users, login, emails, groups, basic, known);
    }

    @Override
    public LocalReply apply(FilteredRequest request) {
        return LocalReply.BAD_FILTER;
    }

    @Override
    public String summary() {
        return login.isEmpty() ? "a password" : "the login " + login;
    }

    @Override
    public boolean refusesByDefault() {
        return true;
    }

    @Override
    public String name() {
        return "auth";
    }

    /** Returns a description that omits the password hashes. */
    @Override
    public String toString() {
        return login.isEmpty() ? "auth with " + users.size() + " users" : "auth with the login " + login;
    }
}
