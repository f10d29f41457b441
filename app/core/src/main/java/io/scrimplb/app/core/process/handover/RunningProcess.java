package io.scrimplb.app.core.process.handover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.handover.HandoverException.Kind;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.proxy.transport.ListenAddress;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The running process, as the new one sees it that replaces it. The package description has the protocol. Used by one thread.
 */
public final class RunningProcess implements AutoCloseable {
    private static final Duration ANSWER = Duration.ofSeconds(10);
    /** Leaving the cluster and writing the last state to a slow disk. */
    private static final Duration RELEASE = Duration.ofSeconds(30);

    /** A process that starts has its directory locked before it listens there. */
    private static final Duration SEARCH = Duration.ofSeconds(5);

    private static final long SEARCH_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** Time after the last hold in which {@code scrimp deploy} fetches its result. */
    private static final Duration AFTER_HOLD = Duration.ofSeconds(1);

    /** Where descriptors arrive. Not longer than the name of the other socket, because the length of such a path is limited. */
    private static final String OWN_SOCKET =
            Long.toString(ProcessHandle.current().pid());

    private static final Logger log = LoggerFactory.getLogger(RunningProcess.class);

    private final Path directory;
    private final HandoverConnection connection;
    private final boolean ready;
    private final boolean tellsHolds;
    private final Optional<ProcessHandle> process;
    private boolean ended;
    private boolean silent;

    private RunningProcess(Path directory, HandoverConnection connection, JsonNode welcome) {
        this.process = ProcessHandle.of(welcome.path("pid").asLong());
        this.directory = directory;
        this.connection = connection;
        this.ready = welcome.path("ready").asBoolean();
        this.tellsHolds = welcome.path(HandoverConnection.HOLDS).asBoolean();
    }

