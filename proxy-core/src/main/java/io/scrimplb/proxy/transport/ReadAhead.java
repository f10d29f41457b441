package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;

/**
 * Keeps the receive buffer for a distant endpoint within the memory share of the client that it serves. The buffer fills
 * up when the client pauses, so its growth is reserved in advance. Runs on the channel's event loop.
 */
final class ReadAhead {
    /** The buffer size that needs no reservation. It equals the size for a nearby endpoint. */
    static final int BASE_BYTES = 2 * EventLoops.RECEIVE_BUFFER_BYTES;

    /** The kernel enlarges a buffer as it is read, so the size is checked whenever this much has been read. */
    private static final int CHECK_BYTES = 64 * 1024;

    private final MemoryBudget budget;
    private final Channel socket;
    private long client;
    private int reservedBytes;
    private int uncheckedBytes;
    private int checkedSize;

    /** The limit that was last applied, or 0 if the kernel has always been free to size the buffer. */
    private int limitBytes;

    ReadAhead(MemoryBudget budget, Channel socket) {
        this.budget = budget;
        this.socket = socket;
    }

    /** Begins a transfer. The buffer of a reused connection may already be too large for the new client. */
    void begin(long clientKey) {
        end();
        client = clientKey;
        check();
    }

    void read(int bytes) {
        uncheckedBytes += bytes;
        if (uncheckedBytes >= CHECK_BYTES) {
            check();
        }
    }

    /** Releases the reservation. May be called repeatedly. */
    void end() {
        if (reservedBytes > 0) {
            budget.reserveReadAhead(client, -reservedBytes);
            reservedBytes = 0;
        }
    }

    private void check() {
        uncheckedBytes = 0;
        int size = KernelSocket.queues(socket).receiveBufferBytes();
        // The kernel roughly doubles the buffer in each step.
        long nextSize = 2L * size;
        if (nextSize > BASE_BYTES + reservedBytes) {
            reservedBytes += budget.reserveReadAhead(client, nextSize - BASE_BYTES - reservedBytes);
        }
        int allowed = BASE_BYTES + reservedBytes;
        boolean limited = limitBytes > 0 || nextSize > allowed;
        boolean changed = allowed != limitBytes || size != checkedSize;
        checkedSize = size;
        if (limited && changed) {
            limitBytes = allowed;
            KernelSocket.fitReceiveBuffer(socket, size, allowed);
        }
    }
}
