package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.AcceptEncoding;
import io.scrimplb.proxy.http.ByteRange;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.spec.LocalContent;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Builds the response for a static file by choosing a precompressed copy and then applying conditional and range
 * headers. Each instance handles one request.
 */
final class FileResponses {

    /**
     * A precompressed file is outdated if it is older than the original by more than this margin. The margin lets a
     * deployment write {@code app.js} and {@code app.js.gz} in either order.
     */
    private static final Duration STALE = Duration.ofMinutes(1);

    private static final String CONTENT_TYPE = "Content-Type";

    private final DocumentRoot root;
    private final PageCache pageCache;
    private final RequestInfo request;
    private final boolean mayBeMultipart;
    private final List<HttpHeader> headers = new ArrayList<>();

    /** @param mayBeMultipart false to answer a request for several ranges with the whole file */
    FileResponses(DocumentRoot root, PageCache pageCache, RequestInfo request, boolean mayBeMultipart) {
        this.root = root;
        this.pageCache = pageCache;
        this.request = request;
        this.mayBeMultipart = mayBeMultipart;
    }

    /** Returns the response with the file, or with the precompressed copy that the client prefers. */
    Response negotiate(Resolver.StaticFile found, Resolver resolver) throws IOException {
        Entry original = found.file();
        Entry chosen = original;
        Optional<String> encoding = Optional.empty();
        double best = 0;
        boolean varies = false;
        AcceptEncoding accepted = new AcceptEncoding(String.join(",", request.values("Accept-Encoding")));
        String type = MediaTypes.of(original.name());
        for (LocalContent.Encoding candidate : LocalContent.ENCODINGS) {
            // A copy that the client does not accept matters only for Vary, which keeps a shared cache from giving the
            // original to everybody.
            double quality = accepted.weight(candidate.name());
            Optional<Entry> copy =
                    quality > best || !varies ? root.findFile(original.path() + candidate.suffix()) : Optional.empty();
            if (copy.isPresent()
                    && resolver.maySend(copy.get())
                    && modified(copy.get()).plus(STALE).isAfter(modified(original))) {
                varies = true;
                if (quality > best) {
                    best = quality;
                    chosen = copy.get();
                    encoding = Optional.of(candidate.name());
                }
            }
        }

        if (varies) {
            addIfAbsent("Vary", "Accept-Encoding");
        }
        if (found.revalidate()) {
            addIfAbsent("Cache-Control", "no-cache");
        }
        return open(chosen, type, encoding);
    }

    /** Returns the response with a file that a script has chosen. The script's headers take precedence. */
    Response withHeaders(Entry file, List<HttpHeader> kept) throws IOException {
        kept.stream().filter(header -> !header.is(CONTENT_TYPE)).forEach(headers::add);
        String type = HttpHeader.first(kept, CONTENT_TYPE)
                .filter(value -> !value.isEmpty())
                .orElse(MediaTypes.of(file.name()));
        return open(file, type, Optional.empty());
    }

    private static Instant modified(Entry file) {
        return file.attributes().lastModifiedTime().toInstant();
    }

    private void addIfAbsent(String name, String value) {
        if (HttpHeader.first(headers, name).isEmpty()) {
            headers.add(new HttpHeader(name, value));
        }
    }

    /**
     * Opens the file and builds the response. The file is closed again before returning, unless the response still
     * needs to read its body from it.
     */
    private Response open(Entry entry, String type, Optional<String> encoding) throws IOException {
        FileChannel file = root.open(entry);
        Response response = null;
        try {
            long size = file.size();
            Validators version = Validators.of(modified(entry), size, encoding);
            if (version.failsPrecondition(request)) {
                return Response.of(412);
            }
            version.addTo(headers);
            if (version.isUnchanged(request)) {
                return Response.withoutBody(Response.head(304, headers, -1));
            }
            encoding.ifPresent(name -> addIfAbsent("Content-Encoding", name));
            addIfAbsent("Accept-Ranges", "bytes");
            // Send a compressed file whole if several ranges are requested. A multipart response does not work here,
            // because Content-Encoding also applies to the part boundaries.
            Optional<List<ByteRange>> ranges = request.header("Range")
                    .filter(header -> version.allowsRange(request))
                    .flatMap(header -> ByteRange.parse(header, size))
                    .filter(list -> list.size() <= 1 || (mayBeMultipart && encoding.isEmpty()));
            response = ranges.isPresent()
                    ? partial(entry, file, size, type, ranges.get())
                    : content(200, type, entry, file, List.of(new FileBody.Part("", 0, size)));
            return response;
        } finally {
            if (response == null || response.rest() == null) {
                file.close();
            }
        }
    }

    private Response partial(Entry entry, FileChannel file, long size, String type, List<ByteRange> ranges)
            throws IOException {
        if (ranges.isEmpty()) {
            return Response.of(416, new HttpHeader("Content-Range", "bytes */" + size));
        }
        if (ranges.size() == 1) {
            ByteRange range = ranges.get(0);
            addIfAbsent("Content-Range", range.of(size));
            return content(206, type, entry, file, List.of(new FileBody.Part("", range.first(), range.length())));
        }
        String boundary = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
        List<FileBody.Part> parts = new ArrayList<>();
        for (ByteRange range : ranges) {
            String before = "\r\n--" + boundary + "\r\nContent-Type: " + type + "\r\nContent-Range: " + range.of(size)
                    + "\r\n\r\n";
            parts.add(new FileBody.Part(before, range.first(), range.length()));
        }
        parts.add(new FileBody.Part("\r\n--" + boundary + "--\r\n", 0, 0));
        return content(206, "multipart/byteranges; boundary=" + boundary, entry, file, parts);
    }

    private Response content(int status, String type, Entry entry, FileChannel file, List<FileBody.Part> parts)
            throws IOException {
        addIfAbsent(CONTENT_TYPE, type);
        FileBody body = new FileBody(file, parts, () -> pageCache.covers(entry.real()));
        EncodedHead head = Response.head(status, headers, body.remainingBytes());
        if (request.method().equals("HEAD")) {
            return Response.withoutBody(head);
        }
        ByteBuf start = body.read();
        return new Response(head, start, body.hasMore() ? body : null);
    }
}
