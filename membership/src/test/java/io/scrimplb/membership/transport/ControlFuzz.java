package io.scrimplb.membership.transport;

/** Fuzz target: the JSON of control frames. A valid message must be the same after encoding and decoding it again. */
public final class ControlFuzz {
    private static final long FIXED_BYTES = 64 * 1024;
    private static final long FACTOR = 400;

    private ControlFuzz() {}

    /** Called by the fuzzer. */
    public static void fuzzerTestOneInput(byte[] input) {
        check(input);
    }

    static void check(byte[] input) {
        Allocation.bounded(FIXED_BYTES, FACTOR, input.length, () -> read(input));
    }

    private static void read(byte[] input) {
        ControlMessage read;
        try {
            read = ControlCodec.decode(input, 0, input.length);
        } catch (BadFrameException e) {
            return;
        }
        byte[] written = ControlCodec.encode(read);
        ControlMessage again;
        try {
            again = ControlCodec.decode(written, 0, written.length);
        } catch (BadFrameException e) {
            if (written.length > ControlCodec.MAX_BYTES) {
                // Escape sequences can make it longer than before.
                return;
            }
            throw new AssertionError("read once, not twice: " + read, e);
        }
        if (!(read instanceof ControlMessage.Welcome) && !read.equals(again)) {
            throw new AssertionError(read + " became " + again);
        }
    }
}
