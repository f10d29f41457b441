package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.HttpsRedirectFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.filter.Subrequest;
import io.scrimplb.proxy.http.Ascii;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HostSyntax;
import io.scrimplb.proxy.http.IdentityHeaders.Sender;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.routing.CompiledListener;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.RouteTable;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.tls.ClientCertificate;
import io.scrimplb.proxy.tls.TlsSession;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.transport.loop.Deadline;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a request through the listener's filters, finds its route, and then runs the route's filters. Each event loop
 * has its own instance. Not thread-safe.
 */
final class FilterRunner extends FilteredRequest {
    private static final String TOO_LATE = "a FilteredRequest was used after its filter returned";

    private final ExchangeResources resources;
    private final Loop loop;
    private final Supplier<Snapshot> latestSnapshot;
    private final Consumer<InetAddress> reportUntrusted;
    private final RequestRouter router = new RequestRouter();
    private final AltSvc altSvc = new AltSvc();

    // State of the request currently being filtered.
    private @Nullable InetAddress forwarded;
    private @Nullable ClientStream stream;
    private @Nullable Snapshot snapshot;
    private @Nullable RequestHead head;
    private @Nullable RequestFacts facts;
    private boolean trusted;

    private @Nullable Route route;
    private @Nullable LocalReply reply;
    private @Nullable HeldRequest held;

    /** Null until a filter asks for it. */
    private @Nullable ClientChain clientChain;

    FilterRunner(ExchangeResources resources) {
        this.resources = resources;
        this.loop = resources.loop();
        this.latestSnapshot = () -> resources.context().snapshot();
        this.reportUntrusted = proxy -> resources.context().untrustedProxies().record(proxy, loop.now());
    }

    /** Sets the request for {@link #begin} or {@link #resume}. */
    FilterRunner setRequest(
            ClientStream from,
            @Nullable InetAddress forwardedClient,
            Snapshot current,
            RequestHead parsed,
            RequestFacts known,
            boolean trustedPeer) {
        forwarded = forwardedClient;
        stream = from;
        snapshot = current;
        head = parsed;
        facts = known;
        trusted = trustedPeer;
        clientChain = null;
        route = null;
        reply = null;
        held = null;
        return this;
    }

    /**
     * Clears the request state. Otherwise an idle event loop would keep an old configuration snapshot in memory, and a
     * late call from a filter could affect another request.
     */
    void clear() {
        forwarded = null;
        clientChain = null;
        stream = null;
        snapshot = null;
        head = null;
        facts = null;
        route = null;
        held = null;
    }

    /**
     * Runs a new request through the filters and finds its route.
     *
     * @return true if the request may be forwarded; false if it has been suspended or a reply has been generated for it
     */
    boolean begin() {
        if (resources.context().routesExpired(loop.now())) {
            var unused = suspend(() -> {});
            return false;
        }
        long delayNanos = stream().startDelayNanos();
        if (delayNanos > 0) {
            HeldRequest waiting = suspend(() -> {});
            Deadline.start(loop, Duration.ofNanos(delayNanos), () -> waiting.resume(passing -> null));
            return false;
        }
        return finish(mayBegin());
    }

    /**
     * Removes headers that name an authenticated user, unless the sender is trusted to set them. This must happen
     * before any filter, condition or balancing policy can read a forged value.
     */
    private void removeIdentity() {
        ProxyTrust trust = snapshot().trust();
        Sender sender = Sender.CLIENT;
        if (fromParent()) {
            sender = Sender.PARENT;
        } else if (stream().peer().trusted(trust.identity())) {
            sender = Sender.IDENTITY_PROXY;
        }
        head().removeIdentity(trust.identityHeaders(), sender);
        requestEdits().guardTrailer(trust.identityHeaders());
    }

    private boolean mayBegin() {
        removeIdentity();
        reply = resources
                .context()
                .bans()
                .reply(this, forwarded, stream().peer().inet());
        if (reply != null) {
            return false;
        }
        if (CdnLoop.detected(head(), fromParent())) {
            reply = LocalReply.LOOP_DETECTED;
            return false;
        }
        if (stream().listener().http3() && secure() && clientCertificate() == null) {
            // Add Alt-Svc before the filters run, so that they can remove it.
            responseEdits().put(altSvc.of(head()));
        }
        CompiledListener listener = snapshot().http(stream().listener());
        FilterChain first = listener == null ? null : listener.filters();
        return (first == null || passes(first, 0)) && route();
    }

    /**
     * Continues filtering a request that was suspended.
     *
     * @param rest the remaining work of the filter that suspended the request
     * @return whether the request may be forwarded
     */
    boolean resume(HeldRequest waited, RequestFilter rest) {
        if (waited.awaitsRoutes()) {
            return begin();
        }
        route = waited.route();
        FilterChain chain = waited.chain();
        return finish(passes(rest, chain, waited.next() - 1)
                && passes(chain, waited.next())
                && (route == null ? route() : passesDestination(route)));
    }

