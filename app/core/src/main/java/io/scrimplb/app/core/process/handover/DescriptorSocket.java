package io.scrimplb.app.core.process.handover;

import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Receives open file descriptors from another process, or from this one as copies (SCM_RIGHTS, unix(7)). Uses Netty's system calls,
 * because the JDK has none for it. Netty's native library for epoll must be available.
 */
final class DescriptorSocket implements AutoCloseable {
    /** Time to pass all descriptors. */
    static final Duration PASSING = Duration.ofSeconds(10);

    private static final long PAUSE_NANOS = 200_000;

    private final Path path;
    private final Socket listening;

    private DescriptorSocket(Path path, Socket listening) {
        this.path = path;
        this.listening = listening;
    }

    /** Listens at a path, and replaces a file there. The directory must be closed to other users. */
    static DescriptorSocket listen(Path path) throws IOException {
        Socket listening = Socket.newSocketDomain();
        try {
            listening.bind(new DomainSocketAddress(path.toString()));
            listening.listen(1);
        } catch (IOException e) {
            listening.close();
            throw e;
        }
        return new DescriptorSocket(path, listening);
    }

    /** Sends copies of descriptors to whoever listens at a path. */
    static void send(Path path, List<Integer> descriptors, Duration limit) throws IOException {
        long deadline = System.nanoTime() + limit.toNanos();
        Socket socket = Socket.newSocketDomain();
        try {
            socket.connect(new DomainSocketAddress(path.toString()));
            for (int descriptor : descriptors) {
                while (socket.sendFd(descriptor) < 0) {
                    await(deadline);
                }
            }
        } finally {
            socket.close();
        }
    }

    /**
     * Copies descriptors in this process.
     *
     * @param state the directory for all state of this process, for a Unix socket that exists meanwhile
     */
    static List<Integer> copy(List<Integer> descriptors, StateDirectory state) throws IOException {
        Path meanwhile = state.below(HandoverServer.DIRECTORY).path().resolve("copy");
        try (DescriptorSocket receiver = listen(meanwhile)) {
            // Another thread, because the kernel buffers only some of them.
            CompletableFuture<?> sending = Worker.callOnce("handover-copy", () -> {
                send(meanwhile, descriptors, PASSING);
                return true;
            });
            List<Integer> copies = receiver.receive(descriptors.size(), PASSING);
            sending.join();
            return copies;
        }
    }

    /**
     * Receives as many descriptors as were asked for. They belong to the caller.
     *
     * @throws IOException if the sender ends before, or the time is over. No descriptor is left open then
     */
    List<Integer> receive(int count, Duration limit) throws IOException {
        long deadline = System.nanoTime() + limit.toNanos();
        byte[] address = new byte[Socket.UDS_SUN_PATH_SIZE + 1];
        int accepted = listening.accept(address);
        while (accepted < 0) {
            await(deadline);
            accepted = listening.accept(address);
        }
        Socket sender = new Socket(accepted);
        List<Integer> descriptors = new ArrayList<>(count);
        try {
            while (descriptors.size() < count) {
                int descriptor = sender.recvFd();
                if (descriptor < 0) {
                    throw new IOException("only " + descriptors.size() + " of " + count + " sockets arrived");
                }
                if (descriptor > 0) {
                    descriptors.add(descriptor);
                } else {
                    await(deadline);
                }
            }
            return descriptors;
        } catch (IOException e) {
            for (int descriptor : descriptors) {
                new FileDescriptor(descriptor).close();
            }
            throw e;
        } finally {
            sender.close();
        }
    }

    private static void await(long deadlineNanos) throws IOException {
        if (System.nanoTime() - deadlineNanos >= 0) {
            throw new IOException("the sockets did not arrive in time");
        }
        LockSupport.parkNanos(PAUSE_NANOS);
    }

    @Override
    public void close() throws IOException {
        listening.close();
        Files.deleteIfExists(path);
    }
}
