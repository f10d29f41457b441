package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.AsciiString;
import io.scrimplb.app.files.server.DocumentRoot.Entry;
import io.scrimplb.proxy.spec.LocalContent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Caches responses for small files. All served directories in a process share one cache. Thread-safe.
 *
 * <p>A response is kept only until the end of the current second, so that its {@code Date} header stays correct.
 *
 * <p>To detect writes, replacements and moves, each hit checks the inode and ctime of the file, its compressed copies
 * and its parent directories.
 */
public final class FileCache {

    /**
     * How long a file must be unchanged before it can be cached. Some file systems round timestamps to two seconds, so
     * two quick writes can get the same timestamp.
     */
    static final long SETTLE_MILLIS = 2_100;

    /**
     * Estimated heap overhead per cached item. A response's headers count as one item. So does each file or directory
     * that the response depends on.
     */
    private static final int OVERHEAD_BYTES = 1_000;

    /**
     * The cache key. Requests with equal keys get the same response as long as the files are unchanged.
     *
     * @param server identifies the directory and its settings
     * @param request the request path and the headers that affect the response
     */
    private record Key(Object server, String request) {}

    private record Stamp(Path path, Map<String, Object> attributes) {

        static Stamp of(Path path) throws IOException {
            return new Stamp(path, Files.readAttributes(path, "unix:ctime,fileKey"));
        }

        long changedMillis() {
            return ((FileTime) Objects.requireNonNull(attributes.get("ctime"))).toMillis();
        }
    }

    private record Cached(HttpResponse head, byte[] body, List<Stamp> stamps) {}

    private final InstantSource clock;
    private final long maxBytes;

    // Guarded by this. The lock is never held during disk I/O.
    private final Map<Key, Cached> responses = new HashMap<>();
    private long second;
    private long bytes;

    /** Creates a cache that uses at most 1/32 of the heap. */
    public FileCache() {
        this(InstantSource.system(), Runtime.getRuntime().maxMemory() / 32);
    }

    FileCache(InstantSource clock, long maxBytes) {
        this.clock = clock;
        this.maxBytes = maxBytes;
    }

    /** Starts a cache lookup. Must be called before anything is read from disk for the request. */
    Lookup lookUp(Object server, HttpRequest request) {
        int question = request.uri().indexOf('?');
        StringBuilder key =
                new StringBuilder(question < 0 ? request.uri() : request.uri().substring(0, question));
        for (Iterator<Map.Entry<CharSequence, CharSequence>> lines =
                        request.headers().iteratorCharSequence();
                lines.hasNext(); ) {
            Map.Entry<CharSequence, CharSequence> line = lines.next();
            if (HttpHeaderNames.ACCEPT_ENCODING.contentEqualsIgnoreCase(line.getKey())
                    || HttpHeaderNames.RANGE.contentEqualsIgnoreCase(line.getKey())
                    || AsciiString.contentEqualsIgnoreCase(LocalContent.FILE_HEADER, line.getKey())
                    || AsciiString.regionMatchesAscii(line.getKey(), true, 0, "if-", 0, 3)) {
                key.append('\n').append(line.getKey()).append(':').append(line.getValue());
            }
        }
        return new Lookup(new Key(server, key.toString()), clock.millis());
    }

    private synchronized @Nullable Cached get(Key key) {
        long now = clock.millis() / 1000;
        if (now != second) {
            second = now;
            responses.clear();
            bytes = 0;
        }
        return responses.get(key);
    }

    private synchronized boolean fits(long size) {
        return bytes + size <= maxBytes;
    }

    private synchronized void put(Key key, Cached response, long size, long beganMillis) {
        if (beganMillis / 1000 == second && fits(size)) {
            responses.put(key, response);
            bytes += size;
        }
    }

    /** A single request's access to the cache. */
    final class Lookup {
        private final Key key;
        private final long beganMillis;

        private Lookup(Key key, long beganMillis) {
            this.key = key;
            this.beganMillis = beganMillis;
        }

        /**
         * Returns the cached response, or null if there is none or its files have changed. The response head is shared
         * and must not be modified.
         */
        @Nullable
        Response response() {
            Cached cached = get(key);
            if (cached == null) {
                return null;
            }
            try {
                for (Stamp stamp : cached.stamps()) {
                    if (!Stamp.of(stamp.path()).attributes().equals(stamp.attributes())) {
                        return null;
                    }
                }
            } catch (IOException gone) {
                return null;
            }
            return new Response(cached.head(), List.of(Unpooled.wrappedBuffer(cached.body())), () -> {});
        }

        /**
         * Caches a response. Skips large responses and files that changed very recently. Call this before sending the
         * response.
         *
         * @param sources the requested file and its compressed copies, all in one directory. There must be no symlinks
         *     between {@code root} and these files
         */
        void keep(Response response, Path root, List<Entry> sources) {
            byte[] body;
            if (response.head().status().equals(HttpResponseStatus.NOT_MODIFIED)) {
                body = new byte[0];
            } else if (response.head().status().equals(HttpResponseStatus.OK)
                    && response.body().get(0) instanceof ByteBuf content) {
                body = ByteBufUtil.getBytes(content, 0, content.readableBytes(), false);
            } else {
                return;
            }
            String path = sources.get(0).path();
            long parts = 1 + sources.size() + path.chars().filter(c -> c == '/').count();
            long size = body.length + key.request().length() + parts * (OVERHEAD_BYTES + path.length());
            if (!fits(size)) {
                return;
            }
            List<Stamp> stamps = new ArrayList<>();
            try {
                for (int slash = 0; slash >= 0; slash = path.indexOf('/', slash + 1)) {
                    stamps.add(Stamp.of(DocumentRoot.resolve(root, path.substring(0, slash + 1))));
                }
                for (Entry source : sources) {
                    Stamp stamp = Stamp.of(DocumentRoot.resolve(root, source.path()));
                    if (!Objects.equals(
                            stamp.attributes().get("fileKey"),
                            source.attributes().fileKey())) {
                        // Do not cache the response, because the path now leads to a different file. A deployment has
                        // probably just replaced the directory.
                        return;
                    }
                    stamps.add(stamp);
                }
            } catch (IOException | UnsupportedOperationException unknown) {
                return;
            }
            if (stamps.stream().allMatch(stamp -> stamp.changedMillis() < beganMillis - SETTLE_MILLIS)) {
                put(key, new Cached(response.head(), body, stamps), size, beganMillis);
            }
        }
    }
}
