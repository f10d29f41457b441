package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.transport.loop.Footprint;
import io.scrimplb.proxy.transport.loop.Loop;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A suspended request, for example one whose filter is waiting for an authentication server. It remembers where in the
 * filter chain to continue. All methods except {@link #resume} must be called on the request's event loop.
 */
final class HeldRequest implements SuspendedRequest {
    private final Loop loop;

    private final Runnable abandoned;
    /**
     * The request head. Set to null when the client disconnects, so that the memory is freed even if a filter still
     * refers to this object.
     */
    private @Nullable RequestHead head;

    private @Nullable SubrequestStream subrequestStream;
    private @Nullable FilterChain chain;
    private @Nullable Route route;
    private @Nullable Consumer<RequestFilter> continuation;
    private int next;
    private boolean over;

    /** @param head a copy of the request head, which later requests do not overwrite */
    HeldRequest(Loop loop, RequestHead head, Runnable abandoned) {
        this.loop = loop;
        this.head = head;
        this.abandoned = abandoned;
    }

    /**
     * Sets the position at which the request resumes.
     *
     * @param following the index of the next filter in the chain
     * @param found the route, or null if the request has not been routed yet
     */
    void setResumePoint(FilterChain in, int following, @Nullable Route found) {
        chain = in;
        next = following;
        route = found;
    }

    /**
     * Sets the callback that {@link #resume} will schedule. Call this before returning to the event loop, because the
     * request may be resumed in the very next task.
     */
    void onResume(Consumer<RequestFilter> action) {
        continuation = action;
    }

    @Override
    public void resume(RequestFilter rest) {
        loop.executor().execute(() -> {
            if (!over) {
                over = true;
                loop.tick();
                Objects.requireNonNull(continuation).accept(rest);
            }
        });
    }

    /**
     * Returns true if the request was suspended before any filter ran. This happens when the routing table is out of
     * date, or the request {@linkplain ClientStream#startDelayNanos must wait}.
     */
    boolean awaitsRoutes() {
        return chain == null;
    }

    /** Cancels the request because the client has disconnected. */
    void abandon() {
        if (!over) {
            over = true;
            head = null;
            abandoned.run();
        }
    }

    RequestHead head() {
        return Objects.requireNonNull(head);
    }

    /** Records that this request is waiting for a subrequest. The subrequest's memory is charged to this request. */
    void setSubrequest(SubrequestStream asking) {
        subrequestStream = asking;
    }

    @Nullable
    SubrequestStream subrequestStream() {
        return subrequestStream;
    }

    long heapBytes() {
        return (head == null ? 0 : Footprint.HELD_REQUEST + head.bytes.length + head.lines.indexBytes())
                + (subrequestStream == null ? 0 : subrequestStream.keptBytes());
    }

    FilterChain chain() {
        return Objects.requireNonNull(chain);
    }

    int next() {
        return next;
    }

    @Nullable
    Route route() {
        return route;
    }
}
