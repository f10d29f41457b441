package io.scrimplb.app.access.auth;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.access.auth.oidc.BrowserRequest;
import io.scrimplb.app.access.auth.oidc.Discovery;
import io.scrimplb.app.access.auth.oidc.LoginAttempt;
import io.scrimplb.app.access.auth.oidc.LoginPages;
import io.scrimplb.app.access.auth.oidc.Logouts;
import io.scrimplb.app.access.auth.oidc.Provider;
import io.scrimplb.app.access.auth.oidc.Session;
import io.scrimplb.app.access.auth.oidc.SessionKeys;
import io.scrimplb.app.access.auth.oidc.Sessions;
import io.scrimplb.app.access.auth.oidc.User;
import io.scrimplb.app.access.catalogue.AccessProblem;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An OpenID Connect login. It admits requests that have a session, redirects other browsers to the provider, and
 * handles the callback and logout paths.
 */
final class OidcLogin implements Login {

    /**
     * Name prefix of the cookie that ties a login attempt to the browser that started it. A random suffix follows, so
     * that two tabs that create the cookie at the same time do not overwrite each other's value.
     */
    private static final String BROWSER_COOKIE = LoginConfig.OWN_COOKIE + "-";

    /**
     * Matches the rest of a cookie after the {@code BROWSER_COOKIE} prefix: a random name suffix, "=" and a random
     * value.
     */
    private static final Pattern BROWSER_ID = Pattern.compile("[\\w-]{8}=[\\w-]{35}");

    private static final int BROWSER_NAME_CHARS = 8;
    private static final int MAX_BROWSER_COOKIES = 32;
    private static final Pattern CODE = Pattern.compile("[ -~]+");
    private static final Pattern ERROR = Pattern.compile("[a-z_]{1,40}");
    private static final LocalReply NO_SUCH_PAGE = new LocalReply(404, ErrorCause.BAD_REQUEST, "no such login page", 0);
    private static final Logger log = LoggerFactory.getLogger(OidcLogin.class);

    private final LoginConfig.Oidc config;
    private final Sessions sessions;
    private final Logouts logouts;
    private final Provider provider;
    private final String prefix;
    private final String callback;
    private final String logout;
    private final AtomicBoolean warnedOfLongUrl = new AtomicBoolean();

    /** Whether somebody has shown a usable address, at a login or in a session that may be older than this process. Other users without one are then no sign of a fault. */
    private volatile boolean providerGivesAddresses;

    /** When a user was last refused for want of an address, in seconds since the epoch. */
    private volatile long refusedWithoutAddress;

    OidcLogin(LoginConfig login, LoginConfig.Oidc config, AuthContext context, Logouts logouts) {
        Clock clock = Clock.systemUTC();
        this.config = config;
        this.sessions = new Sessions(login, config, context.secrets(), logouts::contains, clock);
        this.logouts = logouts;
        this.provider = new Provider(
                login.name(),
                config,
                context.workers().apply("login-" + login.name()),
                clock,
                context.serviceTimeout());
        this.prefix = "/.scrimp/login/" + login.name();
        this.callback = prefix + "/callback";
        this.logout = prefix + "/logout";
        log.info(
                "login {}: register this redirect URI at {} for each domain that uses the login: {}",
                login.name(),
                config.issuer(),
                login.domains().stream()
                        .map(domain -> "https://" + domain.replace("*", "NAME") + callback)
                        .collect(Collectors.joining(" ")));
    }

    @Override
    public @Nullable LocalReply check(AuthSpec rule, FilteredRequest request) {
        BrowserRequest browser = new BrowserRequest(request);
        Sessions.Known known = sessions.of(browser);
        if (known != null) {
            noteAddressOf(known.session().user());
        }
        if (known != null && known.session().user().fits(rule)) {
            for (int i = 0; i < known.headers().size(); i++) {
                request.editRequest(known.headers().get(i));
            }
            request.setUser("OIDC", RequestPath.bytesOf(known.session().user().id()));
            return null;
        }
        if (known != null && !known.session().mayLackGroupOf(rule)) {
            User user = known.session().user();
            if (user.lacksAddressFor(rule)) {
                refusedWithoutAddress = sessions.now();
            }
            return LoginPages.forbidden(user, rule, logout);
        }
        SessionKeys keys = sessions.keys();
        if (keys == null) {
            return UNAVAILABLE;
        }
        return browser.navigates()
                ? await(
                        request,
                        provider.discovery(),
                        (later, found) -> found == null ? UNAVAILABLE : begin(rule, later, found, keys))
                : LoginPages.NO_SESSION;
    }

