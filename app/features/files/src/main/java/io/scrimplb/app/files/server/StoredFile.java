package io.scrimplb.app.files.server;

import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.cache.StoredBody;
import io.scrimplb.proxy.compress.CompressedCopies;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.spec.LocalContent;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One request's place in the proxy's {@link ObjectStore}. A stored response is used for one second, even if its file
 * changes. After that, the file is read again. If its bytes are the same, its compressed copies are kept.
 *
 * <p>A response without such copies is stored only when it is requested again within that second. Otherwise, a crawler
 * or a gallery would fill the heap with bodies that nobody reads.
 */
final class StoredFile {
    /** A larger file is stored only for the sake of its compressed copies. */
    private static final int SMALL_FILE_BYTES = 1 << 20;

    private static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Once a response reaches this age, one request reads the file again, so that not all do so when it expires. */
    private static final long RENEWAL_NANOS = LIFETIME_NANOS * 3 / 4;

    /** How long compressed copies are kept after the last request. */
    private static final long COPIES_NANOS = TimeUnit.MINUTES.toNanos(10);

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
    private static final int OVERHEAD_BYTES = 512;

    /** A response as it was read at some time. */
    record Entry(EncodedHead head, StoredBody body, long readNanos, AtomicBoolean renewing)
            implements ObjectStore.Value {
        @Override
        public long bytes() {
            return OVERHEAD_BYTES + body.bytes();
        }

        @Override
        public boolean holds(StoredBody candidate) {
            return body.equals(candidate);
        }

        @Override
        public long keptNanos(long nowNanos) {
            return readNanos - nowNanos + (body.copies().bytes() > 0 ? COPIES_NANOS : LIFETIME_NANOS);
        }
    }

    private final ObjectStore store;
    private final ObjectStore.Key key;
    private final RepeatedRequests repeats;
    private final boolean mayCompress;
    private final long beganNanos;

    /**
     * Starts the lookup for a GET or HEAD request. The key covers every input to a response except the disk contents.
     *
     * @param mayCompress whether the proxy would compress a suitable response
     */
    StoredFile(ObjectStore store, Site site, RequestInfo request, boolean mayCompress) {
        String target = request.target();
        int question = target.indexOf('?');
        String name = question < 0 ? target : target.substring(0, question);
        for (String header : KEY_HEADERS) {
            if (request.header(header).isPresent()) {
                name += "\r" + header + ":" + String.join("\n", request.values(header));
            }
        }
        this.store = store;
        this.key = new ObjectStore.Key(site, name);
        this.repeats = site.repeats();
        this.mayCompress = mayCompress;
        this.beganNanos = store.nanoTime();
    }

    /** Returns the stored response, or null if the request must read the disk. Does not block. */
    @Nullable
    Entry find() {
        if (!(store.get(key) instanceof Entry entry)) {
            return null;
        }
        long age = beganNanos - entry.readNanos();
        return age >= LIFETIME_NANOS
                        || (age >= RENEWAL_NANOS && !entry.renewing().getAndSet(true))
                ? null
                : entry;
    }

    /**
     * Stores a response if that is worthwhile, after reading all of its body. Blocks.
     *
     * @param type the media type of the file
     * @return the stored response, which takes the place of {@code response}; or null if that is untouched
     */
    @Nullable
    Entry keep(Response response, String type) throws IOException {
        int status = response.head().status();
        long length = Math.max(0, response.head().contentLength());
        boolean hasCopies = mayCompress && CompressedCopies.isWorthwhile(type);
        if ((status != 200 && status != 304)
                || length >= store.maxBodyBytes()
                || !(hasCopies || (length <= SMALL_FILE_BYTES && isRepeated()))
                || !store.reserve(length, length)) {
            return null;
        }
        try {
            byte[] content = response.readAll((int) length);
            // The time and size of a file do not prove that it is unchanged, for example after a reproducible build.
            StoredBody body = store.get(key) instanceof Entry old
                            && Arrays.equals(old.body().content(), content)
                    ? old.body()
                    : store.newBody(key, content);
            Entry entry = new Entry(response.head(), body, beganNanos, new AtomicBoolean());
            store.update(key, replaced -> entry);
            return entry;
        } finally {
            store.release(length);
        }
    }

    private boolean isRepeated() {
        return repeats.add(key, beganNanos, LIFETIME_NANOS) || store.get(key) != null;
    }
}
