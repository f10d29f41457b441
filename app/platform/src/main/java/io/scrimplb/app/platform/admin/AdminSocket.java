package io.scrimplb.app.platform.admin;

import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * The directory that holds a process's Unix socket for CLI commands, such as {@code admin-lb} in the state directory.
 * Only root and the process's user have access.
 *
 * <p>A running process keeps its directory locked. A socket in an unlocked directory is left over from a crash.
 */
public final class AdminSocket implements AutoCloseable {

    /**
     * When a request is rejected for lack of a token, this response header gives the URL-encoded path of our Unix
     * socket. The CLI can retry there without a token.
     */
    public static final String HEADER = "Scrimp-Socket";

    /** This response header tells a rejected local client that the process has no Unix socket on which to retry. */
    public static final String MISSING_HEADER = "Scrimp-Socket-Missing";

    /** Maximum number of processes with the same role that can share a state directory. */
    private static final int MAX_PROCESSES = 101;

    /**
     * Maximum length of a socket path. It is safely below the kernel's limit, which is 104 or 108 bytes depending on
     * the operating system.
     */
    private static final int MAX_PATH_BYTES = 100;

    private static final String SOCKET = "socket";
    private static final String ADDRESS = "address";
    private static final String FILE = "config-file";
    private static final String TOKEN = "token";

    private final StateDirectory directory;

    private AdminSocket(StateDirectory directory) {
        this.directory = directory;
    }

    /**
     * Reserves a socket directory for this process. It tries the numbered directories in order ({@code admin-lb},
     * {@code admin-lb-2} and so on), locks the first free one, and deletes any socket that a crash left there.
     *
     * @throws IOException if the state directory is not writable
     */
    public static AdminSocket claim(Path state, Role role) throws IOException {
        IOException first = null;
        for (int number = 1; number <= MAX_PROCESSES; number++) {
            StateDirectory directory = directory(state, role, number).forThisProcessAlone();
            try {
                if (Files.exists(directory.path(), LinkOption.NOFOLLOW_LINKS)) {
                    checkOwn(directory.path());
                }
                directory.hold();
                // Check the owner again, because another user may have created the directory since the check above.
                checkOwn(directory.path());
                directory.delete(SOCKET);
                return new AdminSocket(directory);
            } catch (IOException e) {
                directory.close();
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    private static void checkOwn(Path directory) throws IOException {
        if (!Files.getOwner(directory, LinkOption.NOFOLLOW_LINKS).equals(ownUser())) {
            throw new FileSystemException(directory.toString(), null, "belongs to another user");
        }
    }

    /**
     * Lists a role's admin sockets, as far as the current user can see them. The list may include sockets left behind
     * by crashed processes.
     */
    public static List<AdminSocket> in(Path state, Role role) {
        return IntStream.rangeClosed(1, MAX_PROCESSES)
                .mapToObj(number -> new AdminSocket(directory(state, role, number)))
                .filter(socket -> Files.exists(socket.path()))
                .toList();
    }

    /**
     * Returns the admin socket at a path. Returns empty unless the path is absolute and its file name is {@code
     * socket}.
     */
    public static Optional<AdminSocket> at(Path socket) {
        return Optional.ofNullable(socket.getParent())
                .filter(directory -> socket.isAbsolute() && socket.endsWith(SOCKET))
                .map(directory -> new AdminSocket(new StateDirectory(directory)));
    }

    private static StateDirectory directory(Path state, Role role, int number) {
        String name = role == Role.LOAD_BALANCER ? "admin-lb" : "admin-backend";
        return new StateDirectory(state.toAbsolutePath()).below(number == 1 ? name : name + "-" + number);
    }

    /** Returns the user running this process. In a container, the user may have no name. */
    public static UserPrincipal ownUser() throws IOException {
        Path process = Path.of("/proc/self");
        return Files.exists(process)
                ? Files.getOwner(process)
                : FileSystems.getDefault()
                        .getUserPrincipalLookupService()
                        .lookupPrincipalByName(System.getProperty("user.name"));
    }

    public Path path() {
        return directory.path().resolve(SOCKET);
    }

    /**
     * Records the details that CLI commands use to distinguish this process from others.
     *
     * @param address the admin address, or {@code off}
     * @param file the configuration file
     */
    public void describe(String address, Optional<Path> file) throws IOException {
        // No fsync is needed. These files describe a running process, so they are useless after a power failure.
        Files.writeString(directory.path().resolve(ADDRESS), address);
        Files.writeString(
                directory.path().resolve(FILE), file.map(AdminSocket::name).orElse(""));
    }

    /** Returns whether the process uses the given admin address. */
    public boolean hasAddress(String address) {
        return read(ADDRESS).equals(address);
    }

    /** Returns whether the process was started with the given configuration file. */
    public boolean hasFile(Path file) {
        return read(FILE).equals(name(file));
    }

    /** Returns whether the process was started with a configuration file. */
    public boolean hasFile() {
        return !read(FILE).isEmpty();
    }

    /** Returns the admin address and configuration file of the process in human-readable form. */
    public String description() {
        return "admin-address " + read(ADDRESS) + (hasFile() ? " and " + read(FILE) : "");
    }

    /**
     * Returns the absolute path that identifies a configuration file. If the file itself is a symlink, we keep the
     * link's name, because its target may change with each deployment.
     */
    private static String name(Path file) {
        Path absolute = file.toAbsolutePath().normalize();
        try {
            Path parent = absolute.getParent();
            return (parent == null ? absolute : parent.toRealPath().resolve(absolute.getFileName())).toString();
        } catch (IOException e) {
            return absolute.toString();
        }
    }

    private String read(String name) {
        try {
            return directory.read(name).orElse("");
        } catch (IOException e) {
            return "";
        }
    }

    /** Returns the admin token stored in this directory, generating and saving one if necessary. */
    public String token(Supplier<String> fresh) throws IOException {
        String token = directory.read(TOKEN).orElse("").strip();
        if (token.isEmpty()) {
            token = fresh.get();
            directory.write(TOKEN, token + "\n");
        }
        return token;
    }

    public Path tokenFile() {
        return directory.path().resolve(TOKEN);
    }

    /** Binds or connects a socket. */
    @FunctionalInterface
    public interface Use {
        void accept(Path socket) throws IOException;
    }

    /**
     * Calls {@code use} with a socket path that is short enough for the kernel. If the real path is too long, a
     * temporary symbolic link is used.
     */
    public static void useShortPath(Path socket, Use use) throws IOException {
        Path parent = socket.getParent();
        if (parent == null || socket.toString().getBytes(StandardCharsets.UTF_8).length <= MAX_PATH_BYTES) {
            use.accept(socket);
            return;
        }
        Path temporary = Files.createTempDirectory("scrimp");
        Path link = temporary.resolve("d");
        try {
            use.accept(Files.createSymbolicLink(link, parent).resolve(socket.getFileName()));
        } finally {
            Files.deleteIfExists(link);
            Files.delete(temporary);
        }
    }

    /** Removes the socket, and frees the directory for the next process. */
    @Override
    public void close() {
        // If the deletion fails, the next process removes the socket.
        var unused = path().toFile().delete();
        directory.close();
    }
}
