package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Refuses requests for a scheme or a host that this connection does not serve (421; RFC 9110, 15.5.20). */
public final class MisdirectedFilter implements RequestFilter {
    private final @Nullable Predicate<String> passedThrough;

    /**
     * Creates the filter.
     *
     * <p>The proxy should never see a decrypted request for a host that uses TLS passthrough. However, a client may
     * send one over a connection that it opened for another host (RFC 9113, 9.1.1). The filter refuses such requests.
     *
     * @param passedThrough tests whether a host uses TLS passthrough; null if there are no such hosts
     */
    public MisdirectedFilter(@Nullable Predicate<String> passedThrough) {
        this.passedThrough = passedThrough;
    }

    @Override
    public String name() {
        return "misdirected";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        RequestHead head = request.head();
        if (head.absoluteTarget && !request.trusted() && head.httpsTarget != request.secure()) {
            return LocalReply.MISDIRECTED;
        }
        boolean passed = passedThrough != null && request.secure() && passedThrough.test(head.host());
        return passed ? LocalReply.MISDIRECTED : null;
    }
}
