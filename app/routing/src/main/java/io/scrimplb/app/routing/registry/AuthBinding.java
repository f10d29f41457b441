package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.config.ApplicationSettings;
import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.LoginMisfit;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HashKey;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Resolves the tenant and login service of each {@code auth} filter. Also decides which cookies and passwords to strip
 * from each application's requests, so that tenants cannot read other people's credentials. Create a new instance for
 * each proxy configuration.
 */
final class AuthBinding {

    private final RegistryPolicy policy;
    private final List<LoginConfig> logins;
    private final AssignedRoutes routes;
    private final Map<String, RegisteredApplication> applications;

    private final ProblemFinder problems;

    /**
     * The user names in a password filter.
     *
     * @param owner the tenant that configured the filter, or empty for the operator
     */
    private record Passwords(String owner, Set<String> users) {}

    /** The password filters that apply to each host. */
    private final Map<String, Set<Passwords>> passwords = new HashMap<>();

    AuthBinding(
            RegistryPolicy policy,
            AssignedRoutes routes,
            Map<String, RegisteredApplication> applications,
            ProblemFinder problems) {
        this.policy = policy;
        this.routes = routes;
        this.logins = policy.forwarding().logins();
        this.applications = applications;

        this.problems = problems;
    }

    void bind(List<UpstreamSpec> upstreams) {
        upstreams.replaceAll(this::scoped);
        upstreams.replaceAll(this::guarded);
    }

    private UpstreamSpec scoped(UpstreamSpec upstream) {
        if (!AuthSpec.isAmong(upstream.filters())) {
            return upstream;
        }
        List<FilterSpec> filters = new ArrayList<>();
        for (FilterSpec filter : upstream.filters()) {
            if (!(filter.unconditional() instanceof AuthSpec auth)) {
                filters.add(filter);
            } else if (!locksOutItsLogin(upstream.name(), filter, auth)) {
                AuthSpec.Scope scope = scope(upstream.name(), filter, auth);
                FilterSpec bound = filter.map(same -> auth.in(scope));
                // If the filter names an unknown login service, apply it to the whole domain. We do not know which user
                // name header to strip, so clients could forge that header on any public path.
                filters.add(
                        !auth.login().isEmpty() && scope.login().isEmpty() ? AuthSpec.forWholeDomains(bound) : bound);
            }
        }
        return upstream.withOnly(filters);
    }

    /**
     * Returns whether an {@code auth} filter blocks access to its own login page. For example, a filter configured for
     * all applications also covers the login service.
     */
    private boolean locksOutItsLogin(String name, FilterSpec filter, AuthSpec auth) {
        return !(filter instanceof ConditionalSpec conditional
                        && conditional.when().readsPath())
                && login(auth).filter(login -> login.isServedBy(name)).isPresent();
    }

    private AuthSpec.Scope scope(String name, FilterSpec filter, AuthSpec auth) {
        String tenant = application(name).tenant();
        boolean byOperator = tenant.isEmpty() || operatorsFilters(policy, name).contains(filter);
        if (auth.login().isEmpty()) {
            var asked = new Passwords(byOperator ? "" : tenant, auth.users().keySet());
            AuthSpec.hostsOf(filter, hosts(name))
                    .forEach(host -> passwords
                            .computeIfAbsent(host, first -> new HashSet<>())
                            .add(asked));
            return new AuthSpec.Scope(tenant, byOperator, Optional.empty());
        }
        return new AuthSpec.Scope(tenant, byOperator, usableLogin(name, filter, auth));
    }

    static List<FilterSpec> operatorsFilters(RegistryPolicy policy, String name) {
        return policy.claims()
                .operatorSettings(name)
                .map(ApplicationSettings::filters)
                .orElse(List.of());
    }

    /**
     * Returns whether the operator controls who can log in to a tenant's application. The operator may have supplied
     * either the login service or the auth filter.
     */
    static boolean usesOperatorsLogin(RegistryPolicy policy, String name, List<FilterSpec> filters, Set<String> hosts) {
        List<FilterSpec> withLogin = filters.stream()
                .filter(filter -> filter.unconditional() instanceof AuthSpec auth
                        && !auth.login().isEmpty())
                .toList();
        return AuthSpec.protects(withLogin, hosts) || AuthSpec.protects(operatorsFilters(policy, name), hosts);
    }

