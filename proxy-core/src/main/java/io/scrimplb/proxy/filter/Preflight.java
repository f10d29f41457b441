package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.http.RequestHead;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Restricts an OPTIONS request that is exempt from a login only because of its method.
 *
 * <p>A CORS preflight carries no credentials, so it has to be let through. However, anybody can send one, and many
 * applications answer OPTIONS with the same page as GET. A browser needs only the status and a few headers (Fetch
 * Standard, 3.2), so the rest of the response is withheld, and the application gets no query, body or credentials. The
 * path is kept, because applications choose their CORS headers by path.
 */
final class Preflight implements RequestFilter {
    static final Preflight FILTER = new Preflight();

    private static final String CORS_HEADERS = "access-control-";

    /**
     * Response headers that are kept in addition to the CORS headers. Some are for WebDAV clients, which also send
     * OPTIONS before they log in.
     */
    private static final Set<String> KEPT_HEADERS = Set.of("vary", "allow", "dav", "ms-author-via", "date");

    /**
     * Removes {@code Range}, because the body of a partial response cannot be dropped, and the headers that override
     * the request method.
     */
    private static final List<HeaderEdit> REQUEST_EDITS = Stream.of(
                    "Range", "X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override")
            .map(HeaderEdit::remove)
            .toList();

    /**
     * Browsers never send these headers in a preflight. They are removed so that a session with the application cannot
     * be used to bypass the login.
     */
    private static final List<String> CREDENTIALS = List.of("cookie", "authorization");

    private Preflight() {}

    /**
     * Returns whether an OPTIONS request can be restricted. It must have no body, and must not ask for an upgrade,
     * because the response to an upgrade bypasses the response stages.
     */
    static boolean canRestrict(RequestHead head) {
        return !head.upgrade && !head.lines.chunked && head.lines.contentLength <= 0;
    }

    @Override
    public String name() {
        return "preflight";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest filtered) {
        ParsedRequest request = ParsedRequest.of(filtered);
        if (request.rewrite().markPreflight()) {
            request.explain(
                    () -> "the query is not sent to the application, and the client receives only the status and the"
                            + " CORS headers");
            REQUEST_EDITS.forEach(request::editRequest);
            CREDENTIALS.stream()
                    .filter(name -> !request.head().values(name).isEmpty())
                    .forEach(name -> request.editRequest(HeaderEdit.remove(name)));
            request.limitBody(0);
            request.addStage(Preflight::restrict);
        }
        return null;
    }

    private static void restrict(ResponseStage.Response response) {
        if (response.cause().isPresent()) {
            return;
        }
        for (HttpHeader header : response.headers()) {
            String name = header.name().toLowerCase(Locale.ROOT);
            if (HeaderEdit.kind(name) == HeaderField.OTHER
                    && !name.startsWith(CORS_HEADERS)
                    && !KEPT_HEADERS.contains(name)) {
                response.edit(HeaderEdit.remove(name));
            }
        }
        if (!response.transformBody((data, out) -> {}) && response.status() == 206) {
            throw new IllegalStateException("an application has answered a preflight request with partial content");
        }
    }
}
