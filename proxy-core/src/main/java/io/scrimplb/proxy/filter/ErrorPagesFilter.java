package io.scrimplb.proxy.filter;

import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.StatusRange;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shows the error pages configured for an application when the proxy or the built-in file server generates an error.
 *
 *
 * @param pages the error pages. If several match a status, the page with the narrowest status range is used
 * @param replacesOwn whether the pages also replace the application's own error responses, if the request's {@code Accept} header names {@code text/html}
 */
public record ErrorPagesFilter(List<Page> pages, boolean replacesOwn) implements ResponseFilter {

    /**
     * The {@code Server} header value in error responses from the built-in file server. The file server has no error
     * pages of its own, so this filter supplies them.
     */
    public static final String FILE_SERVER = "scrimp-files";

    private static final String HTML = "text/html; charset=utf-8";

    /** The headers that describe or restrict the body that a page replaces. */
    private static final List<String> BODY_HEADERS = List.of(
            "Server", "Content-Encoding", "Content-Disposition", "Content-Security-Policy", "ETag", "Last-Modified");

    /** A complete HTML document for a range of status codes. */
    public record Page(StatusRange statuses, String html) {}

    public ErrorPagesFilter {
        pages = pages.stream()
                .sorted(Comparator.comparingInt(
                        page -> page.statuses().to() - page.statuses().from()))
                .toList();
    }

    /** Creates a filter that leaves the application's own error responses unchanged. */
    public ErrorPagesFilter(List<Page> pages) {
        this(pages, false);
    }

    @Override
    public String name() {
        return "error-pages";
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        request.useErrorPages(this);
        if (!request.head().prefersJson()) {
            boolean includingOwn = replacesOwn && request.head().asksForHtml();
            request.addStage(response -> replaceError(response, includingOwn));
        }
    }

    private void replaceError(ResponseStage.Response response, boolean includingOwn) {
        boolean bare = response.header("Server").orElse("").equals(FILE_SERVER);
        boolean own = includingOwn && response.cause().isEmpty();
        byte[] page = bare || own ? pageOf(response.status()) : null;
        if (page == null) {
            return;
        }
        response.edit(HeaderEdit.set("Content-Type", HTML));
        BODY_HEADERS.forEach(name -> response.edit(HeaderEdit.remove(name)));
        response.transformBody(new ResponseStage.BodyTransformer() {
            @Override
            public void transform(ByteBuffer replaced, Consumer<ByteBuffer> out) {}

            @Override
            public void finish(Consumer<ByteBuffer> out) {
                out.accept(ByteBuffer.wrap(page));
            }
        });
    }

    private byte @Nullable [] pageOf(int status) {
        for (Page page : pages) {
            if (page.statuses().contains(status)) {
                return page.html().getBytes(StandardCharsets.UTF_8);
            }
        }
        return null;
    }

    /**
     * Adds the matching custom error page to a reply. Leaves the reply unchanged if it already has a body or a custom
     * maintenance message.
     *
     * @param prefersJson whether the client prefers JSON, in which case no page is added
     */
    public LocalReply page(LocalReply reply, boolean prefersJson) {
        ByteBuffer body = reply.body();
        if (prefersJson || (body != null && body.hasRemaining()) || MaintenanceFilter.hasOwnMessage(reply)) {
            return reply;
        }
        byte[] page = pageOf(reply.status());
        return page == null ? reply : reply.withBody(HTML, page);
    }
}
