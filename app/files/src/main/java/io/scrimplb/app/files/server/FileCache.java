package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.scrimplb.app.files.disk.Quota;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.spec.LocalContent;
import io.scrimplb.proxy.transport.ClientAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A process-wide cache of responses for small, popular files. A file is cached on its second request. A {@link
 * ChangeWatcher} detects edits, so cache hits need no file system access. Thread-safe.
 */
final class FileCache {
    /** The size of the largest cached body. */
    static final int MAX_FILE_BYTES = 64 * 1024;

    /**
     * How long a cached response may be used before its files must be checked again. Most file changes are reported at
     * once by inotify, but some, such as a new mount, are found only by this check. The short time also keeps the
     * cached {@code Date} header accurate.
     */
    static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Once a cached response reaches this age, the next cache hit renews it in the background. Renewal only checks file
     * attributes.
     */
    private static final long RENEWAL_NANOS = LIFETIME_NANOS * 3 / 4;

    /**
     * We normally revalidate a cached file by checking only its attributes. After 60 such checks, we read the content
     * again in case a change went unnoticed.
     */
    private static final int MAX_RENEWALS = 60;

    /** The request headers on which a response can depend. */
    private static final String[] KEY_HEADERS = {
        "Accept-Encoding",
        "Range",
        "If-Range",
        "If-Match",
        "If-None-Match",
        "If-Modified-Since",
        "If-Unmodified-Since",
        LocalContent.FILE_HEADER
    };

    /** Estimated heap use of an entry, and of each path and watch in it, excluding their text. */
    private static final int OVERHEAD_BYTES = 400;

    /**
     * The cache key, which covers every input to a response except the disk contents.
     *
     * @param request the request path and the headers that affect the response
     */
    private record Key(Site site, String request) {
        // Sites are compared by identity, which is much cheaper than comparing their settings.
        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && site == key.site && request.equals(key.request);
        }