    /**
     * Finds the process that uses a directory and asks whether it can be replaced.
     *
     * @param state the directory for all state of a process
     * @param lock a directory below it that a running process of any version has locked
     * @param version of this program
     * @return empty if there is none
     * @throws HandoverException if there is one that cannot be replaced
     */
    public static Optional<RunningProcess> find(StateDirectory state, String lock, String version)
            throws HandoverException {
        Path directory = state.below(HandoverServer.DIRECTORY).path();
        Path socket = directory.resolve(HandoverServer.SOCKET);
        long deadline = System.nanoTime() + SEARCH.toNanos();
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
                    throw new HandoverException(
                            Kind.REFUSED,
                            "a process uses " + state.path() + " but does not listen at " + socket
                                    + ": it runs an older version or belongs to another user; restart it instead");
                }
            }
            LockSupport.parkNanos(SEARCH_PAUSE_NANOS);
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

    /** The other process may refuse this one and hang up before it has read anything. Its reason can still be read then. */
    private static void introduce(HandoverConnection connection, String version) throws HandoverException {
        try {
            connection.send(HandoverServer.introduction(connection, HandoverConnection.HELLO, version));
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
            JsonNode welcome = connection.receive(HandoverConnection.WELCOME, ANSWER);
            log.info(
                    "replacing process {}, version {}",
                    welcome.path("pid").asLong(),
                    welcome.path("version").asText());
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

    /** Whether clients could be sent there when this process started. */
    public boolean wasReady() {
        return ready;
    }

    /** Whether it still runs. Any thread, also after {@link #close}. */
    public boolean isAlive() {
        return process.filter(ProcessHandle::isAlive).isPresent();
    }

    /** Whether it has died since {@link #takeOver} began. */
    public boolean hasEnded() {
        if (!ended && !connection.isOpen()) {
            ended = true;
            log.warn("the running process exited before it was replaced");
        }
        return ended;
    }

    /**
     * Waits until the other process has no {@link ReplaceableProcess#held} applications, or has ended.
     *
     * @param limit so that no backend can prevent a replacement
     * @param enough ends the wait early
     * @throws HandoverException if it does not answer
     */
    public void awaitHolds(Duration limit, BooleanSupplier enough) throws HandoverException {
        long start = System.nanoTime();
        long quietAt = start;
        boolean logged = false;
        while (tellsHolds && !enough.getAsBoolean()) {
            List<String> held = held();
            long now = System.nanoTime();
            if (held.isEmpty() && now - quietAt >= 0) {
                return;
            }
            if (now - start >= limit.toNanos()) {
                log.warn("stopped waiting after {} s; requests that are still held may fail", limit.toSeconds());
                return;
            }
            if (!held.isEmpty()) {
                if (!logged) {
                    log.info(
                            "waiting at most {} s for the deploy or start of {}",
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
        List<String> names = new ArrayList<>();
        try {
            connection.send(connection.message(HandoverConnection.HOLDS));
            connection
                    .receive(HandoverConnection.HOLDS, ANSWER)
                    .path("applications")
                    .forEach(name -> names.add(name.asText()));
        } catch (HandoverException e) {
            // If it has ended, the next step finds that too.
            if (e.kind() != Kind.GONE) {
                throw e;
            }
        }
        return names;
    }

    /**
     * Takes the sockets, and lets the other process free its ports and files. It goes on serving clients. If it dies, this returns
     * what has arrived.
     *
     * @throws HandoverException if it does not do so. It then goes on as if nothing had happened
     */
    public HandoverState takeOver() throws HandoverException {
        HandoverState inherited = HandoverState.NONE;
        Path own = directory.resolve(OWN_SOCKET);
        try (DescriptorSocket receiver = DescriptorSocket.listen(own)) {
            if (!connection.isSameUser(own)) {
                throw new IOException("it belongs to another user");
            }
            connection.send(connection.message(HandoverConnection.SOCKETS).put("to", OWN_SOCKET));
            inherited = HandoverState.receive(connection.receive(HandoverConnection.SOCKETS, ANSWER), receiver);
            connection.send(connection.message(HandoverConnection.RELEASE));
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
     * Lets the other process end, because this one serves its clients now.
     *
     * @param served addresses at which this process listens with sockets of the other one
     * @return what this process needs to go on at the UDP ports
     * @throws HandoverException if the other process has taken back its ports, because this one was too slow. This one must end
     */
    public DatagramHandover dismiss(Collection<ListenAddress> served) throws HandoverException {
        return dismiss(served, ANSWER);
    }

    DatagramHandover dismiss(Collection<ListenAddress> served, Duration limit) throws HandoverException {
        ObjectNode message = connection.message(HandoverConnection.READY).put("to", OWN_SOCKET);
        HandoverState.writeAddresses(message, "serves", served, (address, json) -> {});
        boolean sent = false;
        try (DescriptorSocket receiver = DescriptorSocket.listen(directory.resolve(OWN_SOCKET))) {
            connection.send(message);
            sent = true;
            return DatagramHandover.receive(connection.receive(HandoverConnection.GOODBYE, limit), receiver);
        } catch (IOException e) {
            if (!sent) {
                throw new HandoverException(Kind.SILENT, IoErrorText.text(e));
            }
            log.warn("UDP flows were not handed over and will be restarted: {}", IoErrorText.text(e));
        } catch (HandoverException e) {
            if (e.kind() == Kind.REFUSED) {
                throw e;
            }
            // It has died, or hangs. This process has all that it needs.
            silent = e.kind() == Kind.SILENT;
            log.warn("the replaced process did not confirm the end of the handover: {}", e.getMessage());
        }
        return DatagramHandover.NONE;
    }

    /** Lets the other process go on, because this one has failed. This one must have freed all ports and files before. */
    public void abort(String reason) {
        connection.abort(reason);
    }

    /** Ends the connection, unless the other process still has to read that it is dismissed. */
    @Override
    public void close() {
        // It would take the end of the connection for the death of this process, and serve clients again.
        if (!silent) {
            connection.close();
        }
    }
}