    private Optional<LoginConfig> usableLogin(String name, FilterSpec filter, AuthSpec auth) {
        List<String> affected = AuthSpec.hostsOf(filter, hosts(name));
        Optional<LoginMisfit> misfit = LoginMisfit.of(auth, login(auth));
        if (misfit.isPresent()) {
            report(name, affected, misfit.get());
            return Optional.empty();
        }
        LoginConfig login = login(auth).orElseThrow();
        report(name, affected.stream().filter(host -> !login.covers(host)).toList(), LoginMisfit.outside(login));
        return Optional.of(login);
    }

    /** Reports that an application's login service does not work for the given hosts, if there are any. */
    private void report(String name, List<String> affected, LoginMisfit misfit) {
        if (!affected.isEmpty()) {
            problems.addForSettings(RegistryProblem.AUTH_LOGIN_UNUSABLE.about(
                    name,
                    misfit.fault(),
                    OfferValidator.listed(affected.stream().sorted().toList()),
                    misfit.remedy()));
        }
    }

    private Optional<LoginConfig> login(AuthSpec auth) {
        return logins.stream()
                .filter(login -> login.name().equals(auth.login()))
                .findFirst();
    }

    private UpstreamSpec guarded(UpstreamSpec upstream) {
        if (upstream.connection().protocol() == EndpointProtocol.RAW) {
            List<String> domains = application(upstream.name()).decisiveOffer().stream()
                    .flatMap(offer -> offer.routes().hosts().stream())
                    .toList();
            if (AuthSpec.protects(upstream.filters(), domains)) {
                problems.addForSettings(RegistryProblem.AUTH_NEEDS_HTTP.about(upstream.name()));
            }
            return upstream;
        }
        String name = upstream.name();
        Set<String> tenants = tenants(name);
        List<AuthSpec> rules = rules(upstream.filters()).toList();
        List<LoginConfig> used = rules.stream()
                .flatMap(auth -> auth.scope().login().stream())
                .distinct()
                .toList();
        Set<String> headers = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        Set<String> cookies = new TreeSet<>();
        for (LoginConfig login : logins) {
            if (overlap(login.domains(), hosts(name)) || used.contains(login)) {
                headers.addAll(login.credentialHeaders());
            }
            if (login.kind() instanceof LoginConfig.Oidc) {
                cookies.addAll(LoginConfig.OWN_COOKIES);
            } else if (!tenants.isEmpty() && !login.isServedBy(name)) {
                cookies.addAll(login.cookies());
            }
        }
        // A tenant's application must not see other people's passwords, so we strip the credentials of known users.
        // Forward auth gives us no list of users, so there we strip everyone's password.
        boolean forwardsPasswords =
                !tenants.isEmpty() && used.stream().anyMatch(login -> login.kind() instanceof LoginConfig.Forward);
        Set<String> users = forwardsPasswords ? Set.of(AuthGuardSpec.ANY_USER) : foreignUsers(name, tenants);
        if (rules.isEmpty() && headers.isEmpty() && cookies.isEmpty() && users.isEmpty()) {
            return upstream;
        }
        List<FilterSpec> filters = new ArrayList<>(upstream.filters());
        filters.add(0, new AuthGuardSpec(List.copyOf(headers), List.copyOf(cookies), users, used, !tenants.isEmpty()));
        if (!tenants.isEmpty() && filters.stream().anyMatch(filter -> probes(filter, cookies, users))) {
            problems.addForSettings(RegistryProblem.AUTH_CONDITION_READS_SECRET.about(name));
            filters = List.of(new AuthSpec(Map.of(), "", List.of(), List.of(), AuthSpec.Scope.UNKNOWN));
        }
        if (users.isEmpty()) {
            return upstream.withOnly(filters);
        }
        return upstream.with(blindToPasswords(upstream.policy()))
                .withOnly(filters.stream()
                        .map(filter -> filter.map(AuthBinding::blindToPasswords))
                        .toList());
    }

