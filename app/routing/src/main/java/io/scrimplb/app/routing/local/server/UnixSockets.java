package io.scrimplb.app.routing.local.server;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessMode;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Connects to Unix sockets within the allowed directories. Connecting accesses the file system and may block. */
public final class UnixSockets {

    /** Allows for the coarse clock that the kernel uses for file timestamps, which lags by up to 10 ms. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofMillis(30);

    /** The longest socket path that Linux accepts. Netty would silently truncate a longer path. */
    private static final int MAX_PATH_BYTES = 107;

    /** Maximum number of connection retries while the socket's path {@linkplain #isChanging keeps changing}. */
    public static final int MAX_RETRIES = 30;

    private static final long RETRY_MILLIS = 70;

    private static final String CHANGING =
            "the socket's parent directories keep changing, so its location cannot be verified;"
                    + " put the socket directly in a directory listed in allowed-dirs";

    /**
     * The Docker and Podman sockets. Access to them amounts to root access, so they must never be exposed to clients by
     * accident.
     */
    private static final List<Path> ENGINES =
            List.of(Path.of("/run/docker.sock"), Path.of("/var/run/docker.sock"), Path.of("/run/podman/podman.sock"));

    private UnixSockets() {}

    /** Returns a connected channel on which nothing has been sent. Does not wait for a server that is busy. */
    public static Channel connect(Path socket, AllowedDirs allowed, SocketApi api) throws IOException {
        return connect(socket, allowed, api, ENGINES);
    }

    static Channel connect(Path socket, AllowedDirs allowed, SocketApi api, List<Path> engines) throws IOException {
        Instant begun = Instant.now();
        boolean reachesEngine = engines.stream().anyMatch(Files::isWritable);
        Path real = allowed.only().isEmpty() && !reachesEngine ? socket : socket.toRealPath();
        Path base = allowed.base(real);
        if (reachesEngine) {
            refuseLinkToEngine(socket, real, engines);
            if (real.equals(base)) {
                // Check the entire path for symlinks, because any link could lead to the container engine's socket.
                base = Objects.requireNonNull(real.getRoot());
            }
        }
        if (allowed.added().contains(base)) {
            // The owner of the application may be able to replace this directory itself.
            base = Objects.requireNonNull(real.getRoot());
        }
        if (real.toString().getBytes(StandardCharsets.UTF_8).length > MAX_PATH_BYTES) {
            throw new FileSystemException(null, null, "the path is longer than " + MAX_PATH_BYTES + " bytes");
        }
        Channel channel = api == SocketApi.EPOLL ? connectWithEpoll(real) : connectWithNio(real);
        try {
            if (!real.equals(base)) {
                requireUnchanged(real, base, begun);
            }
            return channel;
        } catch (IOException e) {
            channel.unsafe().closeForcibly();
            throw e;
        }
    }

    private static Channel connectWithEpoll(Path path) throws IOException {
        Socket socket;
        try {
            socket = Socket.newSocketDomain();
        } catch (ChannelException noDescriptor) {
            throw new IOException(SocketApi.reason(noDescriptor), noDescriptor);
        }
        try {
            // On Linux, connecting to a Unix socket succeeds or fails immediately.
            socket.connect(new DomainSocketAddress(path.toString()));
            return new EpollDomainSocketChannel(socket.intValue());
        } catch (IOException e) {
            socket.close();
            throw e instanceof FileNotFoundException ? new NoSuchFileException(path.toString()) : e;
        }
    }

    private static Channel connectWithNio(Path path) throws IOException {
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            channel.configureBlocking(false);
            if (!channel.connect(UnixDomainSocketAddress.of(path))) {
                channel.configureBlocking(true);
                channel.finishConnect();
            }
            return new NioDomainSocketChannel(channel);
        } catch (IOException e) {
            channel.close();
            // The JDK uses the same exception type for a missing file and for a full backlog.
            boolean missing = e.getClass() == SocketException.class && !Files.exists(path);
            throw missing ? new NoSuchFileException(path.toString()) : e;
        }
    }

    /**
     * Rejects a link to a container engine's socket. Otherwise, an application could expose the engine's API by
     * replacing its own socket with a link.
     */
    private static void refuseLinkToEngine(Path socket, Path real, List<Path> engines) throws IOException {
        for (Path engine : engines) {
            if (!engines.contains(socket) && Files.exists(engine) && real.equals(engine.toRealPath())) {
                throw new FileSystemException(
                        null,
                        null,
                        "a symbolic link points to the socket of the container engine, which must not be"
                                + " exposed to clients");
            }
        }
    }

    /**
     * Fails if an attacker may have briefly swapped part of the socket's path for a symlink while we connected.
     *
     * <p>Such a swap updates the change time (ctime) of both the swapped entry and its parent directory. We read each
     * parent after its child, so that a swap during this check is noticed too.
     */
    private static void requireUnchanged(Path real, Path base, Instant since) throws IOException {
        boolean changedBelow = false;
        for (Path at = real; at != null && at.startsWith(base); at = at.getParent()) {
            Map<String, Object> file = Files.readAttributes(at, "unix:ctime,isSymbolicLink", LinkOption.NOFOLLOW_LINKS);
            Instant time = ((FileTime) Objects.requireNonNull(file.get("ctime"))).toInstant();
            // A ctime in the future is not a recent change. It dates from before the system clock was set back.
            boolean changed = time.isAfter(since.minus(CLOCK_TOLERANCE))
                    && time.isBefore(Instant.now().plus(CLOCK_TOLERANCE));
            if ((changed && changedBelow) || Objects.equals(file.get("isSymbolicLink"), true)) {
                throw new FileSystemException(null, null, CHANGING);
            }
            changedBelow = changed;
        }
    }

    /**
     * Schedules a retry if {@link #connect} failed because the socket file had just changed. Such a change could be a
     * symlink attack, but often the application has simply restarted. Retries stop after about two seconds.
     *
     * @param retries the number of retries so far
     * @return true if a retry was scheduled
     */
    public static boolean retry(IOException cause, int retries, EventLoop loop, Runnable attempt) {
        if (retries >= MAX_RETRIES || !isChanging(cause)) {
            return false;
        }
        var unused = loop.schedule(attempt, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        return true;
    }

    /** Returns whether {@link #connect} failed because the socket's path changed during the call. */
    public static boolean isChanging(IOException cause) {
        return CHANGING.equals(cause.getMessage());
    }

    /**
     * Returns a problem if the socket file is missing or this process is not allowed to use it. Only the file is
     * inspected, to avoid disturbing the application with test connections.
     */
    public static Optional<Problem> check(Path socket, AllowedDirs allowed) {
        try {
            Path real = socket.toRealPath();
            allowed.base(real);
            refuseLinkToEngine(socket, real, ENGINES);
            real.getFileSystem().provider().checkAccess(real, AccessMode.WRITE);
            return Optional.empty();
        } catch (IOException e) {
            String error = IoErrorText.text(e);
            return Optional.of(HiddenHomes.problem(socket, error)
                    .orElse(RoutingProblem.SOCKET_UNUSABLE.of(
                            arg("socket", socket), arg("error", error), arg("user", System.getProperty("user.name")))));
        }
    }
}