    /** Completes the filtering, unless the request is suspended. Returns whether the request may be forwarded. */
    private boolean finish(boolean passed) {
        if (held != null) {
            return false;
        }
        RequestFacts known = facts();
        for (int i = 0; known.lastSteps != null && i < known.lastSteps.size(); i++) {
            LocalReply refusal = known.lastSteps.get(i).apply(this);
            reply = reply == null ? refusal : reply;
        }
        if (passed) {
            known.location.remember(head(), isHttps(), known.rewritten);
            passVisitorsOn();
            recordProtection(Objects.requireNonNull(route));
        } else if (route == null) {
            selectLogWithoutRouting();
        }
        return passed && reply == null;
    }

    /**
     * A ban, a bad path or a redirect to HTTPS ends a request before it is routed. Its route still decides whether it is logged.
     */
    private void selectLogWithoutRouting() {
        boolean isRedirected = reply != null && reply.status() / 100 == 3;
        Route found = snapshot().intendedRoute(stream().listener(), head(), isRedirected);
        facts().isUnrouted = isRedirected && found == null;
        if (found != null && found.filters() != null) {
            found.filters().selectLog(this);
        }
    }

    /** Records what {@link ConnectionSharing} and the connection to the endpoint have to know about access filters. */
    private void recordProtection(Route found) {
        RequestFacts known = facts();
        known.isProtected = (found.filters() != null && found.filters().admitsOnlySome())
                || (known.destination != null && known.destination.hasFilters());
        // A parent knows filters that we do not, and asks us to close if one of them is at stake.
        known.bodyMayBypassFilters = head().hasBody()
                && ((fromParent() && !head().keepAlive())
                        || snapshot().hasProtectionBeside(found, stream().listener(), head()));
    }

    /** Tells a child load balancer about the client's visitors, and keeps that header from applications. */
    private void passVisitorsOn() {
        Upstream to = upstream();
        boolean mayBeChild = to != null && to.hasUnknownSubstitutes();
        if ((mayBeChild || fromParent()) && clientChain().hasVisitors()) {
            editRequest(
                    mayBeChild
                            ? HeaderEdit.set(ClientChain.HEADER, clientChain().headerValue())
                            : HeaderEdit.remove(ClientChain.HEADER));
        }
    }

    /** Returns the request if it is suspended, and null otherwise. */
    @Nullable
    HeldRequest held() {
        return held;
    }

    /**
     * Returns the response generated by a filter or by the proxy. Returns null if the request is suspended or should be
     * forwarded.
     */
    @Nullable
    LocalReply reply() {
        return reply;
    }

    /** Returns the upstream that the request was routed to, or null if no route matched. */
    @Nullable
    Upstream upstream() {
        return route == null ? null : route.upstream();
    }

    /**
     * Returns the route's counters, or the listener's counters for an unrouted request. Returns null when there is
     * nothing to count, as for an internal path query or a removed listener.
     */
    @Nullable
    RequestCounters counters() {
        if (facts().isPathQuery) {
            return null;
        }
        if (route != null) {
            return route.counters();
        }
        RouteTable routes = snapshot().routes(stream().listener());
        return routes == null ? null : routes.unrouted();
    }

    private boolean route() {
        Route found = router.find(head(), stream().listener(), snapshot());
        route = found;
        if (found == null) {
            reply = fromParent() ? DeclineReason.UNTOUCHED.mark(router.reply()) : router.reply();
            return false;
        }
        FilterChain filters = found.filters();
        if (LocalContent.QUERY.equals(checkedByParent())) {
            return passesAsPathQuery(found);
        }
        return (filters == null || passes(filters, 0)) && passesDestination(found);
    }

    /**
     * Handles a parent load balancer's query, "which path would you serve?" Applies the local rewrites and puts the
     * result in a response header.
     *
     * @return true if the query must also go to an endpoint, which may change the path again
     */
    private boolean passesAsPathQuery(Route found) {
        facts().isPathQuery = true;
        log(LogFilter.OFF);
        reply = found.filters() == null ? null : found.filters().applyRewrites(this);
        String path = rewrittenPath();
        if (path != null) {
            editResponse(HeaderEdit.add(LocalContent.FILE_HEADER, path));
        }
        Upstream upstream = found.upstream();
        if (reply == null && !upstream.endpoints().isEmpty() && !upstream.mayChangePath()) {
            // This request is only a query from the parent load balancer, asking what the path will be after rewriting.
            // These endpoints do not rewrite paths, so the answer is already known. Reply now, to avoid waiting for a
            // busy endpoint or waking a sleeping one.
            reply = LocalReply.of(DestinationCheck.ANSWER_STATUS);
        }
        return reply == null;
    }

