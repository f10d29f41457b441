package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ExchangeResources;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds the state shared by all HTTP/2 connections on an event loop: encoders, decoders, the connections to flush, and
 * the count of buffered body data. Created on and confined to that loop.
 */
public final class H2Resources {
    /**
     * Uploads are throttled when buffered bodies fill a quarter of direct memory. Throttling early helps to avoid
     * running out of memory, which would force the proxy to close connections.
     */
    private static final int MEMORY_PART = 4;

    /**
     * Connection windows stop growing when the event loop has used half of its buffer memory. Larger windows would
     * let peers send even more data.
     */
    private static final int EASY_PART = 2;

    private final ExchangeResources exchanges;
    private final Exchange.Pool exchangePool;
    private final Loop loop;
    private final FieldSection section = new FieldSection();
    private final RequestTranslator requestTranslator = new RequestTranslator();
    private final ResponseEncoder responseEncoder = new ResponseEncoder();
    private final ResponseFields responseFields = new ResponseFields();
    private final RequestEncoder requestEncoder = new RequestEncoder();
    private final ResponseTranslator responseTranslator = new ResponseTranslator();
    private final AbandonedStreams abandoned = new AbandonedStreams();
    private final FairReads reads;
    private final long budgetBytes;
    private List<H2Connection<?>> dirty = new ArrayList<>();
    private List<H2Connection<?>> flushing = new ArrayList<>();
    private long heldBytes;

    /** @param loops number of event loops that share the memory */
    public H2Resources(Exchange.Pool exchangePool, int loops) {
        this.exchangePool = exchangePool;
        this.exchanges = exchangePool.resources();
        this.loop = exchanges.loop();
        this.reads = new FairReads(loop.executor());
        this.budgetBytes = MemoryBudget.DIRECT_BYTES / MEMORY_PART / loops;
    }

    public ExchangeResources exchanges() {
        return exchanges;
    }

    public Exchange.Pool exchangePool() {
        return exchangePool;
    }

    AbandonedStreams abandoned() {
        return abandoned;
    }

    FairReads reads() {
        return reads;
    }

    public Loop loop() {
        return loop;
    }

    /** The section that was decoded last. Valid until the next one is decoded. */
    public FieldSection section() {
        return section;
    }

    public RequestTranslator requestTranslator() {
        return requestTranslator;
    }

    ResponseEncoder responseEncoder() {
        return responseEncoder;
    }

    public ResponseFields responseFields() {
        return responseFields;
    }

    RequestEncoder requestEncoder() {
        return requestEncoder;
    }

    ResponseTranslator responseTranslator() {
        return responseTranslator;
    }

    /**
     * Schedules a flush of the connection for the end of this event loop iteration, so that its frames are sent
     * together.
     */
    void scheduleFlush(H2Connection<?> connection) {
        if (dirty.isEmpty()) {
            loop.executor().execute(this::flush);
        }
        dirty.add(connection);
    }

    private void flush() {
        List<H2Connection<?>> now = dirty;
        dirty = flushing;
        flushing = now;
        try {
            for (H2Connection<?> connection : now) {
                try {
                    connection.flushTurn();
                } catch (RuntimeException | Error e) {
                    // A failure of one connection must not stop the others.
                    exchanges.reportUnexpectedFailure(e);
                    connection.abort();
                }
            }
        } finally {
            now.clear();
        }
    }

    /**
     * Adjusts the count of buffered body data.
     *
     * @param bytes the change, which is negative when data is released
     */
    void hold(long bytes) {
        heldBytes += bytes;
    }

    /** Returns whether so much data is buffered that uploads should pause. */
    boolean full() {
        return heldBytes > budgetBytes;
    }

    /** Returns whether buffered body data uses less than half of its budget. */
    boolean hasSpareMemory() {
        return heldBytes < budgetBytes / EASY_PART;
    }
}
