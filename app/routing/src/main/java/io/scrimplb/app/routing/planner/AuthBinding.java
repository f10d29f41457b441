package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.LoginMismatch;
import io.scrimplb.app.model.application.PasswordConflicts;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Resolves the login service of each {@code auth} filter, and decides which credentials to remove from each
 * application's requests. A backend that is limited to domains or ports gets no session or password of a login service,
 * because these also open other domains and the console.
 */
final class AuthBinding {
    private final List<LoginConfig> logins;
    private final MergedApplication application;
    private final Set<String> hosts;
    private final Findings findings;

    /** @param hosts the hosts on which the application has routes */
    AuthBinding(List<LoginConfig> logins, MergedApplication application, Set<String> hosts, Findings findings) {
        this.logins = logins;
        this.application = application;
        this.hosts = hosts;
        this.findings = findings;
    }

    UpstreamSpec bind(UpstreamSpec upstream) {
        return guarded(withServices(withoutPasswordConflicts(upstream)));
    }

    private UpstreamSpec withoutPasswordConflicts(UpstreamSpec upstream) {
        List<FilterSpec> conflicting = PasswordConflicts.among(upstream.filters(), hosts);
        if (conflicting.isEmpty() || upstream.connection().protocol() == EndpointProtocol.RAW) {
            return upstream;
        }
        findings.add(application, RegistryProblem.TWO_PASSWORDS.about(upstream.name()));
        return upstream.withOnly(upstream.filters().stream()
                .map(filter -> conflicting.contains(filter) ? filter.map(check -> AuthSpec.NOBODY) : filter)
                .toList());
    }

    private UpstreamSpec withServices(UpstreamSpec upstream) {
        if (!AuthSpec.isAmong(upstream.filters())) {
            return upstream;
        }
        List<FilterSpec> filters = new ArrayList<>();
        for (FilterSpec filter : upstream.filters()) {
            if (!(filter.unconditional() instanceof AuthSpec auth)) {
                filters.add(filter);
            } else if (!locksOutItsLogin(upstream.name(), filter, auth)) {
                Optional<LoginConfig> service =
                        auth.login().isEmpty() ? Optional.empty() : usableLogin(upstream.name(), filter, auth);
                FilterSpec bound = filter.map(same -> auth.withService(service));
                // If the filter names an unknown login service, apply it to the whole domain. We do not know which user
                // name header to strip, so clients could forge that header on any public path.
                filters.add(!auth.login().isEmpty() && service.isEmpty() ? AuthSpec.forWholeDomains(bound) : bound);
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

    private Optional<LoginConfig> usableLogin(String name, FilterSpec filter, AuthSpec auth) {
        List<String> affected = AuthSpec.hostsOf(filter, hosts);
        Optional<LoginMismatch> mismatch = LoginMismatch.of(auth, login(auth));
        if (mismatch.isPresent()) {
            report(name, affected, mismatch.get());
            return Optional.empty();
        }
        LoginConfig login = login(auth).orElseThrow();
        report(name, affected.stream().filter(host -> !login.covers(host)).toList(), LoginMismatch.outside(login));
        return Optional.of(login);
    }

    /** Reports that an application's login service does not work for the given hosts, if there are any. */
    private void report(String name, List<String> affected, LoginMismatch mismatch) {
        if (!affected.isEmpty()) {
            findings.add(
                    application,
                    RegistryProblem.AUTH_LOGIN_UNUSABLE.about(
                            name,
                            arg("error", mismatch.fault()),
                            arg(
                                    "domains",
                                    Findings.listed(affected.stream().sorted().toList())),
                            arg("remedy", mismatch.remedy())));
        }
    }

    private Optional<LoginConfig> login(AuthSpec auth) {
        return logins.stream()
                .filter(login -> login.name().equals(auth.login()))
                .findFirst();
    }

    private UpstreamSpec guarded(UpstreamSpec upstream) {
        if (upstream.connection().protocol() == EndpointProtocol.RAW) {
            if (AuthSpec.protects(upstream.filters(), hosts)) {
                findings.add(application, RegistryProblem.AUTH_NEEDS_HTTP.about(upstream.name()));
            }
            return upstream;
        }
        String name = upstream.name();
        boolean limited = application.isLimited();
        List<AuthSpec> rules = rules(upstream.filters()).toList();
        List<LoginConfig> used = rules.stream()
                .flatMap(auth -> auth.service().stream())
                .distinct()
                .toList();
        Set<String> headers = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        Set<String> cookies = new TreeSet<>();
        for (LoginConfig login : logins) {
            if (overlap(login.domains(), hosts) || used.contains(login)) {
                headers.addAll(login.credentialHeaders());
            }
            if (login.kind() instanceof LoginConfig.Oidc) {
                cookies.addAll(LoginConfig.OWN_COOKIES);
            } else if (limited && !login.isServedBy(name)) {
                cookies.addAll(login.cookies());
            }
        }
        boolean hidesPassword = limited && used.stream().anyMatch(login -> login.kind() instanceof LoginConfig.Forward);
        if (rules.isEmpty() && headers.isEmpty() && cookies.isEmpty()) {
            return upstream;
        }
        List<FilterSpec> filters = new ArrayList<>(upstream.filters());
        filters.add(0, new AuthGuardSpec(List.copyOf(headers), List.copyOf(cookies), hidesPassword, used));
        if (limited && filters.stream().anyMatch(filter -> probes(filter, cookies, hidesPassword))) {
            findings.add(application, RegistryProblem.AUTH_CONDITION_READS_SECRET.about(name));
            filters = List.of(AuthSpec.NOBODY);
        }
        return upstream.withOnly(filters);
    }

    /**
     * Returns whether a filter's condition tests a cookie or password that the backend must not see. Conditions run
     * before these secrets are stripped, so a backend could use prefix matches to guess one character at a time.
     */
    private static boolean probes(FilterSpec filter, Set<String> cookies, boolean hidesPassword) {
        return filter instanceof ConditionalSpec conditional
                && Stream.concat(Stream.of(conditional.when()), conditional.unless().stream())
                        .flatMap(condition -> condition.headers().entrySet().stream())
                        .anyMatch(header -> header.getValue().stream()
                                .map(value -> value.toLowerCase(Locale.ROOT))
                                .anyMatch(value -> header.getKey().equalsIgnoreCase("Cookie")
                                        ? cookies.stream()
                                                .anyMatch(cookie -> value.contains(cookie.toLowerCase(Locale.ROOT)))
                                        : header.getKey().equalsIgnoreCase("Authorization")
                                                && hidesPassword
                                                && value.matches("basic +[^ *].*")));
    }

    private static Stream<AuthSpec> rules(List<FilterSpec> filters) {
        return filters.stream()
                .map(FilterSpec::unconditional)
                .filter(AuthSpec.class::isInstance)
                .map(AuthSpec.class::cast);
    }

    private static boolean overlap(Collection<String> some, Collection<String> others) {
        return some.stream().anyMatch(domain -> others.stream().anyMatch(other -> overlap(domain, other)));
    }

    private static boolean overlap(String domain, String other) {
        return Claims.covers(domain, other) || Claims.covers(other, domain);
    }
}
