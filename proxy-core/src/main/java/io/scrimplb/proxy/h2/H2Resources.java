package io.scrimplb.proxy.h2;

import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.exchange.ExchangeResources;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.MemoryBudget;
import java.util.ArrayList;
import java.util.List;

/**
 * What the HTTP/2 connections of one event loop share: encoders and decoders, the list of connections to flush, and the count
 * of the body data that they hold. Created and used on that loop only.
 */
public final class H2Resources {
    /**
     * When body data takes this part of the direct memory, uploads are slowed down. That is well within the {@link MemoryBudget}, beyond
     * which connections are closed.
     */
    private static final int MEMORY_PART = 4;

    /**
     * While less than half of the loop's share is in use, stalled streams do not use up their connection's window. Streams may
     * borrow up to half of the share to widen their windows.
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
    private long givenBytes;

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

    public AbandonedStreams abandoned() {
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

    /** Flushes a connection after this turn's events, so that all its frames leave together. */
    void dirty(H2Connection<?> connection) {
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
                    exchanges.unexpectedFailure(e);
                    connection.abort();
                }
            }
        } finally {
            now.clear();
        }
    }

    /**
     * Counts body data that waits in memory.
     *
     * @param bytes negative when data no longer waits
     */
    void hold(long bytes) {
        heldBytes += bytes;
    }

    /** Whether so much data waits that uploads should pause. */
    boolean full() {
        return heldBytes > budgetBytes;
    }

    /**
     * Lends memory to widen the window of a stream.
     *
     * @param bytes wanted
     * @param extra whether the window already has the usual size. Half of the memory is kept for smaller windows.
     * @return bytes granted, which {@link #takeBack} returns later
     */
    int lend(int bytes, boolean extra) {
        long lendable = budgetBytes / EASY_PART / (extra ? 2 : 1);
        // Data that waits may have come through a window that was widened and returned its memory since.
        int given = (int) Math.max(0, Math.min(bytes, lendable - givenBytes - heldBytes));
        givenBytes += given;
        return given;
    }

    /** Takes back memory that {@link #lend} has lent. */
    void takeBack(int bytes) {
        givenBytes -= bytes;
    }

    /** Whether there is plenty of memory. */
    boolean hasSpareMemory() {
        return heldBytes < budgetBytes / EASY_PART;
    }
}
