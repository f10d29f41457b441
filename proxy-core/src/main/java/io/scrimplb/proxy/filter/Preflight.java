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
 * Lets a CORS preflight request bypass the login safely.
 *
 * <p>Browsers never send credentials with a preflight, so a login cannot be required. But many applications treat
 * OPTIONS like GET, so a fake preflight could fetch a protected page.
 *
 * <p>This filter removes the request's query, body and credentials. The path is kept, because CORS rules may depend on
 * it. The response is reduced to the status and the headers that browsers need (Fetch Standard, 3.2).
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
     * CORS preflights need no login, so we remove headers that an attacker could abuse. A method override could turn
     * the request into a DELETE. {@code Range} could leak content, because we cannot strip the body of a 206 response.
     */
    private static final List<HeaderEdit> REQUEST_EDITS = Stream.of(
                    "Range", "X-HTTP-Method-Override", "X-HTTP-Method", "X-Method-Override")
            .map(HeaderEdit::remove)
            .toList();

    /**
     * CORS preflights skip the proxy's login, so we strip these headers to keep them anonymous to the application.
     * Browsers never send them in a real preflight.
     */
    private static final List<String> CREDENTIALS = List.of("cookie", "authorization");

    private Preflight() {}

    /**
     * Returns whether an OPTIONS request is safe to treat as a CORS preflight. Preflights skip the login, so they must
     * not exchange data through a body or a protocol upgrade.
     */
    static boolean canRestrict(RequestHead head) {
        return !head.upgrade && !head.lines.chunked && head.lines.contentLength <= 0;
    }

    @Override
    public String name() {
        return "preflight";
    }

    @Override
    public @Nullable LocalReply apply(FilteredRequest request) {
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
