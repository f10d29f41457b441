package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestIds;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a request that are needed until its exchange ends. The next request overwrites the parsed request
 * head, so these properties are copied here. Instances of this class are reused.
 */
public final class RequestFacts {
    private final byte[] requestId = new byte[RequestIds.MAX_FOREIGN_LENGTH];
    private int requestIdLength;

    /**
     * Whether the client uses HTTP/1.1 or later. An HTTP/1.0 client does not understand chunked bodies, interim
     * responses or trailers.
     */
    public boolean atLeastHttp11;

    public boolean keepAlive;
    public boolean isHead;
    public boolean wantsTrailers;

    /** Whether the client sends its body only after a 100 response. */
    boolean expectsContinue;

    public boolean prefersJson;

    /** Whether a browser is loading a page. */
    boolean wantsPage;

    /** Whether the client asks for server-sent events, whose first byte may come with the first event. */
    boolean wantsEvents;

    /** The changes to make to the request's headers before it is forwarded. */
    final HeaderEdits requestEdits = HeaderEdits.ofRequest();

    final HeaderEdits responseEdits = HeaderEdits.ofResponse();

    /** The response stages that filters have added; null for none. */
    @Nullable
    ResponsePipeline stages;

    /** The responder that a filter chose instead of an endpoint, or null. */
    @Nullable
    Responder responder;

    /** The application's custom pages for proxy errors, or null if no filter has set any. */
    @Nullable
    ErrorPagesFilter errorPages;

    /** The path and host as rewritten by filters, or null if they are unchanged. */
    @Nullable
    RewrittenTarget rewritten;

    /**
     * The access check for the request's final path, after any rewrites. Null until the route's filters have run, and
     * also if no check is needed.
     */
    @Nullable
    DestinationCheck destination;

    /**
     * Whether this is an internal query for the path actually served, such as {@code /docs/index.html} for {@code
     * /docs/}. Such queries bypass the access filters and must never reach an application.
     */
    boolean isPathQuery;

    /** What the filters have decided about the cache, or null if none has. */
    @Nullable
    CacheSpec cache;

    /** What the cache has done with the request, or null. */
    @Nullable
    CacheOutcome cacheOutcome;

    /** Whether the cache has sent this request, so that its response may go to any number of clients. */
    boolean isFetch;

    /** Whether the request was redirected to HTTPS, where it has no route either. */
    boolean isUnrouted;

    /** Whether the response is only for the clients that pass a filter. */
    boolean isProtected;

    /** Whether the request has a body that could reach a protected page, if the application took it for a request. */
    boolean bodyMayBypassFilters;

    /** The maximum body size, set by filters. */
    long maxBodyBytes;

    /** The user whom a filter has authenticated, or null. */
    ScriptContext.@Nullable User user;

    /** See {@link io.scrimplb.proxy.filter.FilteredRequest#addProof}. */
    final List<Object> proofs = new ArrayList<>(0);

    /** The steps to run after the last filter, or null for none. */
    @Nullable
    List<RequestFilter> lastSteps;

    final PublicLocation location = new PublicLocation();

    /** Selects the requests that are written to the access log. Set by filters. */
    LogFilter logged = LogFilter.ALL;

    /**
     * Whether the request uses connection-based authentication (NTLM, Negotiate), so that its endpoint connection must
     * not be shared.
     */
    boolean connectionLogin;

    /** The client's {@code Upgrade} value, or empty if no upgrade was requested. */
    String upgrade = "";

    /** Whether a parent in a tree of load balancers sent the request. */
    boolean fromParent;

    /**
     * If the request came through a trusted proxy, the client address that the proxy reported, as text. Otherwise null.
     */
    byte @Nullable [] forwardedClient;

    /**
     * The client address to send as the only value of {@code X-Forwarded-For}, or null to build the header as usual.
     * Used when a request passes through a chain of our own load balancers.
     */
    byte @Nullable [] soleForwardedFor;

    /**
     * Records whether a parent load balancer sent the request, and which client address to forward. In a chain, only
     * the outermost load balancer can identify the client. The others forward that address unchanged.
     */
    void recordForwarding(boolean sentByParent, Upstream to, InetAddress client, boolean trusted) {
        fromParent = sentByParent;
        if (trusted) {
            forwardedClient = ClientAddresses.text(client).getBytes(StandardCharsets.US_ASCII);
            // The other entries may have been made up by the client.
            soleForwardedFor = isFetch || fromParent || to.levelsBelow() > 0 ? forwardedClient : null;
        }
    }

    /** Lets a filter turn the cache on or off. If several filters match, "off" wins. */
    void chooseCache(CacheSpec spec) {
        if (cache == null || cache.on()) {
            cache = spec;
        }
    }

    /** Makes this the request with which the cache fetches a response for another request. Call after {@link #take}. */
    void inherit(RequestFacts leader, RequestHead head, RequestIds ids) {
        isFetch = true;
        requestEdits.addAll(leader.requestEdits);
        rewritten = leader.rewritten;
        destination = leader.destination;
        isProtected = leader.isProtected;
        maxBodyBytes = leader.maxBodyBytes;
        if (head.requestIdLine < 0) {
            System.arraycopy(leader.requestId, 0, requestId, 0, leader.requestIdLength);
        } else {
            // An application may put the ID into its page, so a client must not choose it.
            ids.writeNext(requestId, 0);
        }
        requestIdLength = RequestIds.LENGTH;
    }

