package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.balance.RequestView;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.ParsedRequest;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.ResponseStage;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.IdentityHeaders.Sender;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.CompiledListener;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyTrust;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.routing.Snapshot;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.transport.TrustedNetworks;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the route of a request that nobody has sent, and what its filters would do. Takes the way of {@link FilterRunner}, with the same
 * router and filters, but counts nothing. Any thread; not thread-safe.
 */
public final class RequestPreview extends ParsedRequest {
    private final Snapshot snapshot;
    private final ListenerHandle listener;
    private final RequestHead head;
    private final InetAddress peer;
    private final boolean secure;
    private final TrustedNetworks trusted;
    private final List<PassedFilter> filters = new ArrayList<>();
    private @Nullable Route route;
    private @Nullable LocalReply reply;
    private boolean hasResponder;
    private @Nullable RewrittenTarget rewritten;

    // What the current filter has done.
    private HeaderEdits requestEdits = HeaderEdits.ofRequest();
    private HeaderEdits responseEdits = HeaderEdits.ofResponse();
    private final List<String> otherEffects = new ArrayList<>();
    private @Nullable Runnable abandoned;

    /**
     * What a filter would do.
     *
     * @param route whether it belongs to the route, and not to the listener
     * @param reply with which it would end the request; null if it lets the request pass
     * @param otherEffects what else it does, in words
     * @param suspends whether the request would wait for something. What comes after that is not known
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
     * @param head a valid head
     * @param peer who would send the request
     * @param secure whether it would come over TLS
     */
    public RequestPreview(
            Snapshot snapshot, ListenerHandle listener, RequestHead head, InetAddress peer, boolean secure) {
        this.snapshot = snapshot;
        this.listener = listener;
        this.head = head;
        this.peer = peer;
        this.secure = secure;
        this.trusted = snapshot.trusted().contains(peer) ? snapshot.trusted() : TrustedNetworks.NONE;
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
            passDestination(DestinationCheck.of(
                    found, Objects.requireNonNull(snapshot.routes(listener)), () -> snapshot, this, rewritten));
        }
    }

    private void passDestination(@Nullable DestinationCheck check) {
        if (check == null) {
            return;
        }
        for (RequestFilter filter = check.next(); filter != null; filter = check.next()) {
            if (!passes(filter, true, "protects the path that the request resolves to")) {
                return;
            }
        }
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
            // As if the client had gone.
            waiting.run();
            own = null;
        }
        filters.add(new PassedFilter(
                filter.name(), ofRoute, own, requestEdits, responseEdits, List.copyOf(otherEffects), waiting != null));
        reply = own;
        return own == null && waiting == null;
    }

    /** The filters that the request would come to, in their order. */
    public List<PassedFilter> filters() {
        return filters;
    }

    /** The route; null if there is none, or if a filter of the listener ends the request. */
    public @Nullable Route route() {
        return route;
    }

    /** The reply of the proxy itself; null if the request would go to the application. */
    public @Nullable LocalReply reply() {
        return reply;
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
    public boolean trusted() {
        return trusted != TrustedNetworks.NONE;
    }

    @Override
    public boolean secure() {
        return secure;
    }

    @Override
    public long nowNanos() {
        return System.nanoTime();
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
    public boolean hasPlainRoute() {
        return new RequestRouter().findsPlainRoute(head, listener, snapshot);
    }

    @Override
    public void compress(CompressSpec spec) {
        otherEffects.add(
                spec.on() ? "compresses text for clients that accept zstd or gzip" : "keeps the response uncompressed");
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
