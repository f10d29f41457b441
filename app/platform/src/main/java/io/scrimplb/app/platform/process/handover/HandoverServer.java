package io.scrimplb.app.platform.process.handover;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.handover.HandoverException.Kind;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Greeting;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Holds;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Ready;
import io.scrimplb.app.platform.process.handover.HandoverMessages.SocketRequest;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for a replacement process to connect, and then hands this process's sockets over. See the package documentation
 * for the protocol. Thread-safe.
 */
public final class HandoverServer implements AutoCloseable {
    static final String DIRECTORY = "handover";
    static final String SOCKET = "running";

    private static final Duration ANSWER = Duration.ofSeconds(10);
    /**
     * How long the new process may take to load and warm up. A few seconds is typical, but a busy machine needs longer.
     */
    private static final Duration PREPARATION = Duration.ofMinutes(2);
    /**
     * Timeout for the new process to become ready after the old process has released its ports and left the cluster.
     */
    public static final Duration START = Duration.ofMinutes(1);

    /**
     * Time between attempts to open the handover socket. An attempt can fail if the previous process hangs and keeps
     * the socket's directory locked.
     */
    private static final long RETRY_SECONDS = 2;

    private static final long ACCEPT_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final Logger log = LoggerFactory.getLogger(HandoverServer.class);

    private final StateDirectory directory;
    private final Path socket;
    private final String version;
    private final ReplaceableProcess process;
    private final Duration startLimit;
    private final Worker retries = Worker.named("handover-retry");
    private final AtomicBoolean busy = new AtomicBoolean();
    private @Nullable ServerSocketChannel listening;
    private boolean closed;
    private boolean failing;

    private HandoverServer(StateDirectory state, String version, ReplaceableProcess process, Duration startLimit) {
        this.directory = state.below(DIRECTORY).forThisProcessAlone();
        this.socket = directory.path().resolve(SOCKET);
        this.version = version;
        this.process = process;
        this.startLimit = startLimit;
    }

    /**
     * Starts listening. If that fails, the reason is logged and the server keeps retrying.
     *
     * @param state this process's state directory
     * @param version this program's version, which the new process logs
     */
    public static HandoverServer open(StateDirectory state, String version, ReplaceableProcess process) {
        return open(state, version, process, START);
    }

    /**
     * Starts listening, with a custom start timeout.
     *
     * @param startLimit how long a new process may take to become ready after the ports are released
     */
    static HandoverServer open(StateDirectory state, String version, ReplaceableProcess process, Duration startLimit) {
        HandoverServer server = new HandoverServer(state, version, process, startLimit);
        server.listen();
        return server;
    }

    /** Starts listening unless the server is closed or already listening. */
    private synchronized void listen() {
        if (closed || listening != null) {
            return;
        }
        try {
            directory.hold();
            // Remove a stale socket left by a killed process.
            Files.deleteIfExists(socket);
            ServerSocketChannel opened = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            listening = opened;
            opened.bind(UnixDomainSocketAddress.of(socket));
            var unused = Worker.runOnce("handover", () -> accept(opened));
            if (failing) {
                log.info("'lb --replace' can replace this process now");
            }
            failing = false;
        } catch (IOException e) {
            stopListening();
            if (!failing) {
                log.info(
                        "'lb --replace' cannot replace this process, because {} cannot be used: {}",
                        socket,
                        IoErrorText.text(e));
            }
            failing = true;
            retries.after(Duration.ofSeconds(RETRY_SECONDS), this::listen);
        }
    }

    /** Releases the socket and its directory for the next process. */
    private synchronized void stopListening() {
        ServerSocketChannel open = listening;
        if (open != null) {
            listening = null;
            try {
                Files.deleteIfExists(socket);
                open.close();
            } catch (IOException e) {
                log.debug("cannot close {}: {}", socket, IoErrorText.text(e));
            }
        }
        directory.close();
    }

    private void accept(ServerSocketChannel from) {
        while (from.isOpen()) {
            try {
                SocketChannel accepted = from.accept();
                var unused = Worker.runOnce("handover-to", () -> serve(accepted));
            } catch (IOException e) {
                log.debug("cannot accept a handover connection: {}", IoErrorText.text(e));
                // Pause before retrying, so that this loop does not spin while the process is out of file descriptors.
                LockSupport.parkNanos(ACCEPT_PAUSE_NANOS);
            }
        }
    }

    private void serve(SocketChannel accepted) {
        try (HandoverConnection connection = new HandoverConnection(accepted)) {
            if (!connection.isSameUser(socket)) {
                log.warn("refused a replacement request from a process that belongs to another user");
                connection.abort("the running process belongs to another user; run the new process as that user");
                return;
            }
            JsonNode first = connection.receive(
                    List.of(HandoverConnection.HELLO, HandoverConnection.WAKE, HandoverConnection.SERVING), ANSWER);
            if (first.path(HandoverConnection.TYPE).asText().equals(HandoverConnection.SERVING)) {
                connection.send(process.isStopping() ? HandoverConnection.ABORT : HandoverConnection.SERVING);
                return;
            }
            if (first.path(HandoverConnection.TYPE).asText().equals(HandoverConnection.WAKE)) {
                SuccessorProcess.answer(connection, first, process);
                return;
            }
            if (!busy.compareAndSet(false, true)) {
                connection.abort("another process is about to replace the running process");
                return;
            }
            boolean resumed;
            try {
                resumed = greet(connection, HandoverConnection.bind(first, Greeting.class));
            } finally {
                busy.set(false);
            }
            if (resumed) {
                log.info("this process continues to serve, and can be replaced again");
            }
        } catch (HandoverException e) {
            log.info("the new process did not replace this one: {}", e.getMessage());
        } catch (IOException e) {
            log.warn("cannot handle a replacement request: {}", IoErrorText.text(e));
        }
    }