    /** Returns {@link #stages}, creating it on first use. */
    ResponsePipeline pipeline(ExchangeResources resources) {
        if (stages == null) {
            stages = new ResponsePipeline(resources);
        }
        return stages;
    }

    /**
     * Sets the {@link ScriptContext} header if the request may reach a script, or if a child load balancer needs it to
     * learn the user. Call after {@link #recordForwarding}.
     */
    void addScriptContext(RequestHead head, ClientPeer peer, Upstream to) {
        String ofParent = fromParent ? head.firstValue(ScriptContext.HEADER.toLowerCase(Locale.ROOT)) : null;
        boolean passesUserOn = (user != null || ofParent != null) && to.levelsBelow() > 0;
        if (!to.mayRunScripts() && !passesUserOn) {
            if (ofParent != null) {
                requestEdits.put(HeaderEdit.remove(ScriptContext.HEADER));
            }
            return;
        }
        InetSocketAddress client = peer.addresses().client();
        ScriptContext context = new ScriptContext(
                head.protocol(),
                client == null ? "" : Integer.toString(client.getPort()),
                ClientAddresses.text(peer.local().getAddress()),
                maxBodyBytes != Long.MAX_VALUE,
                user == null ? ScriptContext.User.NOBODY : user,
                rewritten == null ? ScriptContext.Mount.ROOT : rewritten.mount(head));
        if (ofParent != null) {
            context = ScriptContext.parse(ofParent).followedBy(context);
        }
        requestEdits.put(HeaderEdit.set(ScriptContext.HEADER, context.format()));
    }

    /** Returns the heap used by the fields whose size the client controls. */
    int keptBytes() {
        return upgrade.length()
                + requestEdits.bytes()
                + responseEdits.bytes()
                + (rewritten == null ? 0 : rewritten.keptBytes())
                + (destination == null ? 0 : destination.keptBytes());
    }

    /** Releases the per-request data after the exchange has ended. */
    void drop() {
        if (stages != null) {
            stages.close();
            stages = null;
        }
        location.clear();
        lastSteps = null;
        proofs.clear();
        responder = null;
        user = null;
        errorPages = null;
        rewritten = null;
        destination = null;
        upgrade = "";
        requestEdits.clear();
        responseEdits.clear();
    }

    /** Whether the client asks to switch to another protocol. Only HTTP/1.1 connections can do that. */
    public boolean upgrades() {
        return !upgrade.isEmpty();
    }

    /**
     * Returns whether the request uses connection-based authentication (NTLM, Negotiate). Its endpoint connection must
     * then not be shared.
     */
    public boolean logsIn() {
        return connectionLogin;
    }

    public void take(RequestHead head, RequestIds ids) {
        atLeastHttp11 = head.minorVersion == 1;
        keepAlive = head.keepAlive();
        isHead = head.methodIs("HEAD");
        // An HTTP/1.1 client gets response trailers only if it asks for them. In HTTP/2, every client supports them.
        wantsTrailers = head.wantsTrailers || head.http2;
        expectsContinue = head.expectsContinue && head.hasBody();
        prefersJson = head.prefersJson();
        wantsPage = head.asksForHtml();
        wantsEvents = head.acceptsOnlyEvents();
        requestEdits.clear();
        responseEdits.clear();
        maxBodyBytes = Long.MAX_VALUE;
        fromParent = false;
        isPathQuery = false;
        cache = null;
        cacheOutcome = null;
        isFetch = false;
        isUnrouted = false;
        isProtected = false;
        bodyMayBypassFilters = false;
        user = null;
        soleForwardedFor = null;
        forwardedClient = null;
        logged = LogFilter.ALL;
        connectionLogin = head.connectionLogin;
        upgrade = head.upgrade ? head.value(head.upgradeLine) : "";
        requestIdLength = requestId(head, ids);
    }

    /**
     * Stores the client's request ID if it is acceptable, or otherwise generates an ID. Returns the length of the ID.
     */
    private int requestId(RequestHead head, RequestIds ids) {
        int line = head.requestIdLine;
        if (line >= 0) {
            int from = head.lines.valueStart[line];
            int size = head.lines.valueEnd[line] - from;
            if (RequestIds.acceptable(head.bytes, from, size)) {
                System.arraycopy(head.bytes, from, requestId, 0, size);
                return size;
            }
        }
        ids.writeNext(requestId, 0);
        return RequestIds.LENGTH;
    }

    /** Returns the header edits for the application's final response, or null if there are none. */
    public @Nullable HeaderEdits responseEdits() {
        return responseEdits.count() == 0 ? null : responseEdits;
    }

    /** Whether a response switches to the protocol that the client asked for. */
    boolean askedFor(ResponseHead head) {
        return !upgrade.isEmpty() && head.upgradeLine >= 0 && upgrade.equalsIgnoreCase(head.value(head.upgradeLine));
    }

    public void putRequestId(HeadBuffer out) {
        out.put(requestId, 0, requestIdLength);
    }

    public String requestId() {
        return new String(requestId, 0, requestIdLength, StandardCharsets.US_ASCII);
    }
}
