package io.scrimplb.app.monitoring.requests;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The blocks in memory: the one that is being filled, the one before it, and those that are not on disk yet. No method
 * waits for the disk. Thread-safe.
 */
final class RecentBlocks {
    /** At most 2 MB wait for the disk. After that, the oldest block is lost. */
    static final int MAX_BLOCKS = 32;

    private static final int MIN_BLOCKS = 2;

    /**
     * The content of a block at one moment.
     *
     * @param fileMillis identifies the {@link RequestFiles.Span} to which the block belongs
     * @param written how many of its bytes are on disk
     */
    record Content(BlockWriter block, long fileMillis, int length, int written) {
        boolean isWritten() {
            return written == length;
        }

        Block read() {
            return Block.of(block.bytes(), length).orElseThrow();
        }
    }

    private static final class Entry {
        private final BlockWriter block;
        private final long fileMillis;
        private int written;

        Entry(BlockWriter block, long fileMillis) {
            this.block = block;
            this.fileMillis = fileMillis;
        }
    }

    private final Deque<Entry> entries = new ArrayDeque<>();
    private final Runnable whenFull;
    private boolean isLastEnded;

    /** @param whenFull wakes the writer when a block is complete; must not block */
    RecentBlocks(Runnable whenFull) {
        this.whenFull = whenFull;
    }

    synchronized void add(SampledRequest request) {
        long time = request.endMillis();
        Entry last = entries.peekLast();
        if (last == null) {
            begin(BlockWriter.first(time), time, request);
        } else if (!new RequestFiles.Span(last.fileMillis).contains(time)) {
            begin(last.block.nextFile(time), time, request);
        } else if (isLastEnded || !last.block.add(request)) {
            begin(last.block.next(), last.fileMillis, request);
            whenFull.run();
        }
    }

    private void begin(BlockWriter block, long fileMillis, SampledRequest first) {
        block.add(first);
        isLastEnded = false;
        entries.addLast(new Entry(block, fileMillis));
        if (entries.size() > MAX_BLOCKS) {
            entries.removeFirst();
        }
    }

    /** Makes the next request begin a new block. */
    synchronized void endBlock() {
        isLastEnded = true;
    }

    /** Returns the blocks, oldest first. */
    synchronized List<Content> contents() {
        List<Content> contents = new ArrayList<>(entries.size());
        for (Entry entry : entries) {
            contents.add(new Content(entry.block, entry.fileMillis, entry.block.length(), entry.written));
        }
        return contents;
    }

    @SuppressWarnings("ReferenceEquality")
    synchronized void markWritten(Content content) {
        for (Entry entry : entries) {
            if (entry.block == content.block) {
                entry.written = content.length;
            }
        }
        while (entries.size() > MIN_BLOCKS
                && entries.getFirst().written == entries.getFirst().block.length()) {
            entries.removeFirst();
        }
    }

    synchronized void clear() {
        entries.clear();
    }
}
