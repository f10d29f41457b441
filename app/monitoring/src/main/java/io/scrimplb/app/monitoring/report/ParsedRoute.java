package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.routing.registry.ListenPort;

/**
 * A route in its parts.
 *
 * @param listener its port, such as {@code 443} or {@code 51820/udp}
 * @param host empty for raw TCP and UDP; {@code *} for any
 * @param path empty if the route is not for HTTP
 */
record ParsedRoute(String listener, String host, String path) {
    private static final String TLS = " tls";

    /** @param text as in {@link io.scrimplb.app.routing.registry.ApplicationStatus#routes} */
    static ParsedRoute of(String text) {
        int blank = text.indexOf(' ');
        String listener = text.substring(text.startsWith(":") ? 1 : 0, Math.max(blank, text.startsWith(":") ? 1 : 0));
        String rest = text.substring(blank + 1);
        if (rest.equals("udp")) {
            return new ParsedRoute(new ListenPort(Integer.parseInt(listener), true).toString(), "", "");
        }
        int slash = rest.indexOf('/');
        if (slash >= 0) {
            return new ParsedRoute(listener, rest.substring(0, slash), rest.substring(slash));
        }
        return new ParsedRoute(listener, rest.endsWith(TLS) ? rest.substring(0, rest.length() - TLS.length()) : "", "");
    }

    ObjectNode writeTo(ObjectNode entry) {
        entry.put("listener", listener);
        if (!host.isEmpty()) {
            entry.put("host", host);
        }
        if (!path.isEmpty()) {
            entry.put("path", path);
        }
        return entry;
    }
}