    /**
     * Prevents a rate limit from using the Authorization header as its key.
     *
     * <p>Such a limit would let a tenant test password guesses. A correct guess would share the real user's counter,
     * and get a 429 whenever that user is over the limit.
     */
    private static FilterSpec blindToPasswords(FilterSpec filter) {
        return filter instanceof RateLimitSpec limit && limit.header().equalsIgnoreCase("Authorization")
                ? new RateLimitSpec(limit.requests(), limit.per(), limit.burst(), "", limit.tenant())
                : filter;
    }

    /**
     * Replaces load balancing by Authorization header with load balancing by client address. Otherwise, a tenant could
     * test guesses of a user's password: a correct guess reaches the same endpoint as the user's requests.
     */
    private static BalancePolicy blindToPasswords(BalancePolicy policy) {
        if (policy instanceof BalancePolicy.Sticky sticky) {
            return new BalancePolicy.Sticky(blindToPasswords(sticky.first()), sticky.cookie());
        }
        return policy instanceof BalancePolicy.Hash hash && hash.key().name().equalsIgnoreCase("Authorization")
                ? new BalancePolicy.Hash(HashKey.CLIENT)
                : policy;
    }

    /**
     * Returns the users whose passwords the given application must not receive. A browser sends a password to every
     * path on a host. Unless the proxy strips it, a tenant serving {@code /blog} would see someone else's password for
     * {@code /admin}.
     */
    private Set<String> foreignUsers(String name, Set<String> tenants) {
        if (tenants.isEmpty() || passwords.isEmpty()) {
            return Set.of();
        }
        return hosts(name).stream()
                .flatMap(host -> host.startsWith("*")
                        ? passwords.keySet().stream().filter(other -> overlap(host, other))
                        : RouteAssignment.covering(host).stream())
                .flatMap(host -> passwords.getOrDefault(host, Set.of()).stream())
                .distinct()
                .filter(each -> !tenants.equals(Set.of(each.owner())))
                .flatMap(each -> each.users().stream())
                .collect(Collectors.toSet());
    }

    /**
     * Returns whether a filter's condition tests a cookie or password that the tenant must not see. Conditions run
     * before these secrets are stripped, so a tenant could use prefix matches to guess one character at a time.
     */
    private static boolean probes(FilterSpec filter, Set<String> cookies, Set<String> users) {
        return filter instanceof ConditionalSpec conditional
                && Stream.concat(Stream.of(conditional.when()), conditional.unless().stream())
                        .flatMap(condition -> condition.headers().entrySet().stream())
                        .anyMatch(header -> header.getValue().stream()
                                .map(value -> value.toLowerCase(Locale.ROOT))
                                .anyMatch(value -> header.getKey().equalsIgnoreCase("Cookie")
                                        ? cookies.stream()
                                                .anyMatch(cookie -> value.contains(cookie.toLowerCase(Locale.ROOT)))
                                        : header.getKey().equalsIgnoreCase("Authorization")
                                                && !users.isEmpty()
                                                && value.matches("basic +[^ *].*")));
    }

    /**
     * Returns the tenants that can see an application's requests. These are the application's owner and any tenant that
     * runs one of its endpoints. The operator is not included.
     */
    private Set<String> tenants(String name) {
        RegisteredApplication application = application(name);
        return Stream.concat(
                        Stream.of(application.tenant()),
                        application.offersInUse().stream()
                                .map(offer -> offer.rights().tenant()))
                .filter(tenant -> !tenant.isEmpty())
                .collect(Collectors.toSet());
    }

    private static Stream<AuthSpec> rules(List<FilterSpec> filters) {
        return filters.stream()
                .map(FilterSpec::unconditional)
                .filter(AuthSpec.class::isInstance)
                .map(AuthSpec.class::cast);
    }

    private static boolean overlap(Collection<String> some, Collection<String> others) {
        return some.stream().anyMatch(one -> others.stream().anyMatch(other -> overlap(one, other)));
    }

    private static boolean overlap(String one, String other) {
        return Claims.covers(one, other) || Claims.covers(other, one);
    }

    private Set<String> hosts(String name) {
        return routes.of(name).hosts();
    }

    private RegisteredApplication application(String name) {
        return Objects.requireNonNull(applications.get(name));
    }
}
