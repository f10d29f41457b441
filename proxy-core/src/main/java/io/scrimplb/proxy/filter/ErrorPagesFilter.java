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
 * Replaces the proxy's error pages with an application's custom pages. The application's own responses are unchanged,
 * except for errors from a {@link #FILE_SERVER}.
 *
 * @param pages the pages, kept as strings so that applications can share them; if several match a status, the narrowest
 *     range wins
 */
public record ErrorPagesFilter(List<Page> pages) implements ResponseFilter {

    /**
     * The {@code Server} header value with which Scrimp LB's file server marks its error responses. The file server has
     * no error pages, so this filter supplies them.
     */
    public static final String FILE_SERVER = "scrimp-files";

    private static final String HTML = "text/html; charset=utf-8";

    /** A complete HTML document for a range of status codes. */
    public record Page(StatusRange statuses, String html) {}

    public ErrorPagesFilter {
        pages = pages.stream()
                .sorted(Comparator.comparingInt(
                        page -> page.statuses().to() - page.statuses().from()))
                .toList();
    }

    @Override
    public String name() {
        return "error-pages";
    }

    @Override
    public void prepareResponse(FilteredRequest request) {
        ParsedRequest parsed = ParsedRequest.of(request);
        parsed.useErrorPages(this);
        if (!parsed.head().prefersJson()) {
            request.addStage(this::replaceBareError);
        }
    }

    private void replaceBareError(ResponseStage.Response response) {
        boolean bare = response.header("Server").orElse("").equals(FILE_SERVER);
        byte[] page = bare ? pageOf(response.status()) : null;
        if (page == null) {
            return;
        }
        response.edit(HeaderEdit.set("Content-Type", HTML));
        response.edit(HeaderEdit.remove("Server"));
        response.transformBody(new ResponseStage.BodyTransformer() {
            @Override
            public void transform(ByteBuffer bare, Consumer<ByteBuffer> out) {}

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
     * Returns the reply with the custom error page for its status as the body. The reply is returned unchanged if it
     * already has a body from a filter, or a maintenance message from the operator.
     *
     * @param prefersJson whether the client prefers JSON, in which case no page is used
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
