package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import org.jspecify.annotations.Nullable;

/** Sends the fixed response defined by a {@link RespondSpec}. */
final class RespondFilter implements RequestFilter {
    /**
     * Maximum length of a {@code Location} value. A longer value would exceed the header limits of clients and caches.
     */
    private static final int MAX_LOCATION_CHARS = 16 * 1024;

    private static final LocalReply NO_CHALLENGE =
            new LocalReply(404, ErrorCause.UNKNOWN_HOST, "this path is reserved for certificate authorities", 0);
    private static final LocalReply NO_USER =
            new LocalReply(403, ErrorCause.NOT_ALLOWED, "this page is only for users who have logged in", 0);

    private final LocalReply reply;
    private final boolean refuses;
    private final @Nullable ValueTemplate location;

    RespondFilter(RespondSpec spec) {
        refuses = spec.protection() == Protection.ACCESS;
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
        RequestHead head = request.head();
        if (RequestPath.isWithin(head.path().decoded(), AcmeChallengeFilter.PATH, false)) {
            return NO_CHALLENGE;
        }
        if (location == null) {
            return reply;
        }
        String user = location.needsUser() ? RequestPath.encode(request.user(), "") : "";
        if (location.needsUser() && user.isEmpty()) {
            // Without a name, /{user}/{path} would begin with "//" and lead to a host of the client's choice.
            return NO_USER;
        }
        String target = location.expand(head, request.client(), user, MAX_LOCATION_CHARS);
        return target == null ? LocalReply.TARGET_TOO_LONG : reply.withHeader("Location", target);
    }

    @Override
    public @Nullable LocalReply review(FilteredRequest request) {
        return refuses ? apply(request) : null;
    }
}
