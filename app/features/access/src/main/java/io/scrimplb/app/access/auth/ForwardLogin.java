package io.scrimplb.app.access.auth;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.access.catalogue.AccessProblem;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.Subrequest;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Implements forward auth, which asks an external service such as Authelia, Authentik or oauth2-proxy to authorize each
 * request.
 *
 * <p>The proxy needs an upstream to reach that service. If the service runs as an application behind this load
 * balancer, its upstream is reused. Otherwise, this class creates an upstream for the configured URL.
 */
final class ForwardLogin implements Login {

    /** Maximum size of the service's response body. For comparison, the sign-in page of oauth2-proxy is 9 KB. */
    private static final int MAX_BODY_BYTES = 64 * 1024;

    /**
     * Maximum number of concurrent authorization requests. One client may use a quarter of this limit, which is plenty
     * for a browser.
     */
    static final int MAX_IN_FLIGHT = 1024;

    private static final String SET_COOKIE = "Set-Cookie";

    /**
     * Suffixes for finding the user name header in the auth service's response, best first. For example, "user" matches
     * {@code Remote-User}.
     */
    private static final List<String> USER_SUFFIXES = List.of("user", "username", "login", "user-id", "uid", "email");

    /**
     * The error reply for a path that the auth service and the application might interpret differently. Such a path
     * could bypass the service's path-based access rules.
     */
    private static final LocalReply DOT_SEGMENT = LocalReply.ambiguousPath(
            "the path is ambiguous: some servers would read part of it as '.', '..' or a host name");

    private final LoginConfig config;
    private final LoginConfig.Forward service;
    private final String upstream;
    private final String target;
    private final int maxInFlight;
    private final Duration timeout;
    private final @Nullable LoginAddresses addresses;

    private final AtomicInteger inFlight = new AtomicInteger();
    private final Map<Long, Integer> ofClient = new ConcurrentHashMap<>();

    /** The error from the last authorization request, or null if the service responded. */
    private volatile @Nullable LocalReply failure;

    private volatile boolean applicationMissing;

