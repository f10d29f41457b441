package io.scrimplb.app.platform.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.seed.address.HostAddresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Authenticates, routes and authorizes an admin request as soon as its head has arrived. */
final class AdminHandler {
    /** Maximum number of query parameters. Additional parameters are ignored. */
    private static final int MAX_PARAMETERS = 64;

    /** Maximum length of a header value that is passed to resources. Longer headers are ignored. */
    private static final int MAX_HEADER_CHARS = 1_000;

    /** Passed to public resources instead of the real URI, because they take no query parameters. */
    private static final URI NO_QUERY = URI.create("/");

    /**
     * These need no token on this machine. A probe keeps polling while we are down, and could leak its token to any
     * process that takes our port.
     */
    private static final Set<String> HEALTH_CHECKS = Set.of("/healthz", "/readyz");

    /** Maximum body size for a client without a token. It is large enough for a login request. */
    static final int MAX_PUBLIC_BODY_BYTES = 2 * 1024;

    /**
     * Describes how to process a request that has been authorized.
     *
     * @param maxBodyBytes the maximum body size, or 0 if the body is not needed and can be discarded
     * @param answer called with the body on the event loop once the whole request has arrived
     */
    record Admission(int maxBodyBytes, Function<byte[], HandlerResult> answer) {
        boolean takesBody() {
            return maxBodyBytes > 0;
        }

        void checkLength(long bytes) throws RequestRefusedException {
            if (takesBody() && bytes > maxBodyBytes) {
                throw new RequestRefusedException(413, "the body is longer than " + maxBodyBytes + " bytes");
            }
        }
    }

    private final Authentication authentication;
    private final @Nullable HostGuard hostGuard;
    private final ResourceTable table;
    private final Supplier<Optional<Path>> socket;
    private final boolean published;

    /**
     * @param hostGuard checks the {@code Host} header; null to allow any host name
     * @param socket supplies the path of this process's Unix socket, if any
     * @param published whether the handler serves the console's public domain. If so, requests arrive through the proxy
     *     and may come from anywhere
     */
    AdminHandler(
            Authentication authentication,
            @Nullable HostGuard hostGuard,
            ResourceTable table,
            Supplier<Optional<Path>> socket,
            boolean published) {
        this.authentication = authentication;
        this.hostGuard = hostGuard;
        this.table = table;
        this.socket = socket;
        this.published = published;
    }

    /**
     * Decides from a request's head whether to serve it, and returns how to process its body. Called on the event loop.
     */
    Admission admit(HttpRequest request, InetAddress client) throws RequestRefusedException {
        if (!published && ForwardingGuard.isFromLoadBalancer(request.headers())) {
            throw new RequestRefusedException(
                    403, "an admin address cannot be the endpoint of an application; correct the application's port");
        }
        if (hostGuard != null && !hostGuard.admits(request.headers().getAll(HttpHeaderNames.HOST))) {
            throw new RequestRefusedException(
                    403,
                    "this host name is not allowed for the admin address; connect with the name set in admin-address, or with the IP address");
        }
        URI target = target(request);
        // Use the raw path, because decoding could turn escapes such as %0A into line breaks.
        String path = target.getRawPath() == null ? "" : target.getRawPath();
        boolean reads =
                request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
        if (reads ? !OriginGuard.admitsRead(request.headers()) : !OriginGuard.admits(request.headers())) {
            throw new RequestRefusedException(403, "cross-site requests to the admin address are not allowed");
        }
        Optional<ResourceTable.Match> match = table.find(request.method().name(), path);
        boolean forwarded = published || ForwardingGuard.isForwarded(request.headers());
        boolean localCheck = reads && !forwarded && HEALTH_CHECKS.contains(path) && isOnThisMachine(client);
        boolean everybody =
                localCheck || (match.isPresent() && match.get().page().access() == Access.PUBLIC);
        Caller caller = !everybody
                ? identify(request, client, forwarded)
                : localCheck || (reads && path.equals(Resource.SESSION))
                        ? identifyIfPossible(request, client, forwarded)
                        : stranger(client);
        // Report an unknown path only after authentication, so that anonymous clients cannot discover resources.
        ResourceTable.Page page = match.orElseThrow(() -> table.notFound(path)).page();
        if (!everybody && !caller.access().allows(page.access(), reads)) {
            throw new RequestRefusedException(
                    403,
                    "this request requires the role " + page.access().role() + ", but the token of " + caller.name()
                            + " has the role " + caller.access().role());
        }
        // The request head may be large, so copy the needed values instead of retaining it.
        String method = request.method().name();
        Optional<String> ifMatch = Optional.ofNullable(request.headers().get(HttpHeaderNames.IF_MATCH));
        Map<String, String> headers = headers(request, path);
        URI query = everybody ? NO_QUERY : target;
        return new Admission(
                reads ? 0 : everybody ? MAX_PUBLIC_BODY_BYTES : page.maxBodyBytes(),
                body -> page.responder()
                        .answer(new AdminRequest(
                                method,
                                path,
                                match.get().variables(),
                                parameters(query),
                                ifMatch,
                                body,
                                client,
                                caller,
                                headers)));
    }

