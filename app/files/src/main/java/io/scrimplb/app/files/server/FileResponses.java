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

/** Answers a request for a file: chooses a precompressed copy, then applies conditions and ranges to it. Made for one request. */
final class FileResponses {

    private record Encoding(String name, String suffix) {}

    /** If a client likes several equally, it gets the first one. */
    private static final List<Encoding> ENCODINGS =
            List.of(new Encoding("br", ".br"), new Encoding("zstd", ".zst"), new Encoding("gzip", ".gz"));

    /** A compressed copy that is so much older than its file is left from an earlier version. A deployment copies in any order. */
    private static final Duration STALE = Duration.ofMinutes(1);

    /**
     * A file up to this size is read, and leaves with its header in one packet. That halves the load balancer's work. The socket takes it at
     * once, so no connection holds it.
     */
    static final int SMALL_BYTES = 32 * 1024;

    private final DocumentRoot root;
    private final Resolver resolver;
    private final HttpHeaders request;
    private final Semaphore multiparts;
    private final List<Entry> sources = new ArrayList<>();

    /** @param multiparts a permit for each response with several ranges; without one, the whole file is sent */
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

    /** The files that have decided the response: the original, then its copies. */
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
        // Content-Encoding would seem to apply to a body of several parts as a whole.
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

    /** If the file has just shrunk, returns a region, which cuts the response. */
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