    private @Nullable String rewrittenPath() {
        RewrittenTarget target = facts().rewritten;
        return target == null || target.path() == null ? null : target.path().text();
    }

    /**
     * Runs the access checks for the path that will actually be served, which may differ from the requested path (see
     * {@link DestinationCheck}). Called after the route's filters, and again whenever a suspended check resumes.
     * Returns whether the request may be forwarded.
     */
    private boolean passesDestination(Route found) {
        RequestFacts known = facts();
        if (known.destination == null) {
            String checked = checkedByParent();
            String path = checked == null ? null : rewrittenPath();
            if (path != null && !LocalContent.allows(checked, path)) {
                reply = DestinationCheck.notCheckedByParent();
                return false;
            }
            RouteTable ofClients = fromParent() ? snapshot().protectedRoutesAround(found, head()) : null;
            RouteTable routes = ofClients != null
                    ? ofClients
                    : Objects.requireNonNull(snapshot().routes(stream().listener()));
            known.destination = DestinationCheck.of(found, routes, latestSnapshot, this, known.rewritten);
        }
        DestinationCheck check = known.destination;
        if (check == null) {
            return true;
        }
        for (RequestFilter filter = check.next(); filter != null; filter = check.next()) {
            if (!passes(filter, FilterChain.EMPTY, 0)) {
                if (held == null && reply != null && reply.cause() == null && reply.status() >= 500) {
                    // This 5xx comes from a filter that blocks the path on purpose. Clear the route, so that the reply
                    // is not counted as an application error.
                    route = null;
                }
                return false;
            }
        }
        return true;
    }

    private boolean passes(FilterChain chain, int from) {
        for (int i = from; i < chain.size(); i++) {
            if (!passes(chain.get(i), chain, i)) {
                return false;
            }
        }
        return true;
    }

    private boolean passes(RequestFilter filter, FilterChain chain, int index) {
        LocalReply own;
        try {
            own = filter.apply(this);
        } catch (Throwable e) {
            own = failed(e);
        }
        HeldRequest waiting = held;
        if (waiting != null) {
            waiting.setResumePoint(chain, index + 1, route);
            return false;
        }
        reply = own;
        if (own != null) {
            prepareReply(chain, index + 1);
        }
        return own == null;
    }

    /**
     * When a filter answers a request itself, the rest of the chain is skipped. This method lets the skipped filters
     * still edit the response, for example to add headers.
     *
     * @param from the index of the first skipped filter
     */
    private void prepareReply(FilterChain chain, int from) {
        for (int i = from; i < chain.size(); i++) {
            try {
                chain.get(i).prepareResponse(this);
            } catch (Throwable e) {
                reply = failed(e);
            }
        }
    }

    private LocalReply failed(Throwable cause) {
        resources.logFailure(cause);
        HeldRequest waiting = held;
        held = null;
        if (waiting != null) {
            resources.runGuarded(waiting::abandon);
        }
        return LocalReply.INTERNAL_ERROR;
    }

    // ---- For filters

    @Override
    public RequestHead head() {
        return Objects.requireNonNull(head, TOO_LATE);
    }

    @Override
    public InetAddress client() {
        return ForwardedClient.of(
                head(),
                trusted ? snapshot().trusted(stream().listener()) : NetworkSet.NONE,
                stream().peer().inet());
    }

    @Override
    public ClientChain clientChain() {
        if (clientChain == null) {
            InetAddress client = client();
            clientChain =
                    new ClientChain(client, snapshot().visitors(stream().listener(), client, head()), reportUntrusted);
        }
        return clientChain;
    }

    @Override
    public boolean trusted() {
        return trusted;
    }

    @Override
    public boolean fromParent() {
        return stream().listener().forParents();
    }

    @Override
    public boolean secure() {
        return stream().peer().secure();
    }

    @Override
    public @Nullable ClientCertificate clientCertificate() {
        TlsSession tls = stream().peer().tls();
        return tls == null ? null : tls.clientCertificate();
    }

    @Override
    public void retireConnection() {
        facts().keepAlive = false;
        stream().refuseNewStreams();
    }

    @Override
    public long nowNanos() {
        return loop.now();
    }

    @Override
    public HeaderEdits requestEdits() {
        return facts().requestEdits;
    }

    @Override
    public HeaderEdits responseEdits() {
        return facts().responseEdits;
    }

    @Override
    public void addStage(ResponseStage stage) {
        pipeline().add(stage);
    }

