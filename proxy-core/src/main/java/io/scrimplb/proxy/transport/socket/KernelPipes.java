package io.scrimplb.proxy.transport.socket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.epoll.Native;
import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a limited number of kernel pipes. Each pipe uses two file descriptors, and the limit leaves enough
 * descriptors for connections. A relay that gets no pipe falls back to copying. Thread-safe.
 */
public final class KernelPipes {
    /**
     * The maximum number of pipes. By default, Linux allows each user 1024 full-size pipes (fs.pipe-user-pages-soft),
     * and makes further pipes too small to be useful. This process uses at most half of that allowance.
     */
    private static final int MAX_PIPES = 512;

    /**
     * One pipe is allowed per 16 file descriptors. A pipe uses two, so pipes take at most an eighth of the process's
     * limit.
     */
    private static final int DESCRIPTORS_PER_PIPE = 16;

    private static final Logger log = LoggerFactory.getLogger(KernelPipes.class);

    private final int limit;
    private final AtomicInteger open = new AtomicInteger();

    /** @param limit number of pipes that may be open at once; 0 for none */
    public KernelPipes(int limit) {
        this.limit = limit;
    }

    /** Derives the limit from the number of files that this process may open. */
    static KernelPipes forThisProcess() {
        return new KernelPipes((int) Math.min(MAX_PIPES, FileLimit.OPEN_FILES / DESCRIPTORS_PER_PIPE));
    }

    /** Number of open pipes. */
    public int open() {
        return open.get();
    }

    /** Creates a pipe. Returns null if the limit is reached or the kernel refuses. */
    @Nullable
    public Pipe make() {
        if (open.incrementAndGet() > limit) {
            open.decrementAndGet();
            return null;
        }
        try {
            FileDescriptor[] ends = FileDescriptor.pipe();
            return new Pipe(ends[0], ends[1]);
        } catch (IOException e) {
            open.decrementAndGet();
            log.debug("could not create a pipe: {}", e.getMessage());
            return null;
        }
    }

    private void close(FileDescriptor... ends) {
        open.decrementAndGet();
        for (FileDescriptor end : ends) {
            try {
                end.close();
            } catch (IOException e) {
                log.debug("a pipe did not close cleanly: {}", e.getMessage());
            }
        }
    }

    /**
     * A kernel pipe that moves bytes from one socket to another without copying them into this process (splice(2)). Uses two
     * file descriptors. Used on one event loop.
     */
    public final class Pipe {
        private final FileDescriptor readEnd;
        private final FileDescriptor writeEnd;
        private int queued;
        private boolean open = true;

        private Pipe(FileDescriptor readEnd, FileDescriptor writeEnd) {
            this.readEnd = readEnd;
            this.writeEnd = writeEnd;
        }

        /** Number of bytes in the pipe. */
        public int queued() {
            return queued;
        }

        /**
         * Moves available bytes from a socket into the pipe. The kernel stops at the size of the pipe, normally 16 pages.
         *
         * @return number of bytes; 0 if there are none, if the pipe is full, or if the input has ended
         */
        public int fillFrom(FileDescriptor socket, int most) throws IOException {
            int count = Native.splice(socket.intValue(), -1, writeEnd.intValue(), -1, most);
            queued += count;
            return count;
        }

        /**
         * Moves bytes from the pipe to a socket. The pipe must not be empty.
         *
         * @return number of bytes; 0 if the socket accepts none now
         */
        public int drainTo(FileDescriptor socket) throws IOException {
            int count = Native.splice(readEnd.intValue(), -1, socket.intValue(), -1, queued);
            queued -= count;
            return count;
        }

        /**
         * Moves as many bytes as the socket accepts now, and returns whether the pipe is empty. I/O errors are not
         * thrown here, because the next normal write will report them.
         */
        public boolean offerTo(FileDescriptor socket) {
            try {
                while (queued > 0) {
                    if (drainTo(socket) == 0) {
                        return false;
                    }
                }
                return true;
            } catch (IOException e) {
                return false;
            }
        }

        /** Moves all bytes into a buffer, which the caller releases. */
        public ByteBuf read(ByteBufAllocator allocator) throws IOException {
            if (queued == 0) {
                return Unpooled.EMPTY_BUFFER;
            }
            ByteBuf bytes = allocator.directBuffer(queued);
            try {
                if (readEnd.read(bytes.nioBuffer(0, queued), 0, queued) != queued) {
                    throw new IOException("a pipe has lost bytes");
                }
                bytes.writerIndex(queued);
                queued = 0;
                return bytes.retain();
            } finally {
                bytes.release();
            }
        }

        /** Closes the pipe and drops its content. */
        public void close() {
            if (open) {
                open = false;
                KernelPipes.this.close(readEnd, writeEnd);
            }
        }
    }
}
