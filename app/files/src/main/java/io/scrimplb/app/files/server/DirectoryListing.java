package io.scrimplb.app.files.server;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.proxy.http.RequestPath;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Renders a directory listing that shows only the entries that a client may fetch. The page is buffered in a temporary
 * file, so that a slow client does not tie up memory.
 */
final class DirectoryListing {

    /** Maximum number of listed entries. The limit exists because names are sorted in memory. */
    private static final int MAX_NAMES = 10_000;

    private static final int WRITE_CHARS = 16 * 1024;

    private DirectoryListing() {}

    static Response of(Entry directory, DocumentRoot root, Resolver resolver, TemporaryFiles temporary)
            throws IOException {
        List<String> names = root.names(directory, MAX_NAMES + 1);
        Collections.sort(names);
        TemporaryFiles.Spool page = temporary.create();
        try {
            String title = escape(directory.path());
            StringBuilder html = new StringBuilder(
                    "<!doctype html>\n<meta name=\"viewport\" content=\"width=device-width\">\n<title>"
                            + title
                            + "</title>\n<style>td{padding-right:2em}td:nth-child(2){text-align:right}</style>\n<h1>"
                            + title + "</h1>\n<table>\n");
            html.append(directory.path().equals("/") ? "" : "<tr><td><a href=\"../\">../</a>\n");
            for (String name : names.subList(0, Math.min(names.size(), MAX_NAMES))) {
                find(root, directory.path() + name).filter(resolver::maySend).ifPresent(entry -> row(entry, html));
                if (html.length() >= WRITE_CHARS) {
                    page.append(Response.text(html.toString()));
                    html.setLength(0);
                }
            }
            html.append("</table>\n")
                    .append(names.size() > MAX_NAMES ? "<p>There are more files than can be listed.\n" : "");
            page.append(Response.text(html.toString()));
        } catch (IOException | RuntimeException e) {
            page.close();
            throw e;
        }
        HttpResponse head = Response.head(HttpResponseStatus.OK);
        head.headers().set(HttpHeaderNames.CONTENT_TYPE, "text/html; charset=utf-8");
        HttpUtil.setContentLength(head, page.size());
        return new Response(head, List.of(page.region(0, page.size())), page);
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