    @Override
    public void compress(CompressSpec spec) {
        pipeline().compress(spec, head(), requestEdits());
    }

    @Override
    public void cache(CacheSpec spec) {
        facts().chooseCache(spec);
    }

    @Override
    public void useErrorPages(ErrorPagesFilter pages) {
        facts().errorPages = pages;
    }

    @Override
    public HttpsRedirectFilter.Kind httpsRedirect() {
        return router.httpsRedirect(head(), stream().listener(), snapshot());
    }

    private ResponsePipeline pipeline() {
        return facts().pipeline(resources);
    }

    @Override
    public RewrittenTarget rewrite() {
        RequestFacts known = facts();
        RewrittenTarget target = known.rewritten;
        if (target == null) {
            target = new RewrittenTarget(head(), isHttps());
            known.rewritten = target;
            addStage(target);
        }
        return target;
    }

    @Override
    public void respondWith(Responder responder) {
        facts().responder = responder;
    }

    @Override
    public void setUser(String scheme, String name) {
        RequestFacts known = facts();
        ScriptContext.User user = new ScriptContext.User(scheme, name);
        known.user = known.user == null ? user : known.user.followedBy(user);
    }

    @Override
    public String user() {
        ScriptContext.User own = facts().user;
        String name = own == null ? "" : own.name();
        if (name.isEmpty() && fromParent()) {
            String context = head().firstValue(ScriptContext.HEADER.toLowerCase(Locale.ROOT));
            name = context == null ? "" : ScriptContext.parse(context).user().name();
        }
        // An application would read "admin " as "admin".
        return name.equals(name.strip()) && name.chars().allMatch(c -> c <= 0xff && Ascii.isValue((byte) c))
                ? name
                : "";
    }

    @Override
    public void runAfterFilters(RequestFilter step) {
        RequestFacts known = facts();
        if (known.lastSteps == null) {
            known.lastSteps = new ArrayList<>(1);
        }
        known.lastSteps.add(step);
    }

    @Override
    public void addProof(Object proof) {
        facts().proofs.add(proof);
    }

    @Override
    public void limitBody(long bytes) {
        RequestFacts known = facts();
        known.maxBodyBytes = Math.min(known.maxBodyBytes, bytes);
    }

    @Override
    public void log(LogFilter which) {
        facts().logged = which;
    }

    @Override
    public HeldRequest suspend(Runnable abandoned) {
        if (held != null || reply != null) {
            throw new IllegalStateException("the request has already been suspended or answered");
        }
        HeldRequest waiting = new HeldRequest(loop, head().copy(), abandoned);
        held = waiting;
        return waiting;
    }

    @Override
    public void ask(Subrequest subrequest, @Nullable String askedMethod, Function<LocalReply, RequestFilter> then) {
        CompletableFuture<LocalReply> answer = new CompletableFuture<>();
        InetAddress client = askedMethod == null ? clientChain().addressForService() : client();
        var asking = new SubrequestStream(
                subrequest, askedMethod, stream(), forwarded, client, facts().requestId(), answer::complete);
        HeldRequest waiting = suspend(asking::abort);
        waiting.setSubrequest(asking);
        var unused = answer.thenAccept(result -> waiting.resume(then.apply(result)));
    }

    @Override
    public boolean hasResponder() {
        return facts().responder != null;
    }

    private ClientStream stream() {
        return Objects.requireNonNull(stream, TOO_LATE);
    }

    private Snapshot snapshot() {
        return Objects.requireNonNull(snapshot);
    }

    private RequestFacts facts() {
        return Objects.requireNonNull(facts, TOO_LATE);
    }

    /**
     * Builds the {@code Alt-Svc} header that advertises HTTP/3 (RFC 7838; RFC 9114, 3.1.1). The header names the port that
     * the client requested, because a container or router may have remapped the listener's port. Any {@code Alt-Svc} header
     * from the application is replaced, because it refers to the application's own ports. Not thread-safe.
     */
    private static final class AltSvc {
        private static final int HTTPS_PORT = HostSyntax.defaultPort(true);
        private static final int MAX_PORT = 65_535;

        private int port;
        private @Nullable HeaderEdit field;

        HeaderEdit of(RequestHead request) {
            int asked = 0;
            for (int at = request.hostEnd; at < request.authorityEnd; at++) {
                asked = Ascii.isDigit(request.bytes[at])
                        ? Math.min(MAX_PORT + 1, asked * 10 + request.bytes[at] - '0')
                        : 0;
            }
            asked = asked == 0 || asked > MAX_PORT ? HTTPS_PORT : asked;
            if (field == null || asked != port) {
                port = asked;
                field = HeaderEdit.set("Alt-Svc", "h3=\":" + asked + "\"");
            }
            return field;
        }
    }
}
