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
 * The filter {@code auth}: who may use an application. The registry adds its {@link Scope}, and the load balancer replaces it by a filter
 * that checks passwords or asks a login. If it reaches the proxy as it is, it refuses all requests.
 *
 * @param users bcrypt hashes by user name; empty if a login decides
 * @param login the name of a {@link LoginConfig}; empty for none
 * @param emails for OpenID Connect: addresses, or {@code @domain}, in lower case
 * @param groups for OpenID Connect
 */
public record AuthSpec(Map<String, String> users, String login, List<String> emails, List<String> groups, Scope scope)
        implements RequestFilter {

    /** Tells the application who has given a password. */
    public static final String USER_HEADER = "Remote-User";

    /** Among {@code emails}: everybody whom the provider knows. */
    public static final String EVERYBODY = "*";

    /**
     * What the registry knows about the filter's place.
     *
     * @param tenant whose share of the processor its passwords use; empty for the operator
     * @param byOperator whether the operator has set the filter
     * @param login empty if the filter names none, or none that it can use
     */
    public record Scope(String tenant, boolean byOperator, Optional<LoginConfig> login) {
        public static final Scope UNKNOWN = new Scope("", false, Optional.empty());
    }

    public AuthSpec {
        users = Map.copyOf(users);
        emails = List.copyOf(emails);
        groups = List.copyOf(groups);
    }

    /** Whether one of these filters is an {@code auth}, with or without conditions. */
    public static boolean isAmong(List<FilterSpec> filters) {
        return filters.stream().anyMatch(AuthSpec::isAuth);
    }

    /** Whether a filter asks for a password, a login or a client certificate, with or without conditions. */
    public static boolean isAuth(FilterSpec filter) {
        return filter.unconditional() instanceof AuthSpec || filter.unconditional() instanceof ClientCertificateSpec;
    }

    /** Whether one of these filters is an {@code auth} that may apply on one of these hosts. */
    public static boolean protects(List<FilterSpec> filters, Collection<String> hosts) {
        return filters.stream()
                .anyMatch(filter -> isAuth(filter) && !hostsOf(filter, hosts).isEmpty());
    }

    /** Those of an application's hosts and wildcards on which the conditions of a filter can fit, narrowed to its domains. */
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

    /** The same filter for all requests to its domains, whatever their paths and clients are. */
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

    /** Whether an entry of {@code emails} stands for an address in lower case. */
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

    /** It refuses them, because it cannot see a password or session in them. */
    @Override
    public boolean judgesConnections() {
        return true;
    }

    @Override
    public String name() {
        return "auth";
    }

    /** Without the hashes. */
    @Override
    public String toString() {
        return login.isEmpty() ? "auth with " + users.size() + " users" : "auth with the login " + login;
    }
}
