package io.scrimplb.proxy.transport.relay;

import io.netty.channel.FileRegion;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.AbstractReferenceCounted;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.socket.DirectSocket;
import io.scrimplb.proxy.transport.socket.KernelPipes;
import io.scrimplb.proxy.transport.socket.KernelSocket;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.WritableByteChannel;
import org.jspecify.annotations.Nullable;

/**
 * Relays one direction of a connection through a kernel pipe, using splice(2). Call {@link #move} when the source has
 * data.
 *
 * <p>If the target is full, reading pauses. The unsent data is queued as a {@link FileRegion}, like any other pending
 * write.
 *
 * <p>Netty's own {@code spliceTo} is unsuitable: it is deprecated since 4.2, cannot be stopped, and mishandles the end
 * of input.
 */
final class SplicedDirection {
    /**
     * Thrown to make Netty skip the socket read that it is about to perform. It does not indicate an error, and has no
     * stack trace.
     */
    static final RuntimeException SKIP_READ = new SkipRead();

    /** Bytes that one call may move before other channels of the loop get their turn. */
    private static final int TURN_BYTES = 1 << 20;

    /** A pipe has 16 slots, each of which holds a page or more of bulk data. */
    private static final int FULL_PIPE_BYTES = 16 * 4096;

    /** Smaller amounts are cheaper to copy than to splice. */
    private static final int SMALL_TURN_BYTES = 8 * 1024;

    /** Number of consecutive small transfers after which the relay switches from splicing back to copying. */
    private static final int SMALL_TURNS = 8;

    /**
     * The idle time after which a connection stops splicing and releases its pipe. The time is two seconds, expressed
     * in sweep intervals.
     */
    private static final int QUIET_SWEEPS = (int) (2_000 / Loop.SWEEP_MILLIS);

    private final EpollSocketChannel source;
    private final EpollSocketChannel target;
    private final KernelPipes.Pipe pipe;
    private final RelaySide owner;
    private int smallTurns;
    private int quietSweeps;
    private boolean waiting;
    private boolean stopped;

    private SplicedDirection(
            EpollSocketChannel source, EpollSocketChannel target, KernelPipes.Pipe pipe, RelaySide owner) {
        this.source = source;
        this.target = target;
        this.pipe = pipe;
        this.owner = owner;
    }

    /** Sets up splicing from {@code source} to {@code target}, or returns null if no pipe is available. */
    static @Nullable SplicedDirection open(
            KernelPipes pipes, EpollSocketChannel source, EpollSocketChannel target, RelaySide owner) {
        KernelPipes.Pipe pipe = pipes.make();
        return pipe == null ? null : new SplicedDirection(source, target, pipe, owner);
    }

    /** Whether data has left the source but not reached the target. */
    boolean waiting() {
        return waiting;
    }

    /**
     * Splices the available data from the source socket to the target. If there was none, follow this with an
     * ordinary read, because splicing does not detect EOF.
     *
     * @throws UncheckedIOException if the source has failed
     * @throws RuntimeException {@link #SKIP_READ} if data was moved, so that the ordinary read must be skipped
     */
    void move() {
        if (waiting) {
            // Reading is paused because the target is full. Netty reads from a paused socket only if it has been
            // half-closed or has failed. Let Netty's normal read handle either event.
            return;
        }
        int moved = moveTurn();
        quietSweeps = 0;
        smallTurns = moved < SMALL_TURN_BYTES ? smallTurns + 1 : 0;
        if (smallTurns == SMALL_TURNS) {
            owner.stopSplicing();
        }
        if (moved > 0) {
            throw SKIP_READ;
        }
    }

    /** Returns the number of bytes moved. */
    private int moveTurn() {
        int moved = 0;
        boolean corked = false;
        try {
            // The poll reports what is left, so a pipe that did not fill up is no reason for another call.
            for (int filled = FULL_PIPE_BYTES; filled >= FULL_PIPE_BYTES && moved < TURN_BYTES; ) {
                filled = fill();
                if (filled == 0) {
                    break;
                }
                if (moved > 0 && !corked) {
                    // Otherwise, each pipeful would end in a tiny segment of its own.
                    corked = true;
                    KernelSocket.setCorked(target, true);
                }
                moved += filled;
                owner.spliced(filled);
                if (!DirectSocket.canWrite(target) || !pipe.offerTo(target.fd())) {
                    await();
                    throw SKIP_READ;
                }
            }
            return moved;
        } finally {
            if (corked) {
                KernelSocket.setCorked(target, false);
            }
        }
    }

    private int fill() {
        try {
            return pipe.fillFrom(source.fd(), TURN_BYTES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void await() {
        waiting = true;
        owner.setReading(false);
        target.writeAndFlush(new Region()).addListener(written -> {
            waiting = false;
            if (stopped) {
                pipe.close();
            } else if (written.isSuccess()) {
                owner.resume();
            } else {
                owner.failed();
            }
        });
    }

    /** Stops splicing if no data has arrived for a while. Must be called on every sweep. */
    void sweep() {
        if (!waiting && ++quietSweeps > QUIET_SWEEPS) {
            owner.stopSplicing();
        }
    }

    /** Stops reading new data into the pipe, and closes the pipe once its remaining data has been sent. */
    void stop() {
        stopped = true;
        if (!waiting) {
            pipe.close();
        }
    }

    /** The data in the pipe, in a form that Netty can write. */
    private final class Region extends AbstractReferenceCounted implements FileRegion {
        private final long count = pipe.queued();
        private long transferred;

        /** Writes to the target's descriptor. The given channel is ignored, because splice(2) needs descriptors. */
        @Override
        public long transferTo(WritableByteChannel unused, long position) throws IOException {
            int drained = pipe.drainTo(target.fd());
            transferred += drained;
            if (drained > 0) {
                owner.progressed();
            }
            return drained;
        }

        @Override
        public long position() {
            return 0;
        }

        @Override
        @Deprecated
        public long transfered() {
            return transferred;
        }

        @Override
        public long transferred() {
            return transferred;
        }

        @Override
        public long count() {
            return count;
        }

        /** Does nothing, because the outer class owns and closes the pipe. */
        @Override
        protected void deallocate() {}

        @Override
        public FileRegion retain() {
            super.retain();
            return this;
        }

        @Override
        public FileRegion retain(int increment) {
            super.retain(increment);
            return this;
        }

        @Override
        public FileRegion touch() {
            return this;
        }

        @Override
        public FileRegion touch(Object hint) {
            return this;
        }
    }

    private static final class SkipRead extends RuntimeException {
        private static final long serialVersionUID = 1;

        SkipRead() {
            super("skip this read", null, false, false);
        }
    }
}
