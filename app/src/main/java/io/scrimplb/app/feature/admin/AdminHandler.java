package io.scrimplb.app.feature.admin;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Decides about a request when its head has arrived: who sends it, what it asks for, and whether that is allowed. */
final class AdminHandler {
    /** In a query. Further ones are ignored. */
    private static final int MAX_PARAMETERS = 64;

    private static final String READINESS = "/readyz";

    private final Authentication authentication;
    private final @Nullable HostGuard hostGuard;
    private final ResourceTable table;

    /** @param hostGuard null to allow any host name */
    AdminHandler(Authentication authentication, @Nullable HostGuard hostGuard, ResourceTable table) {
        this.authentication = authentication;
        this.hostGuard = hostGuard;
        this.table = table;
    }

    /**
     * A request that is allowed.
     *
     * @param takesBody whether the body is needed; otherwise it can be dropped
     * @param answer called on the event loop with the body when the whole request has arrived
     */
    record Admission(boolean takesBody, Function<byte[], HandlerResult> answer) {}

    /** Called on the event loop. */
    Admission admit(HttpRequest request, InetAddress client) throws RequestRefusedException {
        if (ForwardingGuard.isFromLoadBalancer(request.headers())) {
            throw new RequestRefusedException(403, "an admin address cannot be the endpoint of an application");
        }
        if (hostGuard != null && !hostGuard.admits(request.headers().getAll(HttpHeaderNames.HOST))) {
            throw new RequestRefusedException(
                    403, "this host name is not allowed for the admin address; use its configured name or IP address");
        }
        URI target = target(request);
        // Not decoded, because the decoded path may contain line breaks.
        String path = target.getRawPath() == null ? "" : target.getRawPath();
        boolean reads =
                request.method().equals(HttpMethod.GET) || request.method().equals(HttpMethod.HEAD);
        if (reads ? !OriginGuard.admitsRead(request.headers()) : !OriginGuard.admits(request.headers())) {
            throw new RequestRefusedException(403, "web pages of other sites cannot use the admin address");
        }
        Optional<ResourceTable.Match> match = table.find(request.method().name(), path);
        boolean forwarded = ForwardingGuard.isForwarded(request.headers());
        // A health check on this machine needs no token, so none has to be sent to whoever listens at the port.
        boolean localCheck = reads && path.equals(READINESS) && client.isLoopbackAddress() && !forwarded;
        boolean everybody =
                localCheck || (match.isPresent() && match.get().page().access() == Access.PUBLIC);
        Caller caller = everybody
                ? Caller.ANYBODY
                : authentication.identify(request.headers().getAll(HttpHeaderNames.AUTHORIZATION), client);
        if (forwarded && (caller.equals(Caller.LOCAL) || caller.equals(Caller.SOCKET))) {
            throw new RequestRefusedException(
                    403, "a proxy has forwarded this request, so it needs a token; set admin-token and send it");
        }
        // Only now, so that strangers do not learn what there is.
        ResourceTable.Page page = match.orElseThrow(() -> table.notFound(path)).page();
        if (!everybody && !caller.access().allows(page.access(), reads)) {
            throw new RequestRefusedException(
                    403,
                    "this needs the role " + page.access().role() + ", and the token of " + caller.name()
                            + " has the role " + caller.access().role());
        }
        return new Admission(
                !reads,
                body -> page.responder()
                        .answer(new AdminRequest(
                                request.method().name(),
                                path,
                                match.get().variables(),
                                parameters(target),
                                Optional.ofNullable(request.headers().get(HttpHeaderNames.IF_MATCH)),
                                body,
                                client,
                                caller,
                                headers(request))));
    }

    private static Map<String, String> headers(HttpRequest request) {
        Map<String, String> headers = new HashMap<>();
        for (String name : List.of("accept", "accept-encoding", "last-event-id")) {
            String value = request.headers().get(name);
            if (value != null) {
                headers.put(name, value);
            }
        }
        return headers;
    }

    private static URI target(HttpRequest request) throws RequestRefusedException {
        try {
            return new URI(request.uri());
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
