package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.http.Cookies;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Removes headers that an application must not see: forged identity headers, and session cookies and passwords meant
 * for a login service. The removal affects only the forwarded request, so the filters that run after this
 * one can still read these headers.
 *
 * <p>This filter also dispatches requests for login paths, such as an OIDC callback.
 *
 * @param forged edits that remove all spellings of the identity headers, and matching trailers
 * @param answering the login methods that serve paths of their own
 */
record AuthGuard(AuthGuardSpec spec, List<HeaderEdit> forged, List<Answering> answering) implements RequestFilter {

    private static final String COOKIE = "cookie";
    private static final HeaderEdit NO_COOKIES = HeaderEdit.remove(COOKIE);
    static final HeaderEdit NO_PASSWORD = HeaderEdit.remove(BasicCredentials.HEADER);

    /** A login method and the URL paths that it serves itself, such as an OIDC callback; see {@link Login#ownPaths}. */
    record Answering(LoginConfig config, Login login, List<String> paths) {}

    static AuthGuard of(AuthGuardSpec spec, Function<LoginConfig, Login> logins) {
        return new AuthGuard(
                spec,
                spec.headers().stream().map(HeaderEdit::remove).toList(),
                spec.logins().stream()
                        .map(config -> new Answering(
                                config,
                                logins.apply(config),
                                logins.apply(config).ownPaths()))
                        .filter(candidate -> !candidate.paths().isEmpty())
                        .toList());
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        if (spec.cookies().contains(LoginConfig.OWN_COOKIE)) {
            request.responseEdits().reserveCookies(LoginConfig.OWN_COOKIES);
        }
        Answering own = answering(request);
        if (own != null) {
            return LoginFilter.covers(own.config(), request) ? own.login().answer(request) : LoginFilter.UNUSABLE;
        }
        remove(request);
        return null;
    }

    @Override
    public @Nullable LocalReply preview(FilteredRequest request) {
        Answering own = answering(request);
        if (own == null) {
            remove(request);
        } else {
            request.explain(
                    () -> "this path is handled by the login " + own.config().name());
            var unused = request.suspend(() -> {});
        }
        return null;
    }

    /** This filter refuses nobody. */
    @Override
    public @Nullable LocalReply review(FilteredRequest request) {
        return null;
    }

    private @Nullable Answering answering(FilteredRequest request) {
        if (answering.isEmpty()) {
            return null;
        }
        String path = request.head().path().decodedText();
        for (Answering candidate : answering) {
            if (isWithin(path, candidate.paths())) {
                return candidate;
            }
        }
        return null;
    }

    static boolean isWithin(String path, List<String> prefixes) {
        for (String prefix : prefixes) {
            if (RequestPath.isWithin(path, prefix, false)) {
                return true;
            }
        }
        return false;
    }

    private void remove(FilteredRequest request) {
        for (int i = 0; i < forged.size(); i++) {
            request.editRequest(forged.get(i));
        }
        RequestHead head = request.head();
        String kept = spec.cookies().isEmpty() ? null : without(head.values(COOKIE), spec.cookies());
        if (kept != null) {
            request.editRequest(kept.isEmpty() ? NO_COOKIES : HeaderEdit.set("Cookie", kept));
        }

        if (spec.hidesPassword()) {
            for (String value : head.values(BasicCredentials.HEADER)) {
                if (BasicCredentials.parse(value) != null) {
                    request.editRequest(NO_PASSWORD);
                }
            }
        }
    }

    /**
     * Removes the cookies whose names start with any of the given prefixes.
     *
     * @return the remaining cookies, or null if nothing was removed
     */
    static @Nullable String without(List<String> lines, List<String> names) {
        StringBuilder kept = new StringBuilder();
        boolean removed = false;
        for (Cookies cookies = new Cookies(lines); cookies.next(); ) {
            if (beginsWithOne(cookies, names)) {
                removed = true;
            } else {
                cookies.appendTo(kept.append(kept.isEmpty() ? "" : "; "));
            }
        }
        return removed ? kept.toString().strip() : null;
    }

    private static boolean beginsWithOne(Cookies cookies, List<String> names) {
        for (String name : names) {
            if (cookies.startsWith(name)) {
                return true;
            }
        }
        return false;
    }

    @Override
    public Protection protection() {
        return Protection.ACCESS;
    }

    /**
     * Another application may log a user in, add identity headers, and then rewrite the request to our path. Those
     * headers are genuine, so this filter must not strip them.
     */
    @Override
    public boolean appliesToRewrittenRequests() {
        return false;
    }

    @Override
    public String name() {
        return "auth-headers";
    }
}
