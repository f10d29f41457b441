package io.scrimplb.app.platform.process.handover;

import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.FileDescriptor;
import io.netty.channel.unix.Socket;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.TimeLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Passes open file descriptors between processes, or duplicates them within one process (SCM_RIGHTS, unix(7)). The JDK
 * does not support this, so Netty's native epoll library must be available.
 */
final class DescriptorSocket implements AutoCloseable {
    /** Timeout for passing all descriptors. */
    static final Duration PASSING = Duration.ofSeconds(10);

    private static final long PAUSE_NANOS = 200_000;

    private final Path path;
    private final Socket listening;

    private DescriptorSocket(Path path, Socket listening) {
        this.path = path;
        this.listening = listening;
    }

    /** Listens at a path, replacing any existing file. The directory must be inaccessible to other users. */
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

    /** Sends copies of the descriptors to the process listening at the path. */
    static void send(Path path, List<Integer> descriptors, Duration limit) throws IOException {
        TimeLimit deadline = new TimeLimit(limit);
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
     * Duplicates descriptors within this process.
     *
     * @param state this process's state directory, in which a temporary Unix socket is created
     */
    static List<Integer> copy(List<Integer> descriptors, StateDirectory state) throws IOException {
        Path meanwhile = state.below(HandoverServer.DIRECTORY).path().resolve("copy");
        try (DescriptorSocket receiver = listen(meanwhile)) {
            // Send on another thread while this one receives. The kernel buffers only a limited number of descriptors,
            // so sending them all first could get stuck.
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
     * Receives exactly {@code count} descriptors, which the caller then owns.
     *
     * @throws IOException if the sender disconnects early or the timeout expires. Descriptors received so far are
     *     closed in that case
     */
    List<Integer> receive(int count, Duration limit) throws IOException {
        TimeLimit deadline = new TimeLimit(limit);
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

    private static void await(TimeLimit deadline) throws IOException {
        if (deadline.isOver()) {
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
