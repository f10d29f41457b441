package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import java.util.concurrent.TimeUnit;

/**
 * Lets the receive buffer for a distant endpoint grow as far as a {@link WindowLender} can back it. The buffer fills up
 * when the client pauses, so the memory is borrowed in advance. Data that the loan covers does not count against {@link
 * MemoryBudget#CLIENT_SHARE_BYTES}, because the lender has its own share per client. Runs on the channel's event loop.
 */
final class ReadAhead {
    /** The buffer size that needs no loan. It equals the size for a nearby endpoint. */
    static final int BASE_BYTES = 2 * EventLoops.RECEIVE_BUFFER_BYTES;

    /** The kernel enlarges a buffer as it is read, so the size is checked whenever this much has been read. */
    private static final int CHECK_BYTES = 64 * 1024;

    private final Loop loop;
    private final WindowLender lender;
    private final Channel socket;
    private long client;
    private int borrowedBytes;
    private int uncheckedBytes;
    private int checkedSize;
    private long bytesSinceSweep;
    private boolean sweepScheduled;

    /** The maximum size of the socket's receive buffer. It is 0 until the buffer first has to be limited. */
    private int limitBytes;

    ReadAhead(Loop loop, Channel socket) {
        this.loop = loop;
        this.lender = loop.memory().budget().readAheadLender();
        this.socket = socket;
    }

    /** Begins a transfer. The buffer of a reused connection may already be too large for the new client. */
    void begin(long clientKey) {
        end();
        client = clientKey;
        check();
    }

    void read(int bytes) {
        bytesSinceSweep += bytes;
        uncheckedBytes += bytes;
        if (uncheckedBytes >= CHECK_BYTES) {
            check();
        }
    }

    int borrowedBytes() {
        return borrowedBytes;
    }

    /** Repays the loan. May be called repeatedly. */
    void end() {
        reduceLoanTo(0);
    }

    private void reduceLoanTo(int bytes) {
        if (borrowedBytes > bytes) {
            lender.add(client, bytes - borrowedBytes);
            borrowedBytes = bytes;
        }
    }

    private void scheduleSweep() {
        if (borrowedBytes > 0 && !sweepScheduled) {
            sweepScheduled = true;
            bytesSinceSweep = 0;
            var unused = loop.executor().schedule(this::sweep, WindowEstimator.PAUSE_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    /**
     * Repays the part of the loan that holds no data if the transfer has become idle. The buffer keeps its size, because
     * the kernel might not enlarge it a second time. The memory is borrowed again when the transfer resumes.
     */
    private void sweep() {
        sweepScheduled = false;
        if (bytesSinceSweep < BASE_BYTES) {
            reduceLoanTo(Math.max(0, KernelSocket.queues(socket).receiveBytes() - BASE_BYTES));
        }
        scheduleSweep();
    }

    private void check() {
        uncheckedBytes = 0;
        int size = KernelSocket.queues(socket).receiveBufferBytes();
        // The kernel roughly doubles the buffer in each step.
        long nextSize = 2L * size;
        int wantedBytes = (int) Math.min(WindowEstimator.MAX_BYTES, nextSize - BASE_BYTES);
        if (wantedBytes > borrowedBytes) {
            borrowedBytes = lender.renew(client, borrowedBytes, wantedBytes, borrowedBytes);
            scheduleSweep();
        }
        int allowed = BASE_BYTES + borrowedBytes;
        boolean limited = limitBytes > 0 || nextSize > allowed;
        boolean changed = allowed != limitBytes || size != checkedSize;
        checkedSize = size;
        if (limited && changed) {
            limitBytes = allowed;
            KernelSocket.fitReceiveBuffer(socket, size, allowed, KernelSocket.maxRequestedReceiveBytes());
        }
    }
}
