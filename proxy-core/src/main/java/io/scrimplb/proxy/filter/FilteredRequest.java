package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.ClientChain;
import io.scrimplb.proxy.http.ForwardedClient;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.HeaderList;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.CompressSpec;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.tls.ClientCertificate;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The request that is passed to a filter. It may be used only during that call, and only on the calling thread.
 *
 * <p>The public API is {@link #info}, {@link #client}, {@link #secure}, {@link #editRequest}, {@link #editResponse},
 * {@link #addStage}, {@link #respondWith}, {@link #limitBody}, {@link #log} and {@link #suspend}. The other methods are
 * for built-in filters, which read the raw request without allocating, and may change with any version.
 */
public abstract class FilteredRequest {
    private static final String FILE_HEADER = LocalContent.FILE_HEADER.toLowerCase(Locale.ROOT);

    /** Returns a new copy of the request as the client sent it, without any filter's edits. */
    public final RequestInfo info() {
        return copyOf(head(), client(), secure());
    }

    /** Returns the client's address. Behind a trusted proxy, this is the address that the proxy reported. */
    public abstract InetAddress client();

    /** Returns the addresses that a rule about the client has to test. */
    public abstract ClientChain clientChain();

    /** Whether the request came over TLS. */
    public abstract boolean secure();

    /** Edits a header of the request that is sent to the application. */
    public final void editRequest(HeaderEdit edit) {
        requestEdits().put(edit);
    }

    /**
     * Edits a header of the final response. The edit also applies to the proxy's own error pages, but cannot override
     * their headers, such as {@code Content-Type}.
     */
    public final void editResponse(HeaderEdit edit) {
        responseEdits().put(edit);
    }

    /** Adds a response stage. It runs after all header edits and after previously added stages. */
    public abstract void addStage(ResponseStage stage);

    /**
     * Chooses a responder to answer the request instead of an endpoint. The request must still match a route and pass
     * the remaining filters. The last call wins.
     */
    public abstract void respondWith(Responder responder);

    /**
     * Limits the size of the request body. A larger body is rejected with 413. If several limits are set, the smallest
     * applies.
     */
    public abstract void limitBody(long bytes);

    /** Sets whether the request goes to the access log. */
    public abstract void log(LogFilter which);

    /**
     * Suspends the request. The filter's return value is ignored, and the remaining filters run after {@link
     * SuspendedRequest#resume}. The filter must enforce its own timeout.
     *
     * @param abandoned called on the event loop if the client disconnects before the request is resumed
     */
    public abstract SuspendedRequest suspend(Runnable abandoned);

    /** Creates an immutable copy of a successfully parsed request head. */
    public static RequestInfo copyOf(RequestHead head, InetAddress client, boolean secure) {
        return new RequestInfo(
                head.text(0, head.methodEnd),
                head.host().toLowerCase(Locale.ROOT),
                head.text(head.pathStart, head.targetEnd),
                head.path().decodedText(),
                new HeaderList(head.lines),
                client,
                secure);
    }

    /** Returns the request head as the client sent it. */
    public abstract RequestHead head();

    /** Returns whether the peer is a trusted proxy, whose forwarding headers are accepted. */
    public abstract boolean trusted();

    /** Returns whether the client used HTTPS, either to this proxy or to a trusted proxy in front of it. */
    public final boolean isHttps() {
        return secure() || (trusted() && ForwardedClient.usedHttps(head()));
    }

    /** Whether a parent in a tree of load balancers sent the request. */
    public boolean fromParent() {
        return false;
    }

    /**
     * Returns the paths that a parent load balancer has allowed this request to access, as sent in {@link
     * LocalContent#FILE_HEADER}. Returns null if no parent sent that header.
     *
     * <p>The value may instead be a marker that asks us which path we are going to serve.
     */
    public final @Nullable String checkedByParent() {
        return fromParent() ? head().firstValue(FILE_HEADER) : null;
    }

    /** Returns whether a {@code Responder} inside the proxy will answer the request, so that no endpoint is needed. */
    public abstract boolean hasResponder();

    /** Returns the client's response to the TLS certificate request, or null if no certificate was requested. */
    public @Nullable ClientCertificate clientCertificate() {
        return null;
    }

    /** Makes the client use a new connection for future requests. Requests in progress are completed. */
    public void retireConnection() {}

    /** Records the authenticated user's name, for {@code {user}} and for scripts such as PHP pages. */
    public void setUser(String scheme, String name) {}

    /**
     * Returns the name of the user whom a filter here or on a parent load balancer has authenticated so far, with one
     * character per byte. Returns an empty string if there is none, or if a header cannot carry the name unchanged.
     */
    public abstract String user();

    /**
     * Runs {@code step} once the request has passed all filters or has been answered, so that {@link #user} is final. The
     * step must not suspend the request.
     */
    public void runAfterFilters(RequestFilter step) {}

    /**
     * Records what a filter has verified at some cost, such as a password, so that its {@link RequestFilter#review} need
     * not do so again.
     */
    public void addProof(Object proof) {}

    /** Returns whether a filter has recorded an equal proof. Only for {@link RequestFilter#review}. */
    public boolean hasProof(Object proof) {
        return false;
    }

    /** Returns how long a request under {@link RequestFilter#review} has been running. What has expired since then ends nothing. */
    public Duration age() {
        return Duration.ZERO;
    }

    /** Asks for compression of the response, or forbids it. */
    public abstract void compress(CompressSpec spec);

    /** Lets the cache answer the request, or forbids it. */
    public void cache(CacheSpec spec) {}

    /** Sets the pages for the proxy's own errors. */
    public abstract void useErrorPages(ErrorPagesFilter pages);

    /** Returns the kind of redirect to HTTPS that the request's route asks for. */
    public abstract HttpsRedirectFilter.Kind httpsRedirect();

    /** Returns the time of the current event, as a {@link System#nanoTime()} value. */
    public abstract long nowNanos();

    public abstract HeaderEdits requestEdits();

    public abstract HeaderEdits responseEdits();

    /**
     * Returns the record of this request's path and host rewrites, creating it on first use. The proxy needs this
     * record to correct the response's {@code Location} header and cookies.
     */
    public abstract RewrittenTarget rewrite();

    /**
     * Suspends this request and sends a subrequest. Any valid response counts as a success, even a 500. The subrequest
     * fails if no valid response arrives or the client disconnects.
     *
     * @param then receives the reply and returns the next filter to run; see {@link SuspendedRequest#resume}. Called
     *     exactly once, on the event loop
     */
    public final void ask(Subrequest subrequest, Function<LocalReply, RequestFilter> then) {
        ask(subrequest, null, then);
    }

    /**
     * Sends a subrequest, and suspends this request until the reply arrives.
     *
     * @param askedMethod null for an ordinary GET. Pass an HTTP method for a dry run, in which the endpoint only
     *     reports the path that it will serve
     */
    public void ask(Subrequest subrequest, @Nullable String askedMethod, Function<LocalReply, RequestFilter> then) {
        var unused = suspend(() -> {});
    }

    /** Describes the current filter's effect for {@code scrimp explain}. Does nothing for real requests. */
    public void explain(Supplier<String> effect) {}
}
