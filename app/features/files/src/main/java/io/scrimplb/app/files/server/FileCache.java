package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.spec.LocalContent;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A process-wide cache of responses for small files. A response is used for one second, even if its file changes. Thread-safe.
 */
final class FileCache {
    /** The size of the largest cached body. */
    static final int MAX_FILE_BYTES = 64 * 1024;

    static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * Once a cached response reaches this age, one request reads the file again, so that not all do so when it expires.
     */
    private static final long RENEWAL_NANOS = LIFETIME_NANOS * 3 / 4;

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

    /** Estimated heap use of an entry, excluding its key and body. */
    private static final int OVERHEAD_BYTES = 1024;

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

    private record Entry(EncodedHead head, byte[] body, long readNanos, AtomicBoolean renewing) {}

    private final Map<Key, Entry> entries = new ConcurrentHashMap<>();
    private final LongSupplier nanoClock;
    private final AtomicLong usedBytes = new AtomicLong();
    private final long capacityBytes;
    private volatile long sweptNanos;

    /** Creates a cache that uses at most 1/32 of the heap. */
    FileCache() {
        this(System::nanoTime, Runtime.getRuntime().maxMemory() / 32);
    }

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
        return new Lookup(new Key(site, key));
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

    private static long bytes(Key key, int bodyBytes) {
        return (long) OVERHEAD_BYTES + key.request().length() + bodyBytes;
    }

    private void release(Key key, Entry entry) {
        usedBytes.addAndGet(-bytes(key, entry.body().length));
    }

    /** A single request's access to the cache. */
    final class Lookup {
        private final Key key;
        private final long beganNanos = nanoClock.getAsLong();

        private Lookup(Key key) {
            this.key = key;
        }

        /** Returns the cached response, or null if the request must read the disk. Does not block. */
        @Nullable
        Response response() {
            Entry entry = entries.get(key);
            if (entry == null) {
                return null;
            }
            long age = beganNanos - entry.readNanos();
            if (age >= LIFETIME_NANOS
                    || (age >= RENEWAL_NANOS && !entry.renewing().getAndSet(true))) {
                return null;
            }
            return new Response(entry.head(), Unpooled.wrappedBuffer(entry.body()), null);
        }

        /** Offers a response to the cache before it is sent. */
        void keep(Response response) {
            int status = response.head().status();
            int length = response.start().readableBytes();
            if ((status != 200 && status != 304) || response.rest() != null || length > MAX_FILE_BYTES) {
                return;
            }
            if (beganNanos - sweptNanos >= LIFETIME_NANOS) {
                sweptNanos = beganNanos;
                removeIf((other, entry) -> beganNanos - entry.readNanos() >= LIFETIME_NANOS);
            }
            if (usedBytes.addAndGet(bytes(key, length)) > capacityBytes) {
                usedBytes.addAndGet(-bytes(key, length));
                return;
            }
            Entry replaced = entries.put(
                    key,
                    new Entry(
                            response.head(), ByteBufUtil.getBytes(response.start()), beganNanos, new AtomicBoolean()));
            if (replaced != null) {
                release(key, replaced);
            }
        }
    }
}
