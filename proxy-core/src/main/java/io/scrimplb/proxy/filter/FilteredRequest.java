package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdits;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.LogSpec;
import java.net.InetAddress;

/** A request as a filter sees it. Valid until {@link RequestFilter#apply} returns. */
public interface FilteredRequest {
    /** What the client sent. */
    RequestHead head();

    /** The client's address: the peer's, or the one that a trusted peer forwarded. */
    InetAddress client();

    /** Whether the peer is a trusted proxy, so that the request's forwarding headers count. */
    boolean trusted();

    /** Whether a parent in a tree of load balancers sent the request. */
    default boolean fromParent() {
        return false;
    }

    /** Whether the request came over TLS. */
    boolean secure();

    /** Time of the current event, as {@link System#nanoTime()}. */
    long nowNanos();

    /** Changes to the header that the application gets. */
    HeaderEdits requestEdits();

    /** Changes to the header of the application's response. They have no effect on replies of the proxy itself. */
    HeaderEdits responseEdits();

    /** Limits the request's body. A larger one ends the exchange with 413. Several limits all count. */
    void limitBody(long bytes);

    /** Sets whether the request goes to the access log. */
    void log(LogSpec which);

    /**
     * Lets the request wait. What the filter returns is ignored then, and the next filters are called after {@link
     * SuspendedRequest#resume}. Meanwhile the client may go away, so the filter must limit the time itself.
     *
     * @param abandoned called on the event loop if the client goes away first
     */
    SuspendedRequest suspend(Runnable abandoned);
}
