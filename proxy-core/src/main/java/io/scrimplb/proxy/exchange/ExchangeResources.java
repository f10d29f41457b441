package io.scrimplb.proxy.exchange;

import io.scrimplb.proxy.compress.Compressors;
import io.scrimplb.proxy.http.HeadBuffer;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.http.RequestIds;
import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.loop.Loop;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Buffers, parsers and compressors shared by all exchanges on an event loop. Sharing keeps idle connections small.
 * Confined to the event loop.
 */
public final class ExchangeResources {

    private static final Logger log = LoggerFactory.getLogger(ExchangeResources.class);

    /**
     * Minimum interval between logged stack traces, since a client may be able to trigger the same failure repeatedly.
     */
    private static final long LOG_INTERVAL_NANOS = 60_000_000_000L;

    private final Loop loop;
    private final ProxyContext context;
    private final RequestHead requestHead = new RequestHead();
    private final RequestHead outgoingHead = new RequestHead();
    private final ResponseHead responseHead = new ResponseHead();
    private final RequestIds requestIds = new RequestIds();
    private long failureLoggedNanos = System.nanoTime() - LOG_INTERVAL_NANOS;
    private byte[] headBytes = new byte[8 * 1024];
    private @Nullable Compressors compressors;
    private @Nullable HeadBuffer storedHead;

    ExchangeResources(Loop loop, ProxyContext context) {
        this.loop = loop;
        this.context = context;
    }

    public Loop loop() {
        return loop;
    }

    public ProxyContext context() {
        return context;
    }

    /** Returns the shared request head, which is overwritten when the next request is parsed. */
    public RequestHead requestHead() {
        return requestHead;
    }

    /** Returns the shared object for parsing a request head before it is passed to a responder. */
    RequestHead outgoingHead() {
        return outgoingHead;
    }

    /** Returns the shared response head, which is overwritten when the next response is parsed. */
    public ResponseHead responseHead() {
        return responseHead;
    }

    /** Returns the shared buffer in which the head of a cached response is put together. */
    HeadBuffer storedHead() {
        if (storedHead == null) {
            storedHead = new HeadBuffer();
        }
        return storedHead;
    }

    public RequestIds requestIds() {
        return requestIds;
    }

    /** Returns the loop's compressors, which are created on first use. */
    Compressors compressors() {
        if (compressors == null) {
            compressors = new Compressors(loop.memory().budget());
        }
        return compressors;
    }

    /** Returns the shared buffer for parsing heads. Requesting a larger size may replace it with a new, empty array. */
    public byte[] headBytes(int size) {
        if (headBytes.length < size) {
            headBytes = new byte[Math.max(size, headBytes.length * 2)];
        }
        return headBytes;
    }

    /** Counts and logs an unexpected failure. */
    public void reportUnexpectedFailure(Throwable cause) {
        context.unattributed().countError(loop.index(), ErrorCause.INTERNAL);
        logFailure(cause);
    }

    /** Runs a filter's or responder's cleanup and logs any exception, so that the exchange can still end. */
    void runGuarded(Runnable cleanup) {
        try {
            cleanup.run();
        } catch (Throwable e) {
            reportUnexpectedFailure(e);
        }
    }

    /** Logs an unexpected failure, at ERROR level at most once a minute and otherwise at DEBUG level. */
    void logFailure(Throwable cause) {
        long now = System.nanoTime();
        if (now - failureLoggedNanos >= LOG_INTERVAL_NANOS) {
            failureLoggedNanos = now;
            log.error("a request failed for an unexpected reason", cause);
        } else {
            log.debug("a request failed for an unexpected reason", cause);
        }
    }
}
