package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.routing.Route;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.RequestPacer;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A request that waits for a filter or for valid routes, and the place where it goes on. Used on its event loop, except {@link #resume}. */
final class HeldRequest implements SuspendedRequest {
    private final Loop loop;

    private final Runnable abandoned;
    /** Null after the client has gone. A filter may keep this object for longer, and the memory budget no longer counts it. */
    private @Nullable RequestHead head;

    private @Nullable SubrequestStream question;
    private @Nullable FilterChain chain;
    private @Nullable Route route;
    private @Nullable Consumer<RequestFilter> continuation;
    private int next;
    private boolean over;

    /** @param head a copy that later requests do not change */
    HeldRequest(Loop loop, RequestHead head, Runnable abandoned) {
        this.loop = loop;
        this.head = head;
        this.abandoned = abandoned;
    }

    /**
     * Sets where the request goes on.
     *
     * @param following index of the next filter in the chain
     * @param found the route, if the request has one already
     */
    void at(FilterChain in, int following, @Nullable Route found) {
        chain = in;
        next = following;
        route = found;
    }

    /** Sets what {@link #resume} runs. Call it in the same task of the event loop that suspended the request. */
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

    /** Whether it has not reached a filter yet, because the routes had expired or the {@link RequestPacer} held it back. */
    boolean awaitsRoutes() {
        return chain == null;
    }

    /** The client has gone. */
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

    /** Makes the memory of a subrequest count for this request's client. */
    void awaits(SubrequestStream asking) {
        question = asking;
    }

    @Nullable
    SubrequestStream question() {
        return question;
    }

    long heapBytes() {
        return (head == null ? 0 : head.bytes.length) + (question == null ? 0 : question.keptBytes());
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
