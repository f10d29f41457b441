package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.io.Authority;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Describes a client's request to the external service that decides whether to allow it (forward auth). The description
 * is taken from the original request, so filters cannot alter it.
 *
 * <p>Incoming headers such as {@code X-Original-URL} are not forwarded, even if they come from a trusted proxy. They
 * could trick the service into authorizing a different URL or method.
 *
 * @param authority the lower-case host without a trailing dot, plus the port if the client specified it
 * @param target the path and query, without percent-decoding
 * @param passed the client headers that are forwarded to the service
 */
record ForwardRequest(String method, String scheme, String authority, String target, List<HttpHeader> passed) {

    /**
     * Client headers that start with one of these prefixes are not sent to the auth service. A hyphen matches any
     * non-alphanumeric character, so {@code X_Original_URL} is dropped too.
     */
    private static final List<String> WITHHELD = List.of(
            // A client could use these headers to give the auth service a false URL, method or redirect target.
            "x-original-",
            "x-rewrite-",
            "x-envoy-",
            "x-auth-request-",
            "x-http-method",
            "x-method-override",
            "x-url-scheme",
            "x-scheme",
            // These headers are meant for the application. If the auth service received them, they would change the
            // format of its response.
            "content-",
            "if-",
            "range",
            "accept-encoding");

    /**
     * Matches the User-Agent values of common health checkers. A matching header is withheld from the auth service. Any
     * client can send such a value, and oauth2-proxy may then approve the request without a login (CVE-2026-34457).
     */
    private static final Pattern HEALTH_CHECKER =
            Pattern.compile("(?i)GoogleHC/|kube-probe/|ELB-HealthChecker/|scrimp-health-check");

    static ForwardRequest of(FilteredRequest request) {
        RequestHead head = request.head();
        String port = head.text(head.hostEnd, head.authorityEnd);
        String target = head.text(head.pathStart, head.targetEnd);
        List<HttpHeader> passed = new ArrayList<>();
        for (HttpHeader header : head.lines.toList(line -> isEndToEnd(head.lines.kind[line]))) {
            if (header.is("Cookie")) {
                String kept = AuthGuard.without(List.of(header.value()), LoginConfig.OWN_COOKIES);
                if (kept == null || !kept.isEmpty()) {
                    passed.add(kept == null ? header : new HttpHeader(header.name(), kept));
                }
            } else if (!isWithheld(header)) {
                passed.add(header);
            }
        }
        return new ForwardRequest(
                head.text(0, head.methodEnd),
                request.isHttps() ? "https" : "http",
                head.host().toLowerCase(Locale.ROOT) + port.substring(port.startsWith(".") ? 1 : 0),
                target.startsWith("/") ? target : target.startsWith("?") ? "/" + target : "/",
                passed);
    }

    private static boolean isEndToEnd(int kind) {
        return kind == HeaderField.OTHER
                || kind == HeaderField.ACCEPT
                || kind == HeaderField.USER_AGENT
                || kind == HeaderField.AUTHORIZATION;
    }

    private static boolean isWithheld(HttpHeader header) {
        byte[] name = header.name().getBytes(StandardCharsets.ISO_8859_1);
        for (String start : WITHHELD) {
            if (HeaderField.isSpellingOf(name, 0, Math.min(name.length, start.length()), start)) {
                return true;
            }
        }
        return header.is("User-Agent") && HEALTH_CHECKER.matcher(header.value()).lookingAt();
    }

    String url() {
        return scheme + "://" + authority + target;
    }

    /** Returns whether this is a browser navigation, for which a redirect to the sign-in page makes sense. */
    boolean opensPage() {
        return (method.equals("GET") || method.equals("HEAD"))
                && HttpHeader.first(passed, "Accept").orElse("").contains("text/html");
    }

    /**
     * Returns the headers to send to the auth service. They describe the client's request in the same way as Traefik,
     * Caddy and nginx do. The proxy adds the client's address later.
     */
    List<HttpHeader> headers(String serviceHost) {
        String port = Authority.split(authority).port().orElse("");
        List<HttpHeader> all = new ArrayList<>(passed.size() + 8);
        all.add(new HttpHeader("Host", serviceHost));
        all.add(new HttpHeader("X-Forwarded-Method", method));
        all.add(new HttpHeader("X-Forwarded-Proto", scheme));
        all.add(new HttpHeader("X-Forwarded-Host", authority));
        all.add(new HttpHeader("X-Forwarded-Port", !port.isEmpty() ? port : scheme.equals("https") ? "443" : "80"));
        all.add(new HttpHeader("X-Forwarded-Uri", target));
        all.add(new HttpHeader("X-Original-Method", method));
        all.add(new HttpHeader("X-Original-URL", url()));
        all.addAll(passed);
        return all;
    }

    /** Omits the headers, because they contain secrets. */
    @Override
    public String toString() {
        return method + " " + authority;
    }
}