    /**
     * Handles a handover request from a new process.
     *
     * @return true only if the handover began but was rolled back
     */
    private boolean greet(HandoverConnection connection, Greeting hello) throws HandoverException {
        Optional<String> obstacle = hello.protocol() == HandoverConnection.PROTOCOL
                ? process.obstacle()
                : Optional.of("version " + version + " cannot be replaced by the new version without a restart");
        if (obstacle.isPresent()) {
            connection.abort(obstacle.get());
            return false;
        }
        long successor = hello.pid();
        log.info("process {}, version {}, is about to replace this one", successor, hello.version());
        connection.send(HandoverConnection.WELCOME, Greeting.of(version, process.isReady()));
        SocketRequest request = awaitRequestForSockets(connection);
        boolean wanted = false;
        try {
            offer(connection, request.to());
            connection.receive(HandoverConnection.RELEASE, ANSWER);
            wanted = true;
        } catch (IOException e) {
            connection.abort("the sockets cannot be handed over: " + IoErrorText.text(e));
        } finally {
            if (!wanted) {
                process.keep();
            }
        }
        return wanted && !replace(connection, successor);
    }

    /**
     * Waits for the new process to request the listening sockets. Until then, answers its questions about our queued
     * requests, so that it can pick a safe moment to take over.
     */
    private SocketRequest awaitRequestForSockets(HandoverConnection connection) throws HandoverException {
        while (true) {
            JsonNode request =
                    connection.receive(List.of(HandoverConnection.SOCKETS, HandoverConnection.HOLDS), PREPARATION);
            if (request.path(HandoverConnection.TYPE).asText().equals(HandoverConnection.SOCKETS)) {
                return HandoverConnection.bind(request, SocketRequest.class);
            }
            connection.send(HandoverConnection.HOLDS, new Holds(List.copyOf(process.held())));
        }
    }

    private void offer(HandoverConnection connection, String name) throws HandoverException, IOException {
        HandoverState offered = process.offer();
        connection.send(HandoverConnection.SOCKETS, offered.describe());
        offered.send(receiver(name));
    }

    /**
     * Returns the path of the Unix socket on which the new process receives file descriptors. Only the last component
     * of {@code name} is used, so that the path cannot lead to a socket outside the private handover directory.
     */
    private Path receiver(String name) {
        return directory.path().resolve(Path.of(name).getFileName());
    }

    /**
     * Sends the sockets of the active UDP flows to the new process, so that the flows can continue there. A failure is
     * logged but does not undo the handover, since the new process is already serving. Each client's next datagram then
     * starts a new flow.
     */
    private void transferFlows(DatagramHandover datagrams, String name) {
        try {
            if (!datagrams.descriptors().isEmpty()) {
                DescriptorSocket.send(receiver(name), datagrams.descriptors(), DescriptorSocket.PASSING);
            }
        } catch (IOException e) {
            log.warn(
                    "UDP flows cannot be handed over to the new process ({}); each client's next datagram starts"
                            + " a new flow",
                    IoErrorText.text(e));
        }
    }

    private boolean replace(HandoverConnection connection, long successor) {
        try {
            process.release();
            connection.send(HandoverConnection.RELEASED);
            Ready ready = connection.receive(HandoverConnection.READY, Ready.class, startLimit);
            Set<ListenAddress> served = ready.served();
            DatagramHandover datagrams = process.handOver(served);

            // Stop listening on the handover socket, so that the new process can bind it.
            stopListening();
            connection.send(HandoverConnection.GOODBYE, datagrams.describe());
            transferFlows(datagrams, ready.to());
            log.info("process {} has taken over", successor);
            process.replaced(served);
            return true;
        } catch (HandoverException | RuntimeException | OutOfMemoryError e) {
            // Catch unchecked failures too. This process has already released its ports and must take them back,
            // whatever went wrong.
            log.warn("process {} did not take over, so this process continues to serve: {}", successor, e.getMessage());
            connection.abort("the running process continues to serve");
            if (e instanceof HandoverException known && known.kind() == Kind.SILENT) {
                // Kill the new process, because it may be hung while holding the ports that this process needs.
                ProcessHandle.of(successor)
                        .filter(other -> !other.equals(ProcessHandle.current()))
                        .ifPresent(ProcessHandle::destroyForcibly);
            }
            process.resume();
            listen();
            return false;
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            retries.close();
        }
        stopListening();
    }
}
