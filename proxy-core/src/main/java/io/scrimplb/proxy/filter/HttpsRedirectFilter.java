package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import org.jspecify.annotations.Nullable;

/** Redirects HTTP requests to HTTPS, unless their route allows plain HTTP. */
public final class HttpsRedirectFilter implements RequestFilter {
    /** The kind of redirect that a route asks for. */
    public enum Kind {
        NONE,
        /** The request has no route. The listener decides whether it is redirected permanently. */
        UNROUTED,
        TEMPORARY,
        PERMANENT
    }

    private static final int HTTPS_PORT = 443;
    private static final int UNPRIVILEGED_HTTP_PORT = 8080;
    private static final int UNPRIVILEGED_HTTPS_PORT = 8443;

    private static final LocalReply HOST_NEEDED =
            LocalReply.badRequest("the request needs a Host header to be redirected to https");

    private final int port;
    private final boolean unprivileged;
    private final boolean redirectsUnrouted;

    /**
     * @param plainPort the HTTP port on which requests arrive
     * @param port the HTTPS port
     */
    public HttpsRedirectFilter(int plainPort, int port, boolean redirectsUnrouted) {
        this.redirectsUnrouted = redirectsUnrouted;
        this.port = port;
        this.unprivileged = plainPort == UNPRIVILEGED_HTTP_PORT && port == UNPRIVILEGED_HTTPS_PORT;
    }

    @Override
    public String name() {
        return "https-redirect";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        Kind kind = request.isHttps() ? Kind.NONE : request.httpsRedirect();
        return kind == Kind.NONE || (kind == Kind.UNROUTED && !redirectsUnrouted)
                ? null
                : redirect(request.head(), kind);
    }

    /**
     * Returns a redirect to HTTPS with the same host, path and query. A crafted path cannot send the client to another
     * host, because the URL starts with the host that the parser has validated.
     */
    LocalReply redirect(RequestHead head, Kind kind) {
        if (head.hostEnd == head.hostStart) {
            return HOST_NEEDED;
        }
        StringBuilder location = new StringBuilder("https://").append(head.text(head.hostStart, head.hostEnd));
        // If we listen on 8080 but the Host header has no port, something (such as Docker) is forwarding port 80 to us.
        // Assume that port 443 is forwarded too, and leave the port out of the redirect.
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
        // A 307 or 308 makes the client preserve the request method (RFC 9110, 15.4).
        int status;
        if (kind == Kind.TEMPORARY) {
            status = head.methodIs("GET") ? 302 : 307;
        } else {
            status = head.methodIs("GET") || head.methodIs("HEAD") ? 301 : 308;
        }
        return LocalReply.of(status, "text/plain", "redirecting to https\n")
                .withHeader("Location", location.toString());
    }
}
