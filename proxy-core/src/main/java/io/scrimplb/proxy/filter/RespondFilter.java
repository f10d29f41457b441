package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.RespondSpec;
import org.jspecify.annotations.Nullable;

/** Sends the fixed response defined by a {@link RespondSpec}. */
final class RespondFilter implements RequestFilter {
    /**
     * Maximum length of a {@code Location} value. A longer value would exceed the header limits of clients and caches.
     */
    private static final int MAX_LOCATION_CHARS = 16 * 1024;

    private static final LocalReply NO_CHALLENGE = LocalReply.of(404);

    private final LocalReply reply;
    private final @Nullable ValueTemplate location;

    RespondFilter(RespondSpec spec) {
        reply = spec.body().isEmpty()
                ? LocalReply.of(spec.status())
                : LocalReply.of(spec.status(), spec.type(), spec.body());
        location = spec.location().isEmpty()
                ? null
                : ValueTemplate.parse(new HttpHeader("Location", spec.location()).value());
    }

    @Override
    public String name() {
        return "respond";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
        RequestHead head = ParsedRequest.of(request).head();
        if (RequestPath.isWithin(head.path().decoded(), AcmeChallengeFilter.PATH, false)) {
            return NO_CHALLENGE;
        }
        if (location == null) {
            return reply;
        }
        String target = location.expand(head, request.client(), MAX_LOCATION_CHARS);
        return target == null ? LocalReply.TARGET_TOO_LONG : reply.withHeader("Location", target);
    }
}
