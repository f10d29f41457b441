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
 * Keeps the responses for small files until the end of the current second, so their {@code Date} stays right. Before each use it checks that
 * the file, its compressed copies and the directories above it still have their inode and their time of change (ctime). No program can write,
 * replace or move one of them without changing that. All directories of a process share one cache. Thread-safe.
 */
public final class FileCache {

    /** A second change may get the same time as the first one, because some file systems count in steps of up to two seconds. */
    static final long SETTLE_MILLIS = 2_100;

    /** Heap for the header of a response, and for each of its stamps. */
    private static final int OVERHEAD_BYTES = 1_000;

    /**
     * What a response depends on, apart from the disk.
     *
     * @param server stands for the directory and its settings
     * @param request its path, and the headers that choose among responses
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

    // Guarded by this. Nobody waits for a disk with the lock.
    private final Map<Key, Cached> responses = new HashMap<>();
    private long second;
    private long bytes;

    /** Takes at most a 32nd of the heap. */
    public FileCache() {
        this(InstantSource.system(), Runtime.getRuntime().maxMemory() / 32);
    }

    FileCache(InstantSource clock, long maxBytes) {
        this.clock = clock;
        this.maxBytes = maxBytes;
    }

    /** Begins a request, before anything is read from the disk for it. */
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

    /** The use of the cache by one request. */
    final class Lookup {
        private final Key key;
        private final long beganMillis;

        private Lookup(Key key, long beganMillis) {
            this.key = key;
            this.beganMillis = beganMillis;
        }

        /** Null if there is none, or if something has changed. Nobody may change its head. */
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
         * Keeps a response that has not been sent yet, if it is small and its files have not changed lately.
         *
         * @param sources the files that have decided it; all in one directory, with no link between {@code root} and them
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
                        // A deployment has replaced the root since the file was found.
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
