package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.filter.HttpsRedirectFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.IdentityHeaders.Sender;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.routing.CompiledListener;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the routing and filtering of a hypothetical request. It follows the same steps as {@link FilterRunner}, but
 * updates no counters. It may be used on any thread, but is not thread-safe.
 */
public final class RequestPreview extends FilteredRequest {
    private static final String CACHE = "cache";

    private final Snapshot snapshot;
    private final ListenerHandle listener;
    private final RequestHead head;
    private final InetAddress peer;
    private final boolean secure;
    private final long nowNanos;
    private final NetworkSet trusted;
    private final List<PassedFilter> filters = new ArrayList<>();
    private @Nullable Route route;
    private @Nullable LocalReply reply;
    private boolean hasResponder;
    private int cachedStatus;
    private @Nullable RewrittenTarget rewritten;

    /** The effects of all filters so far, as the cache would see them. */
    private final RequestFacts facts = new RequestFacts();

    // The effects of the current filter.
    private HeaderEdits requestEdits = HeaderEdits.ofRequest();
    private HeaderEdits responseEdits = HeaderEdits.ofResponse();
    private final List<String> otherEffects = new ArrayList<>();
    private @Nullable Runnable abandoned;

    /**
     * The simulated effects of one filter.
     *
     * @param route true for a route filter, false for a listener filter
     * @param reply the reply that the filter would send, or null if it lets the request pass
     * @param otherEffects descriptions of any other effects
     * @param suspends whether the filter would suspend the request, in which case the later steps are unknown
     */
    public record PassedFilter(
            String name,
            boolean route,
            @Nullable LocalReply reply,
            HeaderEdits requestEdits,
            HeaderEdits responseEdits,
            List<String> otherEffects,
            boolean suspends) {}

    /**
     * @param head a valid request head
     * @param peer the address of the hypothetical sender
     * @param secure whether the request would arrive over TLS
     */
    public RequestPreview(
            Snapshot snapshot,
            ListenerHandle listener,
            RequestHead head,
            InetAddress peer,
            boolean secure,
            long nowNanos) {
        this.nowNanos = nowNanos;
        this.snapshot = snapshot;
        this.listener = listener;
        this.head = head;
        this.peer = peer;
        this.secure = secure;
        this.trusted = snapshot.trusted().contains(peer) ? snapshot.trusted() : NetworkSet.NONE;
        ProxyTrust trust = snapshot.trust();
        head.removeIdentity(
                trust.identityHeaders(), trust.identity().contains(peer) ? Sender.IDENTITY_PROXY : Sender.CLIENT);
        pass();
    }

    private void pass() {
        if (CdnLoop.detected(head, false)) {
            reply = LocalReply.LOOP_DETECTED;
            return;
        }
        CompiledListener compiled = snapshot.http(listener);
        if (!passes(compiled == null ? null : compiled.filters(), false)) {
            return;
        }
        RequestRouter router = new RequestRouter();
        Route found = router.find(head, listener, snapshot);
        route = found;
        if (found == null) {
            reply = router.reply();
        } else if (passes(found.filters(), true)) {
            facts.destination = DestinationCheck.of(
                    found, Objects.requireNonNull(snapshot.routes(listener)), () -> snapshot, this, rewritten);
            if (passesDestination(facts.destination) && facts.cache != null && facts.cache.on() && !hasResponder) {
                askCache(found.upstream());
            }
        }
    }

    private boolean passesDestination(@Nullable DestinationCheck check) {
        if (check == null) {
            return true;
        }
        for (RequestFilter filter = check.next(); filter != null; filter = check.next()) {
            if (!passes(filter, true, "protects the path that the request resolves to")) {
                return false;
            }
        }
        return true;
    }

    /** The cache is asked after the last filter, so it is moved to the end of the list. */
    private void askCache(Upstream upstream) {
        facts.rewritten = rewritten;
        var sender = new CacheGate.Sender(listener, secure, trusted(), false);
        CachePreview.Effect effect = CachePreview.describe(head, facts, sender, view(), upstream, snapshot, nowNanos);
        cachedStatus = effect.status();
        filters.removeIf(filter -> filter.name().equals(CACHE));
        filters.add(new PassedFilter(
                CACHE, true, null, HeaderEdits.ofRequest(), HeaderEdits.ofResponse(), List.of(effect.text()), false));
    }

