package io.scrimplb.proxy.transport;

import java.util.ArrayDeque;
import java.util.Queue;

/** A sender that always has data, and a line to a flow-controlled receiver, under a virtual clock. */
public final class SimulatedLine {
    public static final long MILLI = 1_000_000;
    private static final int FRAME_BYTES = 16 * 1024;

    /** The receiving end of the line. */
    public interface Receiver {
        /** Receives a frame and returns the credit granted in response. */
        int receive(int bytes, long nowNanos) throws Exception;
    }

    private record Frame(int bytes, long dueNanos) {}

    private final Queue<Frame> frames = new ArrayDeque<>();
    private final Receiver receiver;
    private int unusedCredit;
    private long lastDueNanos;
    private long nowNanos;

    public SimulatedLine(int initialCredit, Receiver receiver) {
        this.unusedCredit = initialCredit;
        this.receiver = receiver;
    }

    public long now() {
        return nowNanos;
    }

    /** Runs the transfer for some time, and returns the fraction of the line's capacity that it used. */
    public double run(int megabits, int roundTripMillis, int seconds) throws Exception {
        long endNanos = nowNanos + seconds * 1000 * MILLI;
        long received = 0;
        while (nowNanos < endNanos) {
            while (unusedCredit > 0) {
                int bytes = Math.min(unusedCredit, FRAME_BYTES);
                unusedCredit -= bytes;
                lastDueNanos = Math.max(lastDueNanos, nowNanos + roundTripMillis * MILLI) + bytes * 8000L / megabits;
                frames.add(new Frame(bytes, lastDueNanos));
            }
            Frame frame = frames.poll();
            if (frame == null) {
                break;
            }
            nowNanos = frame.dueNanos();
            received += frame.bytes();
            unusedCredit = receiver.receive(frame.bytes(), nowNanos);
        }
        return received * 8e-6 / seconds / megabits;
    }
}
