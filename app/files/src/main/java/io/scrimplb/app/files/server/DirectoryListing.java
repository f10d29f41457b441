package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.RequestPath;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Renders a directory listing that shows only the entries that a client may fetch. The page is rendered piece by piece
 * as the client reads it, so that only the names stay in memory.
 */
final class DirectoryListing implements Body {

    /** Maximum number of listed entries. The limit exists because names are sorted in memory. */
    private static final int MAX_NAMES = 10_000;

    private static final int PIECE_CHARS = 16 * 1024;

    /** Estimated heap use of a name, excluding its characters. */
    private static final int NAME_OVERHEAD_BYTES = 48;

    private final String path;
    private final DocumentRoot root;
    private final Resolver resolver;
    private final List<String> names;
    private int next;

    private DirectoryListing(Entry directory, DocumentRoot root, Resolver resolver) throws IOException {
        this.path = directory.path();
        this.root = root;
        this.resolver = resolver;
        this.names = root.names(directory, MAX_NAMES + 1);
        Collections.sort(names);
    }

    static Response of(Entry directory, DocumentRoot root, Resolver resolver) throws IOException {
        DirectoryListing listing = new DirectoryListing(directory, root, resolver);
        ByteBuf start = listing.read();
        List<HttpHeader> headers = List.of(new HttpHeader("Content-Type", "text/html; charset=utf-8"));
        return listing.hasMore()
                ? new Response(Response.head(200, headers, -1), start, listing)
                : new Response(Response.head(200, headers, start.readableBytes()), start, null);
    }

    @Override
    public ByteBuf read() throws IOException {
        StringBuilder html = new StringBuilder(next == 0 ? heading() : "");
        int end = html.length() + PIECE_CHARS;
        while (hasMore() && html.length() < end) {
            Optional<Entry> entry = find(root, path + names.get(next++));
            if (entry.isPresent() && resolver.maySend(entry.get())) {
                row(entry.get(), html);
            }
        }
        if (!hasMore()) {
            html.append("</table>\n")
                    .append(names.size() > MAX_NAMES ? "<p>There are more files than can be listed.\n" : "");
        }
        return Response.text(html.toString());
    }

    @Override
    public boolean hasMore() {
        return next < Math.min(names.size(), MAX_NAMES);
    }

    @Override
    public long heldBytes() {
        return names.stream()
                .mapToLong(name -> NAME_OVERHEAD_BYTES + name.length())
                .sum();
    }

    private String heading() {
        String title = escape(path);
        return "<!doctype html>\n<meta name=\"viewport\" content=\"width=device-width\">\n<title>" + title
                + "</title>\n<style>td{padding-right:2em}td:nth-child(2){text-align:right}</style>\n<h1>"
                + title + "</h1>\n<table>\n" + (path.equals("/") ? "" : "<tr><td><a href=\"../\">../</a>\n");
    }

    private static Optional<Entry> find(DocumentRoot root, String path) throws IOException {
        try {
            return root.find(path);
        } catch (AccessDeniedException denied) {
            return Optional.empty();
        }
    }

    private static void row(Entry entry, StringBuilder html) {
        String name = entry.name() + (entry.isDirectory() ? "/" : "");
        html.append("<tr><td><a href=\"" + RequestPath.encode(name) + "\">" + escape(name) + "</a><td>")
                .append(entry.isDirectory() ? "" : entry.attributes().size())
                .append("<td>")
                .append(entry.attributes().lastModifiedTime().toInstant().truncatedTo(ChronoUnit.SECONDS))
                .append('\n');
    }

    private static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
