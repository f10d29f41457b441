package io.scrimplb.app.access.auth;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.proxy.filter.ParsedRequest;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.RequestHead;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * What a service for forward auth learns about a request. It is made from what the client sent, so no filter can change it. The load
 * balancer alone says which resource is meant: no header of the client that could say so passes, not even from a trusted proxy.
 *
 * @param authority the host in lower case and without a dot at its end, with the port if the client has named one
 * @param target path and query as the application gets them, undecoded
 * @param passed the client's headers that the service gets
 */
record ForwardRequest(String method, String scheme, String authority, String target, List<HttpHeader> passed) {

    /** Beginnings of names, with a hyphen for each character that is no letter or digit. */
    private static final List<String> WITHHELD = List.of(
            // Services take the resource, the method or the next page from these.
            "x-original-",
            "x-rewrite-",
            "x-envoy-",
            "x-auth-request-",
            "x-http-method",
            "x-method-override",
            "x-url-scheme",
            "x-scheme",
            // These are about the application's content, and would change the form of the service's answer.
            "content-",
            "if-",
            "range",
            "accept-encoding");

    /** oauth2-proxy can be set to answer 200 to these, whatever they ask for (CVE-2026-34457). */
    private static final Pattern HEALTH_CHECKER =
            Pattern.compile("(?i)GoogleHC/|kube-probe/|ELB-HealthChecker/|scrimp-health-check");

    static ForwardRequest of(ParsedRequest request) {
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
                head.text(head.hostStart, head.hostEnd).toLowerCase(Locale.ROOT)
                        + port.substring(port.startsWith(".") ? 1 : 0),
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

    /** Whether a person has opened a page, so that a redirect helps. */
    boolean opensPage() {
        return (method.equals("GET") || method.equals("HEAD"))
                && HttpHeader.first(passed, "Accept").orElse("").contains("text/html");
    }

    /** The headers of Traefik and Caddy, and those of nginx. The proxy adds the client's address. */
    List<HttpHeader> headers(String serviceHost) {
        int colon = authority.lastIndexOf(':');
        String port = colon > authority.lastIndexOf(']') ? authority.substring(colon + 1) : "";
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

    /** Without the headers, which have secrets. */
    @Override
    public String toString() {
        return method + " " + authority;
    }
}