    /** A container's health check connects to the container's own address, if the server listens only there. */
    private static boolean isOnThisMachine(InetAddress client) {
        return client.isLoopbackAddress() || (ContainerBridges.IS_BRIDGED && HostAddresses.isLocal(client));
    }

    private Reply withSocketIfRefused(Reply reply) {
        if (reply.status() != 401 && reply.status() != 403) {
            return reply;
        }
        Optional<Path> path = socket.get();
        return path.isPresent()
                ? reply.with(AdminSocket.HEADER, URLEncoder.encode(path.get().toString(), StandardCharsets.UTF_8))
                : reply.with(AdminSocket.MISSING_HEADER, "true");
    }

    /**
     * Creates the 401 error for a request without a token. A local client learns the path of the Unix socket, so that a
     * command that does not know the state directory can retry there.
     */
    private RequestRefusedException missingToken(boolean isLocal) {
        RequestRefusedException refusal = Authentication.unauthorized(
                published
                        ? "log in, or send a token from 'scrimp token create' (Authorization: Bearer …); the admin-token is"
                                + " accepted only at the admin address"
                        : "a token is missing (Authorization: Bearer …); use the admin-token, which by default is in"
                                + " admin-lb/token or admin-backend/token in the state directory, or for a load balancer"
                                + " a token from 'scrimp token create --role viewer --name prometheus'. Prometheus reads it from the file"
                                + " in authorization.credentials_file");
        return isLocal ? new RequestRefusedException(withSocketIfRefused(refusal.reply())) : refusal;
    }

    private Caller identify(HttpRequest request, InetAddress client, boolean forwarded) throws RequestRefusedException {
        Caller caller;
        try {
            caller = authentication.identify(request.headers().getAll(HttpHeaderNames.AUTHORIZATION), client);
        } catch (RequestRefusedException refusal) {
            throw socket.get().isEmpty() && client.isLoopbackAddress() && !forwarded
                    ? new RequestRefusedException(withSocketIfRefused(refusal.reply()))
                    : refusal;
        }
        if (caller.equals(Caller.ANONYMOUS)) {
            throw missingToken(!forwarded && isOnThisMachine(client));
        }
        if (forwarded && caller.isAtSocket()) {
            throw new RequestRefusedException(
                    403, "requests forwarded by a proxy require a token; send the admin-token to the admin address");
        }
        return caller;
    }

    private Caller identifyIfPossible(HttpRequest request, InetAddress client, boolean forwarded) {
        try {
            return identify(request, client, forwarded);
        } catch (RequestRefusedException unknown) {
            return stranger(client);
        }
    }

    /**
     * Returns the {@code Caller} that represents a client who has not logged in.
     *
     * <p>Each caller may use only a limited number of threads. On the public console, we therefore tell anonymous
     * clients apart by IP address. Otherwise, one attacker could block everyone's logins.
     */
    private Caller stranger(InetAddress client) {
        return published
                ? new Caller(
                        "anybody at " + ConnectionLimits.source(new InetSocketAddress(client, 0)),
                        Access.PUBLIC,
                        Claims.UNLIMITED)
                : Caller.ANONYMOUS;
    }

    private Map<String, String> headers(HttpRequest request, String path) {
        Map<String, String> headers = new HashMap<>();
        if (published && path.equals(Resource.LOGIN)) {
            // Pass all headers to the login resource, because the authentication service may put the user's identity in
            // any header.
            request.headers()
                    .forEach(line -> headers.merge(
                            line.getKey().toLowerCase(Locale.ROOT),
                            line.getValue(),
                            (first, more) -> first + "," + more));
            return headers;
        }
        String encodings = request.headers().get(HttpHeaderNames.ACCEPT_ENCODING);
        if (encodings != null && encodings.length() <= MAX_HEADER_CHARS) {
            headers.put("accept-encoding", encodings);
        }
        return headers;
    }

    private static URI target(HttpRequest request) throws RequestRefusedException {
        try {
            return new URI(RequestPath.encodeNonAscii(request.uri()));
        } catch (URISyntaxException bad) {
            throw new RequestRefusedException(400, "the path is not valid");
        }
    }

    private static Map<String, List<String>> parameters(URI target) {
        String query = target.getRawQuery();
        return query == null
                ? Map.of()
                : new QueryStringDecoder(query, StandardCharsets.UTF_8, false, MAX_PARAMETERS, true).parameters();
    }
}
