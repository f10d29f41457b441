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

/**
 * Builds the CGI variables for a request (RFC 3875, 4.1). The client's address and scheme come from headers set by the
 * load balancer.
 */
final class CgiVariables {

    /**
     * Matches the header names that are passed to scripts; other headers are dropped.
     *
     * <p>PHP sees {@code X_Real_IP}, {@code X.Real.IP} and {@code X-Real-IP} as the same variable. Allowing underscores
     * or dots would therefore let a client forge a header that the load balancer sets.
     */
    private static final Pattern SAFE_NAME = Pattern.compile("[a-z0-9-]+");

    /**
     * Request headers that are not passed to scripts.
     *
     * <p>{@code Proxy} is dropped for security. It would become the variable HTTP_PROXY, which would let a client
     * redirect the script's outgoing requests (CVE-2016-5385). The other headers describe the HTTP connection and its
     * framing, and mean nothing in FastCGI.
     */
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
        // Include "nginx" in the server name, because WordPress enables permalinks without index.php only on servers
        // that it recognizes. Naming Apache would be wrong, since .htaccess files are ignored here.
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
        // php-cgi refuses to run scripts without this variable.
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

    /**
     * Returns the client's address. If a filter has removed X-Real-IP, falls back to the last X-Forwarded-For entry,
     * which is the only entry that the client cannot forge.
     */
    private static Optional<String> client(HttpHeaders headers) {
        return first(headers, "X-Real-IP")
                .or(() -> Optional.ofNullable(headers.get("X-Forwarded-For"))
                        .map(list -> list.substring(list.lastIndexOf(',') + 1).strip()));
    }

    private static Optional<String> first(HttpHeaders headers, String name) {
        return Optional.ofNullable(headers.get(name)).map(list -> list.split(",", 2)[0].strip());
    }
}
