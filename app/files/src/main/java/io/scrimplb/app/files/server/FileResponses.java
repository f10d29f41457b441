package io.scrimplb.app.files.server;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.proxy.http.AcceptEncoding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Builds the response for a static file by choosing a precompressed copy and then applying conditional and range
 * headers. Each instance handles one request.
 */
final class FileResponses {

    private record Encoding(String name, String suffix) {}

    /** The supported encodings. If a client gives several the same weight, the earliest in this list is used. */
    private static final List<Encoding> ENCODINGS =
            List.of(new Encoding("br", ".br"), new Encoding("zstd", ".zst"), new Encoding("gzip", ".gz"));

    /**
     * A precompressed file is outdated if it is older than the original by more than this margin. The margin lets a
     * deployment write {@code app.js} and {@code app.js.gz} in either order.
     */
    private static final Duration STALE = Duration.ofMinutes(1);

    /**
     * Files up to this size are read into memory, so that headers and body can be sent in one write. This halves the
     * work per request. A slow client cannot tie up the memory, because the response fits in the socket's send buffer.
     */
    static final int SMALL_BYTES = 32 * 1024;

    private final DocumentRoot root;
    private final Resolver resolver;
    private final HttpHeaders request;
    private final Semaphore multiparts;
    private final List<Entry> sources = new ArrayList<>();

    /**
     * Prepares to answer a request.
     *
     * @param request the request headers
     * @param multiparts limits the number of concurrent multi-range responses. At the limit, the whole file is sent
     *     instead
     */
    FileResponses(DocumentRoot root, Resolver resolver, HttpHeaders request, Semaphore multiparts) {
        this.multiparts = multiparts;
        this.root = root;
        this.resolver = resolver;
        this.request = request;
    }

    Response of(Entry original) throws IOException {
        HttpResponse head = Response.head(HttpResponseStatus.OK);
        Entry chosen = original;
        Optional<String> encoding = Optional.empty();
        double best = 0;
        sources.add(original);
        AcceptEncoding accepted = new AcceptEncoding(String.join(",", request.getAll(HttpHeaderNames.ACCEPT_ENCODING)));
        for (Encoding each : ENCODINGS) {
            Optional<Entry> copy = root.findFile(original.path() + each.suffix());
            copy.ifPresent(sources::add);
            if (copy.isPresent()
                    && resolver.maySend(copy.get())
                    && modified(copy.get()).plus(STALE).isAfter(modified(original))) {
                head.headers().set(HttpHeaderNames.VARY, "Accept-Encoding");
                double quality = accepted.weight(each.name());
                if (quality > best) {
                    best = quality;
                    chosen = copy.get();
                    encoding = Optional.of(each.name());
                }
            }
        }
        FileChannel file = root.open(chosen);
        try {
            long size = file.size();
            Validators version = Validators.of(modified(chosen), size, encoding);
            if (version.failsPrecondition(request)) {
                file.close();
                return Response.of(HttpResponseStatus.PRECONDITION_FAILED);
            }
            version.addTo(head.headers());
            if (version.isUnchanged(request)) {
                return new Response(head.setStatus(HttpResponseStatus.NOT_MODIFIED), List.of(), file);
            }
            encoding.ifPresent(name -> head.headers().set(HttpHeaderNames.CONTENT_ENCODING, name));
            head.headers()
                    .set(HttpHeaderNames.CONTENT_TYPE, MediaTypes.of(original.name()))
                    .set(HttpHeaderNames.ACCEPT_RANGES, HttpHeaderValues.BYTES);
            return content(head, file, size, version.allowsRange(request));
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    /** Returns the files that determined the response: the original, followed by its compressed copies. */
    List<Entry> sources() {
        return sources;
    }

    private static Instant modified(Entry file) {
        return file.attributes().lastModifiedTime().toInstant();
    }

    private Response content(HttpResponse head, FileChannel file, long size, boolean mayBePart) throws IOException {
        String header = request.get(HttpHeaderNames.RANGE);
        List<ByteRange> ranges =
                header != null && mayBePart ? ByteRange.parse(header, size).orElse(null) : null;
        // Send the whole file if no ranges apply, or if a multipart response is not possible. A compressed file cannot
        // be sent as multipart, because the client would try to decompress the part boundaries too.
        if (ranges == null
                || (ranges.size() > 1
                        && (head.headers().contains(HttpHeaderNames.CONTENT_ENCODING) || !multiparts.tryAcquire()))) {
            HttpUtil.setContentLength(head, size);
            return new Response(
                    head, List.of(size > SMALL_BYTES ? Response.region(file, 0, size) : read(file, (int) size)), file);
        }
        if (ranges.isEmpty()) {
            file.close();
            return Response.of(HttpResponseStatus.REQUESTED_RANGE_NOT_SATISFIABLE)
                    .with(HttpHeaderNames.CONTENT_RANGE, "bytes */" + size);
        }
        head.setStatus(HttpResponseStatus.PARTIAL_CONTENT);
        if (ranges.size() > 1) {
            return multipart(head, file, size, ranges);
        }
        ByteRange range = ranges.get(0);
        head.headers().set(HttpHeaderNames.CONTENT_RANGE, range.of(size));
        HttpUtil.setContentLength(head, range.length());
        return new Response(head, List.of(Response.region(file, range.first(), range.length())), file);
    }

    /**
     * Reads a small file into a buffer.
     *
     * <p>If the file has shrunk, returns a file region with the old size instead. Sending that region will fail and
     * abort the response, so the client notices the error.
     */
    private static Object read(FileChannel file, int size) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(size);
        return file.read(bytes, 0) == size ? Unpooled.wrappedBuffer(bytes.array()) : Response.region(file, 0, size);
    }

    private Response multipart(HttpResponse head, FileChannel file, long size, List<ByteRange> ranges) {
        String boundary = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
        String type = head.headers().get(HttpHeaderNames.CONTENT_TYPE);
        String end = "\r\n--" + boundary + "--\r\n";
        List<Object> body = new ArrayList<>();
        long length = end.length();
        for (ByteRange range : ranges) {
            String before = "\r\n--" + boundary + "\r\nContent-Type: " + type + "\r\nContent-Range: " + range.of(size)
                    + "\r\n\r\n";
            body.add(Response.text(before));
            body.add(Response.region(file, range.first(), range.length()));
            length += before.length() + range.length();
        }
        body.add(Response.text(end));
        head.headers().set(HttpHeaderNames.CONTENT_TYPE, "multipart/byteranges; boundary=" + boundary);
        HttpUtil.setContentLength(head, length);
        return new Response(head, body, () -> {
            multiparts.release();
            file.close();
        });
    }
}