        @Override
        public int hashCode() {
            return System.identityHashCode(site) ^ request.hashCode();
        }
    }

    private record Content(
            EncodedHead head, byte[] body, ChangeWatcher.Watched watched, int renewals, AtomicBoolean renewing) {}

    /**
     * A cache entry. The first request for a file records only its sources; the response is stored on a later request.
     *
     * @param sources the file and its compressed copies
     * @param content the cached response, or null if none has been stored yet
     */
    private record Entry(
            List<DocumentRoot.Entry> sources,
            long readNanos,
            @Nullable Content content,
            long client,
            long bytes) {}

    private final Map<Key, Entry> entries = new ConcurrentHashMap<>();
    private final Optional<ChangeWatcher> watcher = ChangeWatcher.open();
    private final LongSupplier nanoClock;
    private final Quota memory = new Quota();
    private final long capacityBytes;
    private volatile long sweptNanos;

    /** Creates a cache that uses less than 1/16 of the heap. */
    FileCache() {
        this(System::nanoTime, Runtime.getRuntime().maxMemory() / 16);
    }

    /** @param capacityBytes the size of the cache, which a {@link Quota} divides among applications and clients */
    FileCache(LongSupplier nanoClock, long capacityBytes) {
        this.nanoClock = nanoClock;
        this.capacityBytes = capacityBytes;
        this.sweptNanos = nanoClock.getAsLong();
    }

    /** Starts the lookup for a GET or HEAD request. Does not block. */
    Lookup lookUp(Site site, RequestInfo request) {
        String target = request.target();
        int question = target.indexOf('?');
        String key = question < 0 ? target : target.substring(0, question);
        for (String name : KEY_HEADERS) {
            if (request.header(name).isPresent()) {
                key += "\r" + name + ":" + String.join("\n", request.values(name));
            }
        }
        return new Lookup(new Key(site, key), request.client());
    }

    /** Removes the entries of a directory that is no longer served. */
    void removeAll(Site site) {
        removeIf((key, entry) -> key.site() == site);
    }

    private void removeIf(BiPredicate<Key, Entry> condition) {
        entries.forEach((key, entry) -> {
            if (condition.test(key, entry) && entries.remove(key, entry)) {
                release(key, entry);
            }
        });
    }

    /** Extends the lifetime of a response if its paths still lead to the same files. Blocks. */
    private void renew(Key key) {
        long now = nanoClock.getAsLong();
        Entry entry = entries.get(key);
        Content old = entry == null ? null : entry.content();
        if (entry == null || old == null) {
            return;
        }
        for (DocumentRoot.Entry source : entry.sources()) {
            if (!isUnchanged(key.site().settings().dir(), source)) {
                return;
            }
        }
        Content renewed = new Content(
                Response.withCurrentDate(old.head()),
                old.body(),
                old.watched(),
                old.renewals() + 1,
                new AtomicBoolean());
        entries.replace(key, entry, new Entry(entry.sources(), now, renewed, entry.client(), entry.bytes()));
    }

    private static boolean isUnchanged(Path root, DocumentRoot.Entry file) {
        try {
            BasicFileAttributes current =
                    Files.readAttributes(DocumentRoot.resolve(root, file.path()), BasicFileAttributes.class);
            return Objects.equals(current.fileKey(), file.attributes().fileKey())
                    && current.lastModifiedTime().equals(file.attributes().lastModifiedTime());
        } catch (IOException gone) {
            return false;
        }
    }

    private static List<Path> realPaths(List<DocumentRoot.Entry> files) {
        return files.stream().map(DocumentRoot.Entry::real).toList();
    }

    private void release(Key key, Entry entry) {
        memory.release(key.site().application(), entry.client(), entry.bytes());
    }

    /** A single request's access to the cache. */
    final class Lookup {
        private final Key key;
        private final InetAddress client;
        private final long beganNanos = nanoClock.getAsLong();
        private List<Path> watchedSources = List.of();
        private ChangeWatcher.@Nullable Watched watched;

        private Lookup(Key key, InetAddress client) {
            this.key = key;
            this.client = client;
        }

        /** Returns the cached response, or null if the request must read the disk. Does not block. */
        @Nullable
        Response response() {
            Entry entry = entries.get(key);
            Content content = entry == null ? null : entry.content();
            if (entry == null || content == null) {
                return null;
            }
            long age = beganNanos - entry.readNanos();
            if (age >= LIFETIME_NANOS || content.watched().hasChanged()) {
                return null;
            }
            if (age >= RENEWAL_NANOS && !content.renewing().getAndSet(true)) {
                if (content.renewals() == MAX_RENEWALS) {
                    return null;
                }
                key.site().disk().execute(() -> renew(key));
            }
            return new Response(content.head(), Unpooled.wrappedBuffer(content.body()), null);
        }

        /**
         * Starts watching the file for changes if it is about to be cached, which happens on its second request. Call
         * this before reading the file, so that no change is missed. This method blocks.
         */
        void watch() {
            Entry entry = entries.get(key);
            if (entry != null && beganNanos - entry.readNanos() < 2 * LIFETIME_NANOS) {
                try {
                    watchedSources = realPaths(entry.sources());
                    watched = watcher.orElseThrow().watch(key.site().settings().dir(), watchedSources);
                } catch (IOException ignored) {
                    // The response will not be cached.
                }
            }
        }

        /**
         * Offers a response to the cache before it is sent.
         *
         * @param sources the file and its compressed copies. Their paths within the site must not contain symlinks
         */
        void keep(Response response, List<DocumentRoot.Entry> sources) {
            int status = response.head().status();
            int length = response.start().readableBytes();
            if (watcher.isEmpty()
                    || (status != 200 && status != 304)
                    || response.rest() != null
                    || length > MAX_FILE_BYTES) {
                return;
            }
            if (beganNanos - sweptNanos >= LIFETIME_NANOS) {
                sweptNanos = beganNanos;
                removeIf((other, entry) -> beganNanos - entry.readNanos() >= LIFETIME_NANOS);
            }
            long bytes = OVERHEAD_BYTES + key.request().length();
            for (DocumentRoot.Entry source : sources) {
                bytes += OVERHEAD_BYTES + 4L * source.real().toString().length();
            }
            Content content = null;
            if (watched != null && realPaths(sources).equals(watchedSources)) {
                content = new Content(
                        response.head(), ByteBufUtil.getBytes(response.start()), watched, 0, new AtomicBoolean());
                bytes += length + (long) OVERHEAD_BYTES * watched.size();
            }
            long owner = ClientAddresses.clientKey(client);
            Entry replaced = memory.take(key.site().application(), owner, bytes, capacityBytes)
                    ? entries.put(key, new Entry(sources, beganNanos, content, owner, bytes))
                    : entries.remove(key);
            if (replaced != null) {
                release(key, replaced);
            }
        }
    }
}
