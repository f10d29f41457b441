package io.scrimplb.app.core.process.handover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.Worker;
import io.scrimplb.app.core.process.handover.HandoverException.Kind;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.proxy.transport.ListenAddress;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits in the running process for a new one that wants to replace it. The package description has the protocol. Thread-safe.
 */
public final class HandoverServer implements AutoCloseable {
    static final String DIRECTORY = "handover";
    static final String SOCKET = "running";

    private static final Duration ANSWER = Duration.ofSeconds(10);
    /** Loading a program and warming it up takes seconds, on a busy machine more. */
    private static final Duration PREPARATION = Duration.ofMinutes(2);
    /** Meanwhile the running process is in no cluster. */
    private static final Duration START = Duration.ofMinutes(1);

    /** Time until the next attempt to listen, if the process that was replaced hangs and does not free the directory. */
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
     * Starts to wait. Logs why if that is not possible, and tries again.
     *
     * @param state the directory for all state of this process
     * @param version of this program, for the log of the new process
     */
    public static HandoverServer open(StateDirectory state, String version, ReplaceableProcess process) {
        return open(state, version, process, START);
    }

    /** @param startLimit how long a new process may take from the release of the ports until it is ready */
    static HandoverServer open(StateDirectory state, String version, ReplaceableProcess process, Duration startLimit) {
        HandoverServer server = new HandoverServer(state, version, process, startLimit);
        server.listen();
        return server;
    }

    /** Does nothing if it listens already. */
    private synchronized void listen() {
        if (closed || listening != null) {
            return;
        }
        try {
            directory.hold();
            // Left by a process that was killed.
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

    /** Lets the next process listen there. */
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
                // There may be no free file descriptor for a while.
                LockSupport.parkNanos(ACCEPT_PAUSE_NANOS);
            }
        }
    }

    private void serve(SocketChannel accepted) {
        try (HandoverConnection connection = new HandoverConnection(accepted)) {
            if (!connection.isSameUser(socket)) {
                log.warn("refused a replacement request from a process that belongs to another user");
                connection.abort("it belongs to another user; run the new process as that user");
                return;
            }
            JsonNode hello = connection.receive(HandoverConnection.HELLO, ANSWER);
            if (!busy.compareAndSet(false, true)) {
                connection.abort("another process is about to replace it");
                return;
            }
            boolean resumed;
            try {
                resumed = greet(connection, hello);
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

    /** Returns whether a replacement has failed after everything was released. */
    private boolean greet(HandoverConnection connection, JsonNode hello) throws HandoverException {
        Optional<String> obstacle = hello.path("protocol").asInt() == HandoverConnection.PROTOCOL
                ? process.obstacle()
                : Optional.of("version " + version + " cannot be replaced by this one without a restart");
        if (obstacle.isPresent()) {
            connection.abort(obstacle.get());
            return false;
        }
        long successor = hello.path("pid").asLong();
        log.info(
                "process {}, version {}, is about to replace this one",
                successor,
                hello.path("version").asText());
        connection.send(introduction(connection, HandoverConnection.WELCOME, version)
                .put("ready", process.isReady())
                .put(HandoverConnection.HOLDS, true));
        JsonNode request = awaitRequestForSockets(connection);
        boolean wanted = false;
        try {
            offer(connection, request.path("to").asText());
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

    /** Meanwhile it answers the questions about holds. */
    private JsonNode awaitRequestForSockets(HandoverConnection connection) throws HandoverException {
        while (true) {
            JsonNode request = connection.receive(HandoverConnection.HOLDS, HandoverConnection.SOCKETS, PREPARATION);
            if (request.path(HandoverConnection.TYPE).asText().equals(HandoverConnection.SOCKETS)) {
                return request;
            }
            ObjectNode answer = connection.message(HandoverConnection.HOLDS);
            process.held().forEach(answer.putArray("applications")::add);
            connection.send(answer);
        }
    }

    private void offer(HandoverConnection connection, String name) throws HandoverException, IOException {
        HandoverState offered = process.offer();
        ObjectNode answer = connection.message(HandoverConnection.SOCKETS);
        offered.describe(answer);
        connection.send(answer);
        offered.send(receiver(name));
    }

    /** Only a name in the same directory, so that nobody else gets the descriptors. */
    private Path receiver(String name) {
        return directory.path().resolve(Path.of(name).getFileName());
    }

    /** The new process serves already, so a failure ends only the flows. */
    private void passOn(DatagramHandover datagrams, String name) {
        try {
            if (!datagrams.descriptors().isEmpty()) {
                DescriptorSocket.send(receiver(name), datagrams.descriptors(), DescriptorSocket.PASSING);
            }
        } catch (IOException e) {
            log.warn("UDP flows cannot be handed over and will be restarted: {}", IoErrorText.text(e));
        }
    }

    static ObjectNode introduction(HandoverConnection connection, String type, String version) {
        return connection
                .message(type)
                .put("protocol", HandoverConnection.PROTOCOL)
                .put("version", version)
                .put("pid", ProcessHandle.current().pid());
    }

    private boolean replace(HandoverConnection connection, long successor) {
        try {
            process.release();
            connection.send(connection.message(HandoverConnection.RELEASED));
            JsonNode ready = connection.receive(HandoverConnection.READY, startLimit);
            Set<ListenAddress> served =
                    HandoverState.readAddresses(ready, "serves").keySet();
            DatagramHandover datagrams = process.handOver(served);
            ObjectNode goodbye = connection.message(HandoverConnection.GOODBYE);
            datagrams.describe(goodbye);
            // The new process listens there from now on.
            stopListening();
            connection.send(goodbye);
            passOn(datagrams, ready.path("to").asText());
            log.info("process {} has taken over", successor);
            process.replaced(served);
            return true;
        } catch (HandoverException | IOException | RuntimeException | OutOfMemoryError e) {
            // All of them, because this process must not stay without its ports.
            log.warn("process {} did not take over, so this process continues to serve: {}", successor, e.getMessage());
            connection.abort("the running process continues to serve");
            if (e instanceof HandoverException known && known.kind() == Kind.SILENT) {
                // It may hang, and hold the ports that this process needs.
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
