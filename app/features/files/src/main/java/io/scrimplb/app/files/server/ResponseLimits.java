package io.scrimplb.app.files.server;

import io.scrimplb.app.files.disk.ResourceTotal;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.transport.socket.FileLimit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits how many expensive responses, such as large downloads, a process sends at the same time. Each kind of response
 * has its own {@link ResourceTotal}. Thread-safe.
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

    private final Map<Kind, ResourceTotal> totals = new ConcurrentHashMap<>();

    /**
     * Reserves capacity for a response until {@code call} closes. Returns false if no room can be made, or the
     * call has already closed.
     */
    boolean reserve(Kind kind, LoopCall call) {
        ResourceTotal total = totals.computeIfAbsent(kind, key -> new ResourceTotal());
        ResourceTotal.Claim claim = new ResourceTotal.Claim(call);
        if (call.isClosed() || !total.take(claim, 1, kind.capacity)) {
            return false;
        }
        call.onClose(() -> total.release(claim));
        return true;
    }
}