    ForwardLogin(LoginConfig config, LoginConfig.Forward service, AuthContext context, int maxInFlight) {
        this.maxInFlight = maxInFlight;
        this.timeout = context.serviceTimeout();
        this.config = config;
        this.service = service;
        URI url = URI.create(service.url().toASCIIString());
        this.target = (url.getRawPath().isEmpty() ? "/" : url.getRawPath())
                + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery());
        this.upstream = service.application().orElse(LoginConfig.UPSTREAM + config.name());
        this.addresses =
                service.application().isPresent() ? null : new LoginAddresses(upstream, url, context.bindAgain());
    }

    @Override
    public List<UpstreamSpec> upstreams(List<UpstreamSpec> applications) {
        applicationMissing = addresses == null
                && applications.stream()
                        .noneMatch(application -> application.name().equals(upstream));
        return addresses == null ? List.of() : List.of(addresses.upstream());
    }

    @Override
    public @Nullable LocalReply check(AuthSpec rule, FilteredRequest request) {
        if (request.head().path().mayLoseSegments()) {
            return DOT_SEGMENT;
        }

        // Ask the auth service whether to admit the client. A configured service URL must not point at one of our load
        // balancers, which could misroute the request or overwrite X-Forwarded-Host.
        var question = new Subrequest(
                upstream,
                target,
                ForwardRequest.of(request).headers(service.url().getRawAuthority()),
                addresses == null,
                timeout,
                MAX_BODY_BYTES);
        long client = ClientAddresses.clientKey(request.client());
        int own = ofClient.merge(client, 1, Integer::sum);
        if (inFlight.incrementAndGet() > maxInFlight || own > maxInFlight / 4) {
            ended(client);
            return UNAVAILABLE;
        }
        request.ask(question, answer -> {
            ended(client);
            return resumed -> decide(answer, resumed);
        });
        return null;
    }

    /** The service is not asked again, so a request goes on only if this service has admitted it. */
    @Override
    public boolean stillAdmits(AuthSpec rule, FilteredRequest request) {
        return request.hasProof(service.url());
    }

    private void ended(long client) {
        inFlight.decrementAndGet();
        ofClient.computeIfPresent(client, (same, count) -> count == 1 ? null : count - 1);
    }

    private @Nullable LocalReply decide(LocalReply answer, FilteredRequest request) {
        failure = answer.cause() == null ? null : answer;
        if (answer.cause() != null) {
            return UNAVAILABLE;
        }
        List<HttpHeader> cookies = answer.headers().stream()
                .filter(header -> header.is(SET_COOKIE))
                .toList();
        if (answer.status() < 300) {
            request.addProof(service.url());
            identify(answer.headers(), request);
            forwardCookies(cookies, request);
            return null;
        }
        // A ForwardRequest copies all the headers, and the memory budget does not count that copy. We therefore build
        // it again here, rather than keep it while waiting for the auth service.
        ForwardRequest asked = ForwardRequest.of(request);
        if (answer.status() == 401 && service.signIn().isPresent() && asked.opensPage()) {
            String back = URLEncoder.encode(asked.url(), StandardCharsets.ISO_8859_1);
            return new LocalReply(302, null, "", cookies, ByteBuffer.allocate(0))
                    .withHeader("Location", service.signIn().get().replace("{url}", back))
                    .withHeader("Cache-Control", "no-store");
        }
        ErrorCause cause = answer.status() == 401
                ? ErrorCause.UNAUTHORIZED
                : answer.status() == 403 ? ErrorCause.NOT_ALLOWED : null;
        return new LocalReply(answer.status(), cause, "", answer.headers(), answer.body());
    }

    /**
     * Copies the identity headers from the auth service's response to the request. Any values that the request already
     * has for these headers, for example from an earlier filter, are discarded.
     */
    private void identify(List<HttpHeader> answered, FilteredRequest request) {
        for (String name : config.headers()) {
            request.editRequest(HeaderEdit.remove(name));
            for (HttpHeader header : answered) {
                if (header.is(name)) {
                    request.editRequest(HeaderEdit.add(name, header.value()));
                }
            }
        }
        request.setUser("Forward", userName(answered));
    }

    /** Returns the value of the configured header that names the user, or an empty string if there is none. */
    private String userName(List<HttpHeader> answered) {
        for (String suffix : USER_SUFFIXES) {
            for (String name : config.headers()) {
                String value = HttpHeader.first(answered, name).orElse("");
                if (!value.isEmpty() && name.toLowerCase(Locale.ROOT).endsWith(suffix)) {
                    return value;
                }
            }
        }
        return "";
    }

    /**
     * Forwards renewed session cookies to the client, and disables caching so that they cannot leak to other clients.
     */
    private static void forwardCookies(List<HttpHeader> cookies, FilteredRequest request) {
        if (cookies.isEmpty()) {
            return;
        }
        // Response stages run in the order of registration. Register URL rewriting first, so that it cannot alter the
        // cookies added below.
        var unused = request.rewrite();
        request.addStage(response -> {
            cookies.forEach(cookie -> response.edit(HeaderEdit.add(SET_COOKIE, cookie.value())));
            response.edit(HeaderEdit.set("Cache-Control", "no-store"));
            response.edit(HeaderEdit.remove("CDN-Cache-Control"));
            response.edit(HeaderEdit.remove("Surrogate-Control"));
        });
    }

    @Override
    public List<Problem> problems() {
        LocalReply last = failure;
        Problem fault;
        if (applicationMissing) {
            fault = AccessProblem.LOGIN_APPLICATION_MISSING.of(arg("service", upstream));
        } else if (addresses != null && addresses.isUnknown()) {
            fault = AccessProblem.LOGIN_HOST_UNKNOWN.of(
                    arg("host", service.url().getHost()));
        } else if (last == null) {
            return List.of();
        } else if (last.cause() == ErrorCause.LOOP_DETECTED) {
            fault = AccessProblem.LOGIN_LOOP.of();
        } else if (last.cause() == ErrorCause.UPSTREAM_TLS && addresses != null) {
            fault = AccessProblem.LOGIN_HANDSHAKE_FAILED.of(
                    arg("service", service.url().getRawAuthority()));
        } else {
            fault = AccessProblem.LOGIN_SERVICE_UNREACHABLE.of(
                    arg("service", addresses == null ? upstream : service.url().getRawAuthority()),
                    arg("cause", Objects.requireNonNull(last.cause()).label()));
        }
        return List.of(fault);
    }

    @Override
    public void close() {
        if (addresses != null) {
            addresses.close();
        }
    }
}
