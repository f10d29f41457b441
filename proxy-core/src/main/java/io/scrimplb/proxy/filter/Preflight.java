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
 * Makes it safe to forward a CORS preflight (an OPTIONS request) without a login.
 *
 * <p>Browsers send preflights without credentials, so they have to be let through. However, anybody can send one, and
 * many applications answer OPTIONS with the same page as GET.
 *
 * <p>The response is therefore reduced to the status and the few headers that a browser needs (Fetch Standard, 3.2).
 * The application gets no query, body or credentials. It does get the path, because CORS headers may depend on it.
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
     * The request headers to remove from a preflight: {@code Range} and the headers that override the request method.
     * {@code Range} could produce a 206 response, whose body the proxy is unable to withhold from the client.
     */
    private static final List<HeaderEdit> REQUEST_EDITS = Stream.of(
                    "Range", "X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override")
            .map(HeaderEdit::remove)
            .toList();

    /**
     * The credential headers that are removed from a CORS preflight. Preflights skip the proxy's login check, so a
     * client could otherwise use one to reach its session in the application. A browser's real preflights never have
     * these headers.
     */
    private static final List<String> CREDENTIALS = List.of("cookie", "authorization");

    private Preflight() {}

    /**
     * Returns whether an OPTIONS request may skip the login as a CORS preflight. The proxy allows that only if it can
     * keep content from passing in either direction, so the request must have no body and must not ask for a protocol
     * upgrade.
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
