package io.scrimplb.app.model.application;

import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.LocalReply;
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
 * The specification of the {@code auth} filter, which controls who may use an application. The registry adds the {@link
 * Scope}, and the load balancer then replaces the specification with a filter that checks passwords or consults a login
 * service. A specification that reaches the proxy without being replaced rejects all requests.
 *
 * @param users the bcrypt hashes by user name; empty if a login service is used
 * @param login the name of a {@link LoginConfig}, or an empty string
 * @param emails the allowed addresses or {@code @domain} entries for OpenID Connect, in lower case
 * @param groups the allowed groups for OpenID Connect
 */
public record AuthSpec(Map<String, String> users, String login, List<String> emails, List<String> groups, Scope scope)
        implements RequestFilter {

    /** The header that tells the application which user has authenticated with a password. */
    public static final String USER_HEADER = "Remote-User";

    /** The {@code emails} entry that allows every user known to the provider. */
    public static final String EVERYBODY = "*";

    /**
     * Information that the registry adds to an {@code auth} filter once it knows which application the filter belongs
     * to.
     *
     * @param tenant the tenant whose CPU allowance pays for the slow password checks; empty for the operator
     * @param byOperator whether the operator configured the filter
     * @param login the authentication service that the filter names; empty if it names none that is usable
     */
    public record Scope(String tenant, boolean byOperator, Optional<LoginConfig> login) {
        public static final Scope UNKNOWN = new Scope("", false, Optional.empty());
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

    /** Returns whether the filter requires a password, a login or a client certificate. Its conditions are ignored. */
    public static boolean isAuth(FilterSpec filter) {
        return filter.unconditional() instanceof AuthSpec || filter.unconditional() instanceof ClientCertificateSpec;
    }

    /** Returns whether the list contains an authentication filter that may apply to any of the given hosts. */
    public static boolean protects(List<FilterSpec> filters, Collection<String> hosts) {
        return filters.stream()
                .anyMatch(filter -> isAuth(filter) && !hostsOf(filter, hosts).isEmpty());
    }

    /**
     * Narrows an application's {@code hosts} to those on which the filter's conditions allow it to run. For example, if
     * the application serves {@code *.example.com} and the filter is limited to {@code a.example.com}, the result is
     * {@code a.example.com}.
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
     * Returns the filter with all its conditions removed except those on domains. A filter for {@code
     * example.com/admin}, for example, becomes a filter for all of {@code example.com}.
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
                .filter(one -> !one.needsHttp() && one.clients().isEmpty())
                .flatMap(one -> one.domains().stream())
                .toList();
    }

    private static Condition on(List<String> domains) {
        return new Condition(domains, List.of(), List.of(), List.of(), List.of(), List.of(), Map.of());
    }

    private static boolean covers(List<String> domains, String host) {
        return domains.stream().anyMatch(domain -> Claims.covers(domain, host));
    }

    /** Returns whether an {@code emails} entry matches the given address, which must be in lower case. */
    public static boolean coversEmail(String entry, String email) {
        return entry.equals(EVERYBODY) || (entry.startsWith("@") ? email.endsWith(entry) : email.equals(entry));
    }

    public AuthSpec in(Scope known) {
        return new AuthSpec(users, login, emails, groups, known);
    }

    @Override
    public LocalReply apply(FilteredRequest request) {
        return LocalReply.BAD_FILTER;
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }

    /**
     * Returns true, so that this filter also applies to non-HTTP connections. It rejects all of them, because they
     * carry no password or session that it could check.
     */
    @Override
    public boolean judgesConnections() {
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
