package io.scrimplb.app.platform.process.handover;

import io.scrimplb.app.platform.process.handover.HandoverException.Kind;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Goodbye;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Greeting;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Holds;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Ready;
import io.scrimplb.app.platform.process.handover.HandoverMessages.SocketRequest;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Sockets;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.transport.port.ListenAddress;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Represents the old process during a handover. The new process uses this class to run its side of the protocol, which
 * the package documentation describes. Not thread-safe.
 */
public final class RunningProcess implements AutoCloseable {
    private static final Duration ANSWER = Duration.ofSeconds(10);
    /** Timeout for the old process to leave the cluster and write its final state, possibly to a slow disk. */
    private static final Duration RELEASE = Duration.ofSeconds(30);

    /**
     * How long to keep trying to connect to the old process. If that process has only just started, it may not have
     * opened its handover socket yet.
     */
    private static final Duration SEARCH = Duration.ofSeconds(5);

    private static final long SEARCH_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * After a deploy or wake-up ends, the handover waits one more second. This lets {@code scrimp deploy} fetch its
     * result from the old process.
     */
    private static final Duration AFTER_HOLD = Duration.ofSeconds(1);

    /**
     * The file name of the Unix socket for receiving file descriptors. It must be no longer than the handover socket's
     * name, because the kernel limits socket path lengths.
     */
    private static final String OWN_SOCKET =
            Long.toString(ProcessHandle.current().pid());

    private static final Logger log = LoggerFactory.getLogger(RunningProcess.class);

    private final Path directory;
    private final HandoverConnection connection;
    private final boolean ready;
    private final Optional<ProcessHandle> process;
    private boolean ended;
    private boolean silent;

    private RunningProcess(Path directory, HandoverConnection connection, Greeting welcome) {
        this.process = ProcessHandle.of(welcome.pid());
        this.directory = directory;
        this.connection = connection;
        this.ready = welcome.ready();
    }

    /**
     * Finds the process that uses a state directory and asks whether it can be replaced.
     *
     * @param state the state directory
     * @param lock the subdirectory that a running process of any version keeps locked
     * @param version this program's version
     * @return the process, or empty if none is running
     * @throws HandoverException if a process is running but cannot be replaced
     */
    public static Optional<RunningProcess> find(StateDirectory state, String lock, String version)
            throws HandoverException {
        return find(state, lock, version, SEARCH);
    }

    /** @param search how long to keep trying while the lock is held and nothing listens */
    static Optional<RunningProcess> find(StateDirectory state, String lock, String version, Duration search)
            throws HandoverException {
        Path directory = state.below(HandoverServer.DIRECTORY).path();
        Path socket = directory.resolve(HandoverServer.SOCKET);
        long deadline = System.nanoTime() + search.toNanos();
        while (true) {
            try {
                SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
                return greet(directory, new HandoverConnection(channel), version);
            } catch (IOException e) {
                log.debug("nothing listens at {}: {}", socket, IoErrorText.text(e));
                if (isFree(state.below(lock).forThisProcessAlone())) {
                    return Optional.empty();
                }
                if (System.nanoTime() - deadline >= 0) {
                    ServiceManager.recommendRestart(System.getenv());
                    throw new HandoverException(
                            Kind.REFUSED,
                            "another process is using the state directory " + state.path()
                                    + " but does not accept replacement requests at " + socket
                                    + ". That process may belong to another user; restart it"
                                    + " instead of replacing it");
                }
            }
            LockSupport.parkNanos(SEARCH_PAUSE_NANOS);
        }
    }

    /** Returns whether a load balancer of this user runs with a state directory and is not stopping. Blocks briefly. */
    public static boolean isServing(StateDirectory state) {
        Path socket = state.below(HandoverServer.DIRECTORY).path().resolve(HandoverServer.SOCKET);
        try (var connection = new HandoverConnection(SocketChannel.open(UnixDomainSocketAddress.of(socket)))) {
            connection.send(HandoverConnection.SERVING);
            connection.receive(HandoverConnection.SERVING, ANSWER);
            return true;
        } catch (IOException | HandoverException e) {
            return false;
        }
    }

    private static boolean isFree(StateDirectory directory) {
        if (!Files.isDirectory(directory.path())) {
            return true;
        }
        try {
            directory.hold();
            return true;
        } catch (IOException e) {
            return false;
        } finally {
            directory.close();
        }
    }

    /**
     * Sends the hello message to the old process.
     *
     * <p>The old process may already have sent a refusal and closed the connection. The resulting write error is
     * ignored, so that the caller goes on to read the reason for the refusal.
     */
    private static void introduce(HandoverConnection connection, String version) throws HandoverException {
        try {
            connection.send(HandoverConnection.HELLO, Greeting.of(version, false));
        } catch (HandoverException e) {
            if (e.kind() != Kind.GONE) {
                throw e;
            }
        }
    }

    private static Optional<RunningProcess> greet(Path directory, HandoverConnection connection, String version)
            throws HandoverException, IOException {
        boolean greeted = false;
        try {
            introduce(connection, version);
            Greeting welcome = connection.receive(HandoverConnection.WELCOME, Greeting.class, ANSWER);
            log.info("replacing process {}, version {}", welcome.pid(), welcome.version());
            greeted = true;
            return Optional.of(new RunningProcess(directory, connection, welcome));
        } catch (HandoverException e) {
            if (e.kind() == Kind.GONE) {
                throw new IOException(e.getMessage(), e);
            }
            throw e;
        } finally {
            if (!greeted) {
                connection.close();
            }
        }
    }

    /** Returns whether the old process was ready for clients when this process started. */
    public boolean wasReady() {
        return ready;
    }

