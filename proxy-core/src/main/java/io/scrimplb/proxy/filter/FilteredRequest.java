package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import java.net.InetAddress;

/** The request that is passed to a filter. It may be used only during that call, and only on the calling thread. */
public interface FilteredRequest {
    /** Returns a new copy of the request as the client sent it, without any filter's edits. */
    RequestInfo info();

    /** Returns the client's address. Behind a trusted proxy, this is the address that the proxy reported. */
    InetAddress client();

    /** Whether the request came over TLS. */
    boolean secure();

    /** Edits a header of the request that is sent to the application. */
    void editRequest(HeaderEdit edit);

    /**
     * Edits a header of the final response. The edit also applies to the proxy's own error pages, but cannot override
     * their headers, such as {@code Content-Type}.
     */
    void editResponse(HeaderEdit edit);

    /** Adds a response stage. It runs after all header edits and after previously added stages. */
    void addStage(ResponseStage stage);

    /**
     * Chooses a responder to answer the request instead of an endpoint. The request must still match a route and pass
     * the remaining filters. The last call wins.
     */
    void respondWith(Responder responder);

    /**
     * Limits the size of the request body. A larger body is rejected with 413. If several limits are set, the smallest
     * applies.
     */
    void limitBody(long bytes);

    /** Sets whether the request goes to the access log. */
    void log(LogFilter which);

    /**
     * Suspends the request. The filter's return value is ignored, and the remaining filters run after {@link
     * SuspendedRequest#resume}. The filter must enforce its own timeout.
     *
     * @param abandoned called on the event loop if the client disconnects before the request is resumed
     */
    SuspendedRequest suspend(Runnable abandoned);
}
