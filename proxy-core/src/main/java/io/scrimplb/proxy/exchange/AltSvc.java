package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HostSyntax;
import io.scrimplb.proxy.http.RequestHead;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@code Alt-Svc} header that advertises HTTP/3 (RFC 7838; RFC 9114, 3.1.1). The header names the port that
 * the client requested, because a container or router may have remapped the listener's port. Any {@code Alt-Svc} header
 * from the application is replaced, because it refers to the application's own ports. Not thread-safe.
 */
final class AltSvc {
    private static final int HTTPS_PORT = HostSyntax.defaultPort(true);
    private static final int MAX_PORT = 65_535;

    private int port;
    private @Nullable HeaderEdit field;

    HeaderEdit of(RequestHead request) {
        int asked = 0;
        for (int at = request.hostEnd; at < request.authorityEnd; at++) {
            asked = Ascii.isDigit(request.bytes[at]) ? Math.min(MAX_PORT + 1, asked * 10 + request.bytes[at] - '0') : 0;
        }
        asked = asked == 0 || asked > MAX_PORT ? HTTPS_PORT : asked;
        if (field == null || asked != port) {
            port = asked;
            field = HeaderEdit.set("Alt-Svc", "h3=\":" + asked + "\"");
        }
        return field;
    }
}
