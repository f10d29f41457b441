package io.scrimplb.proxy.filter;

/** A request that a filter has suspended, for example to wait for another server's response. */
public interface SuspendedRequest {
    /**
     * Resumes the request. Does nothing if it was already resumed or the client has disconnected. May be called from
     * any thread.
     *
     * @param rest the filter's continuation, which can answer the request, edit headers or suspend it again like any
     *     filter
     */
    void resume(RequestFilter rest);
}
