package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.monitoring.requests.SampledRequest.Kind;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/** Encodes requests into a {@link Block}. Bytes that were added never change. Not thread-safe. */
final class BlockWriter {
    /** Keeps {@link Block#serial} exact in JavaScript, whose numbers have 53 bits. */
    private static final long MAX_FIRST_ID = 1L << 36;

    private final ByteBuffer out = ByteBuffer.allocate(Block.BYTES);
    private final Map<String, Integer> positions = new HashMap<>();
    private final long id;
    private final long baseMillis;
    private long newestMillis;

    private BlockWriter(long id, long baseMillis) {
        this.id = id;
        this.baseMillis = baseMillis;
        this.newestMillis = baseMillis;
        out.put(Block.FORMAT).putLong(id).putLong(baseMillis);
    }

    /** Begins a series of blocks whose IDs differ from those of other processes. */
    static BlockWriter first(long baseMillis) {
        return new BlockWriter(ThreadLocalRandom.current().nextLong(MAX_FIRST_ID), baseMillis);
    }

    /** Ends this block, and begins the next block of the same file. */
    BlockWriter next() {
        return nextFile(newestMillis);
    }

    /** Ends this block, and begins the first block of another file. */
    BlockWriter nextFile(long startMillis) {
        positions.clear();
        return new BlockWriter(id + 1, startMillis);
    }

    /** Adds a request, or returns false if it does not fit. Every request fits in an empty block. */
    boolean add(SampledRequest request) {
        int[] texts = new int[Field.ALL.size()];
        for (int field = 0; field < texts.length; field++) {
            texts[field] = put(request.texts().get(field), field != Field.REQUEST_ID.ordinal());
            if (texts[field] < 0) {
                return false;
            }
        }
        if (out.remaining() < Block.REQUEST_BYTES) {
            return false;
        }
        out.put((byte) (Block.FIRST_KIND + Kind.ALL.indexOf(request.kind())))
                .putInt((int) (request.endMillis() - baseMillis))
                .putInt(request.totalMillis())
                .putFloat(request.responseSeconds())
                .putInt(request.weight());
        for (int position : texts) {
            out.putChar((char) position);
        }
        newestMillis = Math.max(newestMillis, request.endMillis());
        return true;
    }

    /**
     * Adds a text unless the block has it. Returns its position, or -1 if it does not fit.
     *
     * @param mayRecur whether the text is worth remembering
     */
    private int put(String text, boolean mayRecur) {
        if (text.isEmpty()) {
            return 0;
        }
        Integer known = mayRecur ? positions.get(text) : null;
        if (known != null) {
            return known;
        }
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        if (out.remaining() < 2 + bytes.length) {
            return -1;
        }
        int position = out.put(Block.TEXT).position();
        out.put((byte) bytes.length).put(bytes);
        if (mayRecur) {
            positions.put(text, position);
        }
        return position;
    }

    /** Returns the block's array, which is not a copy. */
    byte[] bytes() {
        return out.array();
    }

    int length() {
        return out.position();
    }
}
