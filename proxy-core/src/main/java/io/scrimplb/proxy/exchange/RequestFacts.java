package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.RewrittenTarget;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestIds;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.upstream.Upstream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Properties of a request that are needed after its head has been overwritten by the next one. Used again for each request. */
public final class RequestFacts {
    private final byte[] requestId = new byte[RequestIds.MAX_FOREIGN_LENGTH];
    private int requestIdLength;

    /** Whether the client speaks HTTP/1.1 or HTTP/2, and so understands chunks, interim responses and trailers. */
    public boolean modern;

    public boolean keepAlive;
    public boolean isHead;
    public boolean wantsTrailers;

    /** Whether the client sends its body only after a 100 response. */
    boolean expectsContinue;

    public boolean prefersJson;

    /** Changes to the headers of the request and of the application's final response. */
    final HeaderEdits requestEdits = HeaderEdits.ofRequest();

    final HeaderEdits responseEdits = HeaderEdits.ofResponse();

    /** The response stages that filters have added; null for none. */
    @Nullable
    ResponsePipeline stages;

    /** Answers in place of an endpoint, set by filters; null for none. */
    @Nullable
    Responder responder;

    /** The application's pages for errors of the proxy, set by filters; null for none. */
    @Nullable
    ErrorPagesFilter errorPages;

    /** The path and host that the application gets, set by filters; null for the client's. */
    @Nullable
    RewrittenTarget rewritten;

    /**
     * The check of the request's destination, which follows the filters of the route. It is null if no check is needed,
     * or if the request has not got that far.
     */
    @Nullable
    DestinationCheck destination;

    /** Whether the request only asks where it would end up. It has skipped the filters, so no application may execute it. */
    boolean isQuestion;

    /** Limit for the body, set by filters. */
    long maxBodyBytes;

    /** Which requests of the application go to the access log, set by filters. */
    LogFilter logged = LogFilter.ALL;

    /** Whether the request logs its connection in (NTLM, Negotiate), so that the connection must not serve other clients. */
    boolean connectionLogin;

    /** The protocol that the client asks to switch to, as it wrote it; empty for none. */
    String upgrade = "";

    /** Whether a parent in a tree of load balancers sent the request. */
    boolean fromParent;

    /** The client that a trusted peer named, as text; null if the peer is not trusted. */
    byte @Nullable [] forwardedClient;

    /** The only address to write into {@code X-Forwarded-For} of a trusted peer; null to add the peer to what it sent. */
    byte @Nullable [] treeClient;

    /** Notes the request's client and its place in a tree. The top decides who the client is; the levels below don't know its trusted proxies. */
    void inTree(boolean sentByParent, Upstream to, InetAddress client, boolean trusted) {
        fromParent = sentByParent;
        if (trusted) {
            forwardedClient = ClientPeer.literal(client).getBytes(StandardCharsets.US_ASCII);
            treeClient = fromParent || to.levelsBelow() > 0 ? forwardedClient : null;
        }
    }

    /** Bytes of heap for the parts whose size a client can choose. */
    int keptBytes() {
        return upgrade.length()
                + requestEdits.bytes()
                + responseEdits.bytes()
                + (rewritten == null ? 0 : rewritten.keptBytes())
                + (destination == null ? 0 : destination.keptBytes());
    }

    /** Frees those parts when the exchange has ended. */
    void drop() {
        if (stages != null) {
            stages.close();
            stages = null;
        }
        responder = null;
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

    /** Whether the request logs its connection in (NTLM, Negotiate). That connection must not serve other clients. */
    public boolean logsIn() {
        return connectionLogin;
    }

    public void take(RequestHead head, RequestIds ids) {
        modern = head.minorVersion == 1;
        keepAlive = head.keepAlive();
        isHead = head.methodIs("HEAD");
        // HTTP/2 frames trailers separately, so every client can read them.
        wantsTrailers = head.wantsTrailers || head.http2;
        expectsContinue = head.expectsContinue && head.hasBody();
        prefersJson = head.prefersJson();
        requestEdits.clear();
        responseEdits.clear();
        maxBodyBytes = Long.MAX_VALUE;
        fromParent = false;
        isQuestion = false;
        treeClient = null;
        forwardedClient = null;
        logged = LogFilter.ALL;
        connectionLogin = head.connectionLogin;
        upgrade = head.upgrade ? head.value(head.upgradeLine) : "";
        requestIdLength = requestId(head, ids);
    }

    /** Uses the client's request id if it is acceptable, else a new one. */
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
        ids.next(requestId, 0);
        return RequestIds.LENGTH;
    }

    /** Changes to the header of the application's final response; null for none. */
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
