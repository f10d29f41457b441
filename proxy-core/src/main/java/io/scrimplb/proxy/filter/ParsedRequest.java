package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.tls.ClientCertificate;
import java.net.InetAddress;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the built-in filters see of a request beyond the public API. They read the parser's bytes, and so allocate nothing. */
public abstract class ParsedRequest implements FilteredRequest {
    private static final String FILE_HEADER = LocalContent.FILE_HEADER.toLowerCase(Locale.ROOT);

    /** Every request that the proxy gives to a filter is of this class. */
    public static ParsedRequest of(FilteredRequest request) {
        return (ParsedRequest) request;
    }

    /** Copies a valid head. */
    public static RequestInfo copyOf(RequestHead head, InetAddress client, boolean secure) {
        return new RequestInfo(
                head.text(0, head.methodEnd),
                head.text(head.hostStart, head.hostEnd).toLowerCase(Locale.ROOT),
                head.text(head.pathStart, head.targetEnd),
                head.path().decodedText(),
                head.lines.toList(line -> true),
                client,
                secure);
    }

    /** What the client sent. */
    public abstract RequestHead head();

    /** Whether the peer is a trusted proxy, so that the request's forwarding headers count. */
    public abstract boolean trusted();

    /** Whether the client has used HTTPS, to this proxy or to a trusted one in front. */
    public final boolean isHttps() {
        return secure() || (trusted() && ForwardedClient.cameByHttps(head()));
    }

    /** Whether a parent in a tree of load balancers sent the request. */
    public boolean fromParent() {
        return false;
    }

    /** The request's {@link LocalContent#FILE_HEADER} if it comes from a parent; else null. */
    public final @Nullable String checkedByParent() {
        return fromParent() ? head().firstValue(FILE_HEADER) : null;
    }

    /** Whether a responder answers the request instead of an endpoint. */
    public abstract boolean hasResponder();

    /** What the client has answered when its TLS handshake asked for a certificate; null if it was not asked. */
    public @Nullable ClientCertificate clientCertificate() {
        return null;
    }

    /** Makes the client use another connection for later requests. Those that have begun are served. */
    public void retireConnection() {}

    /** Asks for compression of the response, or forbids it. */
    public abstract void compress(CompressSpec spec);

    /** Sets the pages for the proxy's own errors. */
    public abstract void useErrorPages(ErrorPagesFilter pages);

    /** Whether the request will get a route that is {@linkplain io.scrimplb.proxy.spec.RouteSpec#plain served without a redirect}. */
    public abstract boolean hasPlainRoute();

    /** Time of the current event, as {@link System#nanoTime()}. */
    public abstract long nowNanos();

    public abstract HeaderEdits requestEdits();

    public abstract HeaderEdits responseEdits();

    /** Where filters put another path or host. The first call creates it, and adds it as a stage. */
    public abstract RewrittenTarget rewrite();

    /**
     * Lets the request wait for the answer to a subrequest. That has a cause only if the upstream gave none. If the client goes away, the
     * subrequest ends with an error too.
     *
     * @param then called exactly once, on the event loop; returns the rest of the filter, as for {@link SuspendedRequest#resume}
     */
    public final void ask(Subrequest question, Function<LocalReply, RequestFilter> then) {
        ask(question, null, then);
    }

    /** Sends a subrequest that only asks where a request with {@code askedMethod} would end up, or an ordinary GET if that is null. */
    public void ask(Subrequest question, @Nullable String askedMethod, Function<LocalReply, RequestFilter> then) {
        var unused = suspend(() -> {});
    }

    /** Tells people who ask about a request what the present filter does with it. Nobody asks about a real one. */
    public void explain(Supplier<String> effect) {}

    @Override
    public final RequestInfo info() {
        return copyOf(head(), client(), secure());
    }

    @Override
    public final void editRequest(HeaderEdit edit) {
        requestEdits().put(edit);
    }

    @Override
    public final void editResponse(HeaderEdit edit) {
        responseEdits().put(edit);
    }
}