    private void noteAddressOf(User user) {
        // Reading first spares every request a write to a field that all event loops share.
        if (!providerGivesAddresses && !user.email().isEmpty()) {
            providerGivesAddresses = true;
        }
    }

    @Override
    public boolean stillAdmits(AuthSpec rule, FilteredRequest request) {
        Sessions.Known known = sessions.of(new BrowserRequest(request), request.age());
        return known != null && known.session().user().fits(rule);
    }

    private LocalReply begin(AuthSpec rule, BrowserRequest browser, Discovery found, SessionKeys keys) {
        String id = browser.cookies(BROWSER_COOKIE, MAX_BROWSER_COOKIES).stream()
                .filter(BROWSER_ID.asMatchPredicate())
                .findFirst()
                .orElseGet(() -> new StringBuilder(LoginAttempt.randomText())
                        .insert(BROWSER_NAME_CHARS, '=')
                        .toString());
        LoginAttempt attempt = LoginAttempt.begin(browser.origin(), browser.target(), rule.groups(), sessions.now());
        // Any stranger can cause this warning, so it is logged only once.
        if (attempt.target().length() < browser.target().length() && !warnedOfLongUrl.getAndSet(true)) {
            log.warn(
                    "a URL of {} is too long to be kept during a login; the user has to open it again afterwards",
                    browser.site());
        }
        String state = id.substring(0, BROWSER_NAME_CHARS) + keys.seal(attempt, browser.site(), id);
        return LoginPages.redirect(302, found.loginUrl(config, attempt, attempt.origin() + callback, state))
                .withHeader(
                        "Set-Cookie",
                        browser.setCookie(
                                BROWSER_COOKIE + id.substring(0, BROWSER_NAME_CHARS),
                                id.substring(BROWSER_NAME_CHARS + 1),
                                LoginAttempt.LIFETIME));
    }

    @Override
    public List<String> ownPaths() {
        return List.of(prefix);
    }

    @Override
    public @Nullable LocalReply answer(FilteredRequest request) {
        BrowserRequest browser = new BrowserRequest(request);
        SessionKeys keys = sessions.keys();
        if (keys == null) {
            return UNAVAILABLE;
        }
        if (browser.path().equals(logout)) {
            return logOut(request, browser);
        }
        return browser.path().equals(callback) && browser.methodIs("GET")
                ? finish(request, browser, keys)
                : NO_SUCH_PAGE;
    }

    private @Nullable LocalReply finish(FilteredRequest request, BrowserRequest browser, SessionKeys keys) {
        Map<String, String> response = browser.parameters();
        LoginAttempt attempt = attempt(response.getOrDefault("state", ""), browser, keys);
        if (attempt == null) {
            return LoginPages.failed(
                    "The login took too long or was started in another browser. If this keeps happening, check that"
                            + " your browser accepts cookies.",
                    "/");
        }
        if (response.containsKey("error")
                || !CODE.matcher(response.getOrDefault("code", "")).matches()) {
            String error = response.getOrDefault("error", "");
            return LoginPages.failed(
                    "The identity provider refused the login"
                            + (ERROR.matcher(error).matches() ? ": " + error : "") + ".",
                    attempt.page());
        }
        return await(
                request,
                provider.redeem(attempt, attempt.origin() + callback, response, request.client()),
                (later, user) -> {
                    if (user == null) {
                        return UNAVAILABLE;
                    }
                    return user.map(found -> logIn(found, attempt, later, keys))
                            .orElseGet(() -> LoginPages.failed(
                                    "The identity provider did not confirm the login. This can happen if you have already"
                                            + " logged in and then returned to this page.",
                                    attempt.page()));
                });
    }

