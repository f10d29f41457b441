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
 * Restricts an OPTIONS request that is exempt from a login only because of its method. A CORS preflight carries no credentials, so it has to
 * pass, but anybody can send one, and many programs answer OPTIONS as they answer GET. A preflight needs only a status and a few headers
 * (Fetch Standard, 3.2). So the application gets no query, body or credentials, and the client gets nothing else of the response.
 * The path has to stay, because applications choose their CORS headers by it.
 */
final class Preflight implements RequestFilter {
    static final Preflight FILTER = new Preflight();

    private static final String CORS_HEADERS = "access-control-";

    /** The other headers that pass. WebDAV clients also send OPTIONS before they log in. */
    private static final Set<String> KEPT_HEADERS = Set.of("vary", "allow", "dav", "ms-author-via", "date");

    /** The body of a partial response could not be dropped, and the other headers would turn the request into another method. */
    private static final List<HeaderEdit> REQUEST_EDITS = Stream.of(
                    "Range", "X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override")
            .map(HeaderEdit::remove)
            .toList();

    /** A browser sends none of these in a preflight. Without them, a session in the application cannot take the place of the login. */
    private static final List<String> CREDENTIALS = List.of("cookie", "authorization");

    private Preflight() {}

    /** Whether an OPTIONS request can be restricted. The response to an upgrade passes no stage. */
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
            request.explain(() -> "the application gets no query, and the client only the status and the CORS headers");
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
