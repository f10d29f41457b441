package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import org.jspecify.annotations.Nullable;

/** Redirects requests from http to https, except those whose route is served in clear text. */
public final class HttpsRedirectFilter implements RequestFilter {
    private static final int HTTPS_PORT = 443;
    private static final int UNPRIVILEGED_HTTP_PORT = 8080;
    private static final int UNPRIVILEGED_HTTPS_PORT = 8443;

    private static final LocalReply HOST_NEEDED =
            LocalReply.badRequest("the request needs a Host header to be redirected to https");

    private final int port;
    private final boolean unprivileged;

    /**
     * @param plainPort where the requests arrive
     * @param port where https is served
     */
    public HttpsRedirectFilter(int plainPort, int port) {
        this.port = port;
        this.unprivileged = plainPort == UNPRIVILEGED_HTTP_PORT && port == UNPRIVILEGED_HTTPS_PORT;
    }

    @Override
    public String name() {
        return "https-redirect";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest filtered) {
        ParsedRequest request = ParsedRequest.of(filtered);
        return request.isHttps() || request.hasPlainRoute() ? null : redirect(request.head());
    }

    /**
     * Redirects to the same host, path and query, byte for byte. The parser has checked that the host is only a host, so the
     * redirect cannot lead to another one, whatever the path contains.
     */
    LocalReply redirect(RequestHead head) {
        if (head.hostEnd == head.hostStart) {
            return HOST_NEEDED;
        }
        StringBuilder location = new StringBuilder("https://").append(head.text(head.hostStart, head.hostEnd));
        // A client that names no port has connected to port 80. If that leads to 8080, as into a container, 443 leads
        // to 8443.
        boolean mapped =
                unprivileged && head.text(head.hostEnd, head.authorityEnd).indexOf(':') < 0;
        if (port != HTTPS_PORT && !mapped) {
            location.append(':').append(port);
        }
        boolean asterisk = head.bytes[head.pathStart] == '*';
        if (asterisk || head.pathEnd == head.pathStart) {
            location.append('/');
        }
        if (!asterisk) {
            location.append(head.text(head.pathStart, head.targetEnd));
        }
        // After 308 the client repeats its method (RFC 9110, 15.4).
        int status = head.methodIs("GET") || head.methodIs("HEAD") ? 301 : 308;
        return LocalReply.of(status, "text/plain", "redirecting to https\n")
                .withHeader("Location", location.toString());
    }
}
