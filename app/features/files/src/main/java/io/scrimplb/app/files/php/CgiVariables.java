package io.scrimplb.app.files.php;

import io.netty.util.NetUtil;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.IdentityHeaders;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.http.ScriptContext;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builds the CGI variables for a request (RFC 3875, 4.1). The values follow nginx and Caddy wherever those two servers
 * agree.
 */
final class CgiVariables {

    /** Leaves room for the variables of a browser's request, so that the map need not grow. */
    private static final int CAPACITY = 64;

    /**
     * Request headers that are not passed to scripts.
     *
     * <p>{@code Proxy} is dropped for security. It would become the variable HTTP_PROXY, which would let a client
     * redirect the script's outgoing requests (CVE-2016-5385). The other headers describe the HTTP connection and its
     * framing, and mean nothing in FastCGI.
     */
    private static final Set<String> DROPPED =
            Set.of("proxy", "connection", "transfer-encoding", "content-length", "te", "trailer");

    private CgiVariables() {}

    /**
     * Returns the CGI variables for a request.
     *
     * @param bodyBytes the value for CONTENT_LENGTH. It is used only if the request's headers indicate that there is a
     *     body
     */
    static Map<String, String> of(RequestInfo request, ScriptContext context, PhpScript script, long bodyBytes) {
        Map<String, String> variables = new LinkedHashMap<>(CAPACITY);
        variables.put("GATEWAY_INTERFACE", "CGI/1.1");
        // WordPress puts index.php into its permalinks unless the server name mentions a server that it knows, such as
        // nginx or Apache. We mention nginx because, like nginx, we ignore rewrite rules in .htaccess files.
        variables.put("SERVER_SOFTWARE", "Scrimp (like nginx)");
        // php-cgi refuses to run scripts without this variable.
        variables.put("REDIRECT_STATUS", "200");
        variables.put("REQUEST_METHOD", request.method());
        variables.put("CONTENT_TYPE", request.header("Content-Type").orElse(""));
        variables.put("CONTENT_LENGTH", "");
        if (announcesBody(request)) {
            variables.put("CONTENT_LENGTH", Long.toString(bodyBytes));
            variables.put("HTTP_CONTENT_LENGTH", Long.toString(bodyBytes));
        }
        addHeaders(variables, request);
        addConnection(variables, request, context);
        addUser(variables, request, context.user());
        addPaths(variables, request.target(), script, context.mount());
        return variables;
    }

    static boolean announcesBody(RequestInfo request) {
        return request.header("Content-Length").isPresent()
                || request.header("Transfer-Encoding").isPresent();
    }

    private static void addHeaders(Map<String, String> variables, RequestInfo request) {
        for (HttpHeader header : request.headers()) {
            String name = header.name().toLowerCase(Locale.ROOT);
            if (isSafe(name) && !DROPPED.contains(name) && !IdentityHeaders.isInternal(name)) {
                String separator = name.equals("cookie") ? "; " : ", ";
                variables.merge(
                        "HTTP_" + name.toUpperCase(Locale.ROOT).replace('-', '_'),
                        header.value(),
                        (earlier, later) -> earlier + separator + later);
            }
        }
    }

    /**
     * Returns whether a lower-case header name is passed to scripts; other headers are dropped.
     *
     * <p>PHP sees {@code X_Real_IP}, {@code X.Real.IP} and {@code X-Real-IP} as the same variable. Allowing underscores
     * or dots would therefore let a client forge a header that the load balancer sets.
     */
    private static boolean isSafe(String name) {
        for (int i = 0; i < name.length(); i++) {
            char c = name.charAt(i);
            if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-') {
                return false;
            }
        }
        return true;
    }

    private static void addConnection(Map<String, String> variables, RequestInfo request, ScriptContext context) {
        boolean https = first(request, "X-Forwarded-Proto").orElse("").equalsIgnoreCase("https");
        InetAddress server = NetUtil.createInetAddressFromIpAddressString(context.serverAddress());
        variables.put("SERVER_PROTOCOL", context.protocol());
        variables.put("SERVER_NAME", request.host());
        variables.put("SERVER_ADDR", server == null ? "" : NetUtil.toAddressString(server));
        variables.put("SERVER_PORT", first(request, "X-Forwarded-Port").orElse(https ? "443" : "80"));
        variables.put("REMOTE_ADDR", NetUtil.toAddressString(request.client()));
        variables.put("REMOTE_PORT", context.clientPort());
        variables.put("REQUEST_SCHEME", https ? "https" : "http");
        if (https) {
            variables.put("HTTPS", "on");
        }
    }

    private static Optional<String> first(RequestInfo request, String name) {
        return request.header(name).map(list -> list.split(",", 2)[0].strip());
    }

    /**
     * Adds the variables that identify the authenticated user. Unlike nginx, this method never takes the user name from
     * an unverified {@code Authorization} header.
     */
    private static void addUser(Map<String, String> variables, RequestInfo request, ScriptContext.User user) {
        if (user.name().isEmpty() || user.scheme().equals(ScriptContext.User.CERTIFICATE)) {
            // Clients cannot forge Remote-User, because the load balancer strips it from their requests. If the header
            // is present, a trusted authentication proxy or a filter has set it.
            variables.put("REMOTE_USER", request.header("Remote-User").orElse(""));
        } else {
            variables.put("REMOTE_USER", user.name());
            variables.put("AUTH_TYPE", user.scheme());
            if (user.scheme().equals("Basic")) {
                // Set PHP_AUTH_USER ourselves. PHP would normally derive it from the Authorization header, but that
                // header has been removed to hide the password from the script.
                variables.put("PHP_AUTH_USER", user.name());
            }
        }
    }

    /**
     * Adds the path variables, such as REQUEST_URI and SCRIPT_NAME.
     *
     * <p>PHP normally gets the path that the client requested, so that generated links are correct. A rewrite that
     * confines clients to a prefix like {@code /public/} is an exception. PHP then gets the rewritten path, so that
     * clients cannot reach pages outside the prefix.
     */
    private static void addPaths(
            Map<String, String> variables, String target, PhpScript script, ScriptContext.Mount mount) {
        String uri = target;
        String name = script.name();
        String inside = RequestPath.decode(mount.inside());
        if (target.startsWith(mount.inside())
                && RequestPath.isWithin(name, inside, false)
                && (!mount.whole() || name.equals(inside))) {
            uri = mount.outside() + target.substring(mount.inside().length());
            if (!name.equals(inside)) {
                name = RequestPath.decode(mount.outside()) + name.substring(inside.length());
            }
            if (!mount.outside().isEmpty()) {
                // Symfony and Laravel prepend X-Forwarded-Prefix to the path. We have just restored that prefix
                // ourselves, so drop the header to keep it from appearing twice.
                variables.remove("HTTP_X_FORWARDED_PREFIX");
            }
        }
        int question = target.indexOf('?');
        variables.put("REQUEST_URI", uri);
        variables.put("QUERY_STRING", question < 0 ? "" : target.substring(question + 1));
        variables.put("DOCUMENT_ROOT", script.root());
        variables.put("DOCUMENT_URI", name);
        variables.put("SCRIPT_NAME", name);
        variables.put("SCRIPT_FILENAME", script.root() + script.name());
        variables.put("PATH_INFO", script.pathInfo());
    }
}