    /**
     * Decrypts the login attempt in the {@code state} parameter. Returns null for an invalid or expired attempt.
     *
     * <p>Decryption needs a secret from a browser cookie, identified by the start of {@code state}. Trying only that
     * cookie keeps attackers from wasting CPU time with many cookies.
     */
    private @Nullable LoginAttempt attempt(String state, BrowserRequest browser, SessionKeys keys) {
        if (state.length() <= BROWSER_NAME_CHARS) {
            return null;
        }
        String name = state.substring(0, BROWSER_NAME_CHARS) + "=";
        return browser.cookies(BROWSER_COOKIE + name, 1).stream()
                .findFirst()
                .map(value -> keys.attempt(state.substring(BROWSER_NAME_CHARS), browser.site(), name + value))
                .filter(attempt -> sessions.now() - attempt.created() < LoginAttempt.LIFETIME.toSeconds())
                .orElse(null);
    }

    private LocalReply logIn(User user, LoginAttempt attempt, BrowserRequest browser, SessionKeys keys) {
        noteAddressOf(user);
        Sessions.Known earlier = sessions.of(browser);
        Session session = Session.of(user, attempt, earlier == null ? null : earlier.session(), sessions.now());
        int passed = session.user().listableGroups().size();
        long all = user.groups().stream().distinct().count();
        if (passed < all) {
            log.warn(
                    "applications get only {} of the {} groups of {} in Remote-Groups, because {}; make the provider send only the groups that they need",
                    passed,
                    all,
                    user.id(),
                    session.partial()
                            ? "the others do not fit in the session cookie"
                            : "the other names contain a comma or surrounding spaces");
        }
        return LoginPages.redirect(302, attempt.page())
                .withHeader(
                        "Set-Cookie",
                        browser.setCookie(
                                sessions.cookieName(), keys.seal(session, browser.site()), config.sessionTime()));
    }

    /**
     * Logs the user out on a same-origin POST. Any other request gets the logout form, so that other sites cannot log a
     * user out.
     */
    private @Nullable LocalReply logOut(FilteredRequest request, BrowserRequest browser) {
        Sessions.Known known = sessions.of(browser);
        if (!browser.methodIs("POST") || browser.isCrossOrigin()) {
            return unchanged(
                    request,
                    known == null
                            ? LoginPages.loggedOut()
                            : LoginPages.loggedIn(known.session().user(), logout));
        }
        CompletableFuture<?> ended = known == null ? CompletableFuture.completedFuture(true) : logouts.add(known);
        return await(
                request,
                ended.thenCombine(provider.discovery(), (saved, found) -> found),
                (later, found) -> Optional.ofNullable(found)
                        .flatMap(there -> there.logoutUrl(config))
                        .map(url -> LoginPages.redirect(303, url))
                        .orElseGet(LoginPages::loggedOut)
                        .withHeader("Set-Cookie", later.setCookie(sessions.cookieName(), "", Duration.ZERO)));
    }

    /** Builds the reply on the event loop once the provider has responded. */
    private interface Continuation<T> {
        /** @param result null if the provider has failed */
        LocalReply reply(BrowserRequest browser, @Nullable T result);
    }

    /** Suspends the request until the provider has answered. */
    private static <T> @Nullable LocalReply await(
            FilteredRequest request, CompletableFuture<T> pending, Continuation<T> then) {
        SuspendedRequest waiting = request.suspend(() -> {});
        var unused = pending.whenComplete((result, failure) ->
                waiting.resume(resumed -> unchanged(resumed, then.reply(new BrowserRequest(resumed), result))));
        return null;
    }

    /**
     * Protects a reply's headers from the application's response filters, and returns the reply. A filter could
     * otherwise drop the session cookie, enable caching, or redirect an authorization code.
     */
    private static LocalReply unchanged(FilteredRequest request, LocalReply reply) {
        request.addStage(response ->
                reply.headers().forEach(header -> response.edit(HeaderEdit.set(header.name(), header.value()))));
        return reply;
    }

    @Override
    public List<Problem> problems() {
        if (sessions.keys() == null) {
            return List.of(AccessProblem.LOGIN_WITHOUT_KEY.of(arg("length", SessionKeys.MIN_CLIENT_SECRET_CHARS)));
        }
        List<Problem> problems = new ArrayList<>(provider.problems());
        if (!providerGivesAddresses && sessions.now() - refusedWithoutAddress < Problems.RECENT.toSeconds()) {
            AccessProblem code =
                    config.trustsEmails() ? AccessProblem.LOGIN_WITHOUT_EMAIL : AccessProblem.LOGIN_EMAIL_UNVERIFIED;
            problems.add(code.of(arg("issuer", config.issuer())));
        }
        return problems;
    }

    @Override
    public void close() {
        provider.close();
    }
}
