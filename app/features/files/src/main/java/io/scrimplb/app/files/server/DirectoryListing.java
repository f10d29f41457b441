package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.transport.loop.TightAllocator;
import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Renders a directory listing that shows only the entries that a client may fetch. The page is rendered piece by piece
 * as the client reads it, so that only the names have to be kept.
 */
final class DirectoryListing implements Body {

    /** Maximum number of listed entries. The limit exists because names are sorted in memory. */
    private static final int MAX_NAMES = 10_000;

    /** Each piece costs a trip to a disk thread, and occupies that thread for about a thousand lookups. */
    private static final int MAX_PIECE_CHARS = 64 * 1024;

    /** A generous estimate for one row, used to size a piece's buffer. */
    private static final int ROW_CHARS = 512;

    private final Entry directory;
    private final DocumentRoot root;
    private final Resolver resolver;
    private final NameQueue names;
    private final int count;
    private int next;

    /** The time in the previous row. Files that were copied together share it, and formatting is slow. */
    private long second = Long.MIN_VALUE;

    private String secondText = "";

    private DirectoryListing(Entry directory, DocumentRoot root, Resolver resolver, Site site, LoopCall call)
            throws IOException {
        this.directory = directory;
        this.root = root;
        this.resolver = resolver;
        List<String> sorted = root.names(directory, MAX_NAMES + 1);
        Collections.sort(sorted);
        this.count = sorted.size();
        this.names = new NameQueue(sorted, site.temporary(), call);
    }

    static Response of(Entry directory, DocumentRoot root, Resolver resolver, Site site, LoopCall call)
            throws IOException {
        DirectoryListing listing = new DirectoryListing(directory, root, resolver, site, call);
        ByteBuf start = listing.read();
        List<HttpHeader> headers = List.of(new HttpHeader("Content-Type", "text/html; charset=utf-8"));
        return listing.hasMore()
                ? new Response(Response.head(200, headers, -1), start, listing)
                : new Response(Response.head(200, headers, start.readableBytes()), start, null);
    }

    @Override
    public ByteBuf read() throws IOException {
        try {
            return renderPiece();
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private ByteBuf renderPiece() throws IOException {
        int end = Math.min(MAX_PIECE_CHARS, TightAllocator.affordableReadBytes());
        StringBuilder html = new StringBuilder(Math.min(end, count * ROW_CHARS) + ROW_CHARS);
        if (next == 0) {
            html.append(heading());
            end += html.length();
        }
        try (DocumentRoot.Children children = root.children(directory)) {
            while (hasMore() && html.length() < end) {
                Optional<Entry> entry = children.find(names.remove());
                next++;
                if (entry.isPresent() && resolver.maySend(entry.get())) {
                    appendRow(entry.get(), html);
                }
            }
        }
        if (!hasMore()) {
            close();
            html.append("</table>\n").append(count > MAX_NAMES ? "<p>There are more files than can be listed.\n" : "");
        }
        return Response.text(html.toString());
    }

    @Override
    public boolean hasMore() {
        return next < Math.min(count, MAX_NAMES);
    }

    @Override
    public long heldBytes() {
        return names.heldBytes();
    }

    @Override
    public void close() {
        names.close();
    }

    private String heading() {
        String path = directory.path();
        String title = escape(path);
        return "<!doctype html>\n<meta name=\"viewport\" content=\"width=device-width\">\n<title>" + title
                + "</title>\n<style>td{padding-right:2em}td:nth-child(2){text-align:right}</style>\n<h1>"
                + title + "</h1>\n<table>\n" + (path.equals("/") ? "" : "<tr><td><a href=\"../\">../</a>\n");
    }

    private void appendRow(Entry entry, StringBuilder html) {
        String name = entry.isDirectory() ? entry.name() + "/" : entry.name();
        html.append("<tr><td><a href=\"").append(RequestPath.encode(name)).append("\">");
        html.append(escape(name)).append("</a><td>");
        if (!entry.isDirectory()) {
            html.append(entry.attributes().size());
        }
        long modified = entry.attributes().lastModifiedTime().toInstant().getEpochSecond();
        if (modified != second) {
            second = modified;
            secondText = Instant.ofEpochSecond(modified).toString();
        }
        html.append("<td>").append(secondText).append('\n');
    }

    private static String escape(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }
}
