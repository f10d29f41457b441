package io.scrimplb.app.access.auth.oidc;

import static io.scrimplb.proxy.http.LocalReply.escapedForHtml;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The pages and redirects that a login sends to the browser. */
public final class LoginPages {

    public static final LocalReply NO_SESSION = new LocalReply(
            401, ErrorCause.UNAUTHORIZED, "you are not logged in - please open or reload the page in a browser", 0);

    private static final List<HttpHeader> HEADERS = List.of(
            new HttpHeader("Cache-Control", "no-store"),
            // The callback URL contains an authorization code, which must not leak through the referrer.
            new HttpHeader("Referrer-Policy", "origin"),
            new HttpHeader(
                    "Content-Security-Policy",
                    "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"));

    private LoginPages() {}

    public static LocalReply redirect(int status, String url) {
        return page(status, null, "One moment", link(url, "Go on")).withHeader("Location", url);
    }

    /** @param logout the logout path */
    public static LocalReply forbidden(User user, AuthSpec rule, String logout) {
        return page(
                403,
                ErrorCause.NOT_ALLOWED,
                "No access",
                who(user) + "<p>This account is not allowed to access this page."
                        + (user.lacksAddressFor(rule)
                                ? " The identity provider did not report a verified email address for this account."
                                        + " Verify the address there, or ask the site's operator about the login's"
                                        + " setting trust-emails."
                                : "")
                        + (user.isPrivate()
                                ? " It is a private Google account, so it is admitted only by its full address, not by its domain."
                                : "")
                        + "</p>" + button(logout));
    }

    /** @param logout the logout path */
    public static LocalReply loggedIn(User user, String logout) {
        return page(200, null, "Log out", who(user) + button(logout));
    }

    public static LocalReply loggedOut() {
        return page(200, null, "Logged out", "<p>You are logged out of this site.</p>" + link("/", "Log in"));
    }

    /**
     * Returns the page for a failed login. The user must click a link to retry, because retrying automatically could
     * cause a redirect loop.
     */
    public static LocalReply failed(String reason, String page) {
        return page(
                400,
                ErrorCause.UNAUTHORIZED,
                "Login failed",
                "<p>" + escapedForHtml(reason) + "</p>" + link(page, "Try again"));
    }

    private static String who(User user) {
        return "<p>You are logged in as <b>" + escapedForHtml(user.id()) + "</b>.</p>";
    }

    private static String button(String logout) {
        return "<form method=\"post\" action=\"" + escapedForHtml(logout) + "\"><button>Log out</button></form>";
    }

    private static String link(String url, String text) {
        return "<p><a href=\"" + escapedForHtml(url) + "\">" + text + "</a></p>";
    }

    private static LocalReply page(int status, @Nullable ErrorCause cause, String title, String content) {
        String html = "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\">"
                + "<meta name=\"viewport\" content=\"width=device-width\"><title>" + title + "</title>"
                + "<style>:root{color-scheme:light dark}body{font-family:system-ui;max-width:30em;margin:4em auto;padding:0 1em}</style>"
                + "</head><body><h1>" + title + "</h1>" + content + "</body></html>\n";
        return new LocalReply(status, cause, title, HEADERS, null)
                .withBody("text/html; charset=utf-8", html.getBytes(StandardCharsets.UTF_8));
    }
}
