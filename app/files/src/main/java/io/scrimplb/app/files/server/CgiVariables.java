package io.scrimplb.app.files.server;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.scrimplb.proxy.spec.LocalContent;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** What a script learns about its request (RFC 3875, 4.1). The client's address and scheme come from the headers of the load balancer. */
final class CgiVariables {

    /** In a variable, {@code X_Real_IP} and {@code X.Real.IP} would look like the {@code X-Real-IP} of the load balancer. */
    private static final Pattern SAFE_NAME = Pattern.compile("[a-z0-9-]+");

    /** Libraries take HTTP_PROXY for their own proxy (CVE-2016-5385). The others describe a body as it is no longer. */
    private static final Set<String> DROPPED =
            Set.of("proxy", "connection", "transfer-encoding", "content-length", "expect", "te", "trailer");

    private CgiVariables() {}

    /**
     * Returns all CGI variables except CONTENT_LENGTH, which is not known until the body has arrived.
     *
     * @param query the query with its leading question mark, or an empty string
     */
    static Map<String, String> of(
            HttpRequest request, String query, Resolver.Script script, String root, InetAddress peer) {
        HttpHeaders headers = request.headers();
        boolean https = first(headers, "X-Forwarded-Proto").orElse("").equalsIgnoreCase("https");
        Map<String, String> variables = new LinkedHashMap<>();
        variables.put("GATEWAY_INTERFACE", "CGI/1.1");
        // WordPress offers links without index.php only to servers that it knows. As with nginx, .htaccess has no
        // effect.
        variables.put("SERVER_SOFTWARE", "Scrimp (like nginx)");
        variables.put("SERVER_PROTOCOL", "HTTP/1.1");
        variables.put("SERVER_NAME", headers.get(HttpHeaderNames.HOST, "").replaceFirst(":[0-9]*$", ""));
        variables.put("SERVER_PORT", first(headers, "X-Forwarded-Port").orElse(https ? "443" : "80"));
        variables.put("REMOTE_ADDR", client(headers).orElseGet(peer::getHostAddress));
        variables.put("REQUEST_SCHEME", https ? "https" : "http");
        if (https) {
            variables.put("HTTPS", "on");
        }
        variables.put("REQUEST_METHOD", request.method().name());
        variables.put("REQUEST_URI", request.uri());
        variables.put("QUERY_STRING", query.isEmpty() ? "" : query.substring(1));
        variables.put("DOCUMENT_ROOT", root);
        variables.put("DOCUMENT_URI", script.file().path() + script.pathInfo());
        variables.put("SCRIPT_NAME", script.file().path());
        variables.put("SCRIPT_FILENAME", root + script.file().path());
        if (!script.pathInfo().isEmpty()) {
            variables.put("PATH_INFO", script.pathInfo());
        }
        // php-cgi runs nothing without it.
        variables.put("REDIRECT_STATUS", "200");
        variables.put("CONTENT_TYPE", headers.get(HttpHeaderNames.CONTENT_TYPE, ""));
        for (Map.Entry<String, String> line : headers) {
            String name = line.getKey().toLowerCase(Locale.ROOT);
            if (SAFE_NAME.matcher(name).matches()
                    && !DROPPED.contains(name)
                    && !name.equalsIgnoreCase(LocalContent.FILE_HEADER)) {
                String separator = name.equals("cookie") ? "; " : ", ";
                variables.merge(
                        "HTTP_" + name.toUpperCase(Locale.ROOT).replace('-', '_'),
                        line.getValue(),
                        (earlier, later) -> earlier + separator + later);
            }
        }
        return variables;
    }

    /** A filter may have removed X-Real-IP. Of X-Forwarded-For, only the last entry is certainly not the client's invention. */
    private static Optional<String> client(HttpHeaders headers) {
        return first(headers, "X-Real-IP")
                .or(() -> Optional.ofNullable(headers.get("X-Forwarded-For"))
                        .map(list -> list.substring(list.lastIndexOf(',') + 1).strip()));
    }

    private static Optional<String> first(HttpHeaders headers, String name) {
        return Optional.ofNullable(headers.get(name)).map(list -> list.split(",", 2)[0].strip());
    }
}