    /** Returns whether the old process is still running. May be called on any thread, even after {@link #close}. */
    public boolean isAlive() {
        return process.filter(ProcessHandle::isAlive).isPresent();
    }

    /** Returns whether the old process has died since {@link #takeOver} began. */
    public boolean hasEnded() {
        if (!ended && !connection.isOpen()) {
            ended = true;
            log.warn("the running process exited before it was replaced");
        }
        return ended;
    }

    /**
     * Waits until the old process has finished deploying or waking up applications; see {@link
     * ReplaceableProcess#held}. An earlier handover would strand the requests queued for those applications. Returns
     * early if the old process exits.
     *
     * @param limit the maximum wait
     * @param enough returns true to end the wait early
     * @throws HandoverException if the old process does not respond
     */
    public void awaitHolds(Duration limit, BooleanSupplier enough) throws HandoverException {
        long start = System.nanoTime();
        long quietAt = start;
        boolean logged = false;
        while (!enough.getAsBoolean()) {
            List<String> held = held();
            long now = System.nanoTime();
            if (held.isEmpty() && now - quietAt >= 0) {
                return;
            }
            if (now - start >= limit.toNanos()) {
                log.warn(
                        "stopped waiting after {} s for applications to finish deploying or starting; the load"
                                + " balancer is replaced now, so requests that are waiting for them might fail",
                        limit.toSeconds());
                return;
            }
            if (!held.isEmpty()) {
                if (!logged) {
                    log.info(
                            "waiting up to {} s for {} to finish deploying or starting",
                            limit.toSeconds(),
                            String.join(", ", held));
                }
                logged = true;
                quietAt = now + AFTER_HOLD.toNanos();
            }
            LockSupport.parkNanos(SEARCH_PAUSE_NANOS);
        }
    }

    private List<String> held() throws HandoverException {
        try {
            connection.send(HandoverConnection.HOLDS);
            return connection
                    .receive(HandoverConnection.HOLDS, Holds.class, ANSWER)
                    .applications();
        } catch (HandoverException e) {
            // Ignore the error if the old process has exited. The next step of the handover handles that case.
            if (e.kind() != Kind.GONE) {
                throw e;
            }
            return List.of();
        }
    }

    /**
     * Receives the old process's listening sockets, and tells it to release its other ports and its files. The old
     * process keeps serving clients for now.
     *
     * <p>If the old process dies, this method returns the state received so far.
     *
     * @throws HandoverException if the old process does not cooperate; it then continues unchanged
     */
    public HandoverState takeOver() throws HandoverException {
        HandoverState inherited = HandoverState.NONE;
        Path own = directory.resolve(OWN_SOCKET);
        try (DescriptorSocket receiver = DescriptorSocket.listen(own)) {
            if (!connection.isSameUser(own)) {
                throw new IOException("it belongs to another user");
            }
            connection.send(HandoverConnection.SOCKETS, new SocketRequest(OWN_SOCKET));
            inherited = HandoverState.receive(
                    connection.receive(HandoverConnection.SOCKETS, Sockets.class, ANSWER), receiver);
            connection.send(HandoverConnection.RELEASE);
            connection.receive(HandoverConnection.RELEASED, RELEASE);
        } catch (HandoverException e) {
            if (e.kind() != Kind.GONE) {
                abort(e.getMessage());
                throw e;
            }
            ended = true;
            log.warn("the running process exited before it was replaced");
        } catch (IOException e) {
            abort(IoErrorText.text(e));
            throw new HandoverException(Kind.SILENT, IoErrorText.text(e));
        }
        return inherited;
    }

    /**
     * Tells the old process to exit, because this process is now serving its clients.
     *
     * @param served the addresses on which this process listens with inherited sockets
     * @return the state needed to continue the UDP flows
     * @throws HandoverException if this process was too slow and the old process has reclaimed its ports. This process
     *     must then exit
     */
    public DatagramHandover dismiss(Collection<ListenAddress> served) throws HandoverException {
        return dismiss(served, ANSWER);
    }

    DatagramHandover dismiss(Collection<ListenAddress> served, Duration limit) throws HandoverException {
        boolean sent = false;
        try (DescriptorSocket receiver = DescriptorSocket.listen(directory.resolve(OWN_SOCKET))) {
            connection.send(HandoverConnection.READY, Ready.of(OWN_SOCKET, served));
            sent = true;
            return DatagramHandover.receive(
                    connection.receive(HandoverConnection.GOODBYE, Goodbye.class, limit), receiver);
        } catch (IOException e) {
            if (!sent) {
                throw new HandoverException(Kind.SILENT, IoErrorText.text(e));
            }
            log.warn(
                    "UDP flows were not handed over by the old process ({}); each client's next datagram starts"
                            + " a new flow",
                    IoErrorText.text(e));
        } catch (HandoverException e) {
            if (e.kind() == Kind.REFUSED) {
                throw e;
            }
            // Finish the handover even though the old process has died or hung. This process is already serving the
            // clients.
            silent = e.kind() == Kind.SILENT;
            log.warn(
                    "the replaced process did not confirm the end of the handover ({}); this process is serving"
                            + " the clients anyway",
                    e.getMessage());
        }
        return DatagramHandover.NONE;
    }

    /**
     * Aborts the handover, so that the old process resumes its work. Release all ports and files before calling this
     * method.
     */
    public void abort(String reason) {
        connection.abort(reason);
    }

    /** Closes the connection to the old process, unless that process has stopped responding. */
    @Override
    public void close() {
        // If the old process is unresponsive, leave the connection open. Should it recover and find the connection
        // closed, it would assume that we had crashed and would resume serving.
        if (!silent) {
            connection.close();
        }
    }
}
