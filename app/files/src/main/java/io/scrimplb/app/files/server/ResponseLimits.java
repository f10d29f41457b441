package io.scrimplb.app.files.server;

import io.scrimplb.app.files.disk.Quota;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.FileLimit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits how many expensive responses, such as large downloads, a process sends at the same time. Each kind of response
 * has its own limit. A single client may use up to a third of that limit, and a single application almost half; see
 * {@link Quota}. Thread-safe.
 */
final class ResponseLimits {
    enum Kind {
        /**
         * A download that keeps its file open while it is being sent. This excludes small files, which are read into
         * memory in one go.
         */
        DOWNLOAD((int) Math.min(6144, FileLimit.OPEN_FILES / 2)),
        /**
         * A multipart response to a request for several byte ranges. It is expensive because the headers of all parts
         * are kept in memory.
         */
        MULTIPART(96),
        /** A directory listing, which keeps its names in memory or in a temporary file. */
        LISTING(192);

        final int capacity;

        Kind(int capacity) {
            this.capacity = capacity;
        }
    }

    private final Map<Kind, Quota> quotas = new ConcurrentHashMap<>();

    /**
     * Reserves capacity for a response until {@code call} closes. Returns false if the limit has been reached or the
     * call has already closed.
     */
    boolean reserve(Kind kind, String application, LoopCall call) {
        Quota quota = quotas.computeIfAbsent(kind, key -> new Quota());
        long client = ClientAddresses.clientKey(call.request().client());
        if (call.isClosed() || !quota.take(application, client, 1, kind.capacity)) {
            return false;
        }
        call.onClose(() -> quota.release(application, client, 1));
        return true;
    }
}