    private boolean passes(@Nullable FilterChain chain, boolean ofRoute) {
        for (int i = 0; chain != null && i < chain.size(); i++) {
            if (!passes(chain.get(i), ofRoute)) {
                return false;
            }
        }
        return true;
    }

    private boolean passes(RequestFilter filter, boolean ofRoute, String... reasons) {
        requestEdits = HeaderEdits.ofRequest();
        responseEdits = HeaderEdits.ofResponse();
        otherEffects.clear();
        otherEffects.addAll(List.of(reasons));
        LocalReply own = filter.preview(this);
        Runnable waiting = abandoned;
        if (waiting != null) {
            // Cancel the suspended request as if the client had disconnected.
            waiting.run();
            own = null;
        }
        filters.add(new PassedFilter(
                filter.name(), ofRoute, own, requestEdits, responseEdits, List.copyOf(otherEffects), waiting != null));
        facts.requestEdits.addAll(requestEdits);
        facts.responseEdits.addAll(responseEdits);
        reply = own;
        return own == null && waiting == null;
    }

    /** Returns the filters that the request would reach, in order. */
    public List<PassedFilter> filters() {
        return filters;
    }

    /** Returns the route, or null if none matches or a listener filter ends the request. */
    public @Nullable Route route() {
        return route;
    }

    /** Returns the reply that the proxy would generate, or null if the request would be forwarded. */
    public @Nullable LocalReply reply() {
        return reply;
    }

    /** Returns the status with which the cache would answer, or 0 if it would not. */
    public int cachedStatus() {
        return cachedStatus;
    }

    /** Whether a responder would answer in place of an endpoint. */
    @Override
    public boolean hasResponder() {
        return hasResponder;
    }

    /** The request as balancing policies see it. */
    public RequestView view() {
        return new BalancedRequest(head, peer, trusted);
    }

    // ---- For filters

    @Override
    public RequestHead head() {
        return head;
    }

    @Override
    public InetAddress client() {
        return ForwardedClient.of(head, trusted, peer);
    }

    @Override
    public ClientChain clientChain() {
        InetAddress client = client();
        return new ClientChain(client, snapshot.visitors(listener, client, head), proxy -> {});
    }

    @Override
    public boolean trusted() {
        return trusted != NetworkSet.NONE;
    }

    @Override
    public boolean secure() {
        return secure;
    }

    /** Returns a stand-in, because a preview verifies no credentials. */
    @Override
    public String user() {
        return "USER";
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    @Override
    public HeaderEdits requestEdits() {
        return requestEdits;
    }

    @Override
    public HeaderEdits responseEdits() {
        return responseEdits;
    }

    @Override
    public RewrittenTarget rewrite() {
        if (rewritten == null) {
            rewritten = new RewrittenTarget(head, secure);
        }
        return rewritten;
    }

    @Override
    public void explain(Supplier<String> effect) {
        otherEffects.add(effect.get());
    }

    @Override
    public void limitBody(long bytes) {
        otherEffects.add("limits the body to " + bytes + " bytes");
    }

    @Override
    public void addStage(ResponseStage stage) {
        otherEffects.add("may change the response");
    }

    @Override
    public void useErrorPages(ErrorPagesFilter pages) {
        otherEffects.add("provides error pages for "
                + pages.pages().stream().map(page -> page.statuses().toString()).collect(Collectors.joining(", ")));
    }

    @Override
    public HttpsRedirectFilter.Kind httpsRedirect() {
        return new RequestRouter().httpsRedirect(head, listener, snapshot);
    }

    @Override
    public void compress(CompressSpec spec) {
        otherEffects.add(
                spec.on() ? "compresses text for clients that accept zstd or gzip" : "keeps the response uncompressed");
    }

    @Override
    public void cache(CacheSpec spec) {
        facts.chooseCache(spec);
        if (!spec.on()) {
            otherEffects.add("keeps the request out of the cache");
        }
    }

    @Override
    public void setUser(String scheme, String name) {
        facts.user = new ScriptContext.User(scheme, name);
    }

    @Override
    public void respondWith(Responder responder) {
        hasResponder = true;
        otherEffects.add("chooses a responder");
    }

    @Override
    public void log(LogFilter which) {
        // A preview is not logged.
    }

    @Override
    public SuspendedRequest suspend(Runnable onAbandoned) {
        abandoned = onAbandoned;
        return rest -> {};
    }
}
