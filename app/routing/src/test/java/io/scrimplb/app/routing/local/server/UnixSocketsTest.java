package io.scrimplb.app.routing.local.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.proxy.transport.socket.ConnectFailures;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag(Part.SLOW)
final class UnixSocketsTest {

    private static final int ATTEMPTS = 10_000;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"run/s", "run"})
    void aLinkThatIsSwappedInForAMomentNeverLeadsOut(String swapped) throws Exception {
        assertSwappedLinkIsRefused(swapped, AllowedDirs.of(List.of(directory.resolve("in"))), List.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {"run/s", "run"})
    void aLinkNeverLeadsToTheContainerEngineEvenWithoutAllowedDirs(String swapped) throws Exception {
        assertSwappedLinkIsRefused(swapped, AllowedDirs.ANY, List.of(directory.resolve("out/run/s")));
    }

    private void assertSwappedLinkIsRefused(String swapped, AllowedDirs allowed, List<Path> engines) throws Exception {
        Path inside = directory.resolve("in");
        Path outside = directory.resolve("out");
        Path socket = inside.resolve("run/s");
        try (ServerSocketChannel own = listen(socket);
                ServerSocketChannel foreign = listen(outside.resolve("run/s"))) {
            Path name = inside.resolve(swapped);
            Path link = Files.createSymbolicLink(name.resolveSibling("link"), outside.resolve(swapped));
            Path aside = name.resolveSibling("aside");
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<?> attacker = Worker.callOnce("attacker", () -> {
                while (!done.get()) {
                    Files.move(name, aside, StandardCopyOption.ATOMIC_MOVE);
                    Files.move(link, name, StandardCopyOption.ATOMIC_MOVE);
                    Files.move(name, link, StandardCopyOption.ATOMIC_MOVE);
                    Files.move(aside, name, StandardCopyOption.ATOMIC_MOVE);
                }
                return true;
            });
            try {
                for (int i = 0; i < ATTEMPTS; i++) {
                    boolean connected = connects(socket, allowed, engines);
                    wasReached(own);
                    assertThat(wasReached(foreign) && connected)
                            .as("attempt %d leads out", i)
                            .isFalse();
                }
            } finally {
                done.set(true);
                attacker.get();
            }

            await().until(() -> connects(socket, allowed, engines));
        }
    }

    private static ServerSocketChannel listen(Path socket) throws IOException {
        Files.createDirectories(socket.getParent());
        ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        server.bind(UnixDomainSocketAddress.of(socket)).configureBlocking(false);
        return server;
    }

    private static boolean connects(Path socket, AllowedDirs allowed, List<Path> engines) {
        try {
            UnixSockets.connect(socket, allowed, SocketApi.NIO, engines)
                    .unsafe()
                    .closeForcibly();
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    private static boolean wasReached(ServerSocketChannel server) throws IOException {
        try (SocketChannel accepted = server.accept()) {
            return accepted != null;
        }
    }

    /** The messages are German only if the translations of the C library are installed. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @EnabledOnOs(OS.LINUX)
    void aFullBacklogIsRecognizedInAnyLanguage(boolean withoutNativeLibrary) throws Exception {
        Path socket = directory.resolve("full");
        Path closed = directory.resolve("closed");
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(closed));
        }
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(socket), 1);
            ProcessBuilder client = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-cp",
                    System.getProperty("java.class.path"),
                    "-Dio.netty.transport.noNative=" + withoutNativeLibrary,
                    BacklogFiller.class.getName(),
                    socket.toString(),
                    closed.toString(),
                    directory.resolve("missing").toString());
            client.environment().putAll(Map.of("LANGUAGE", "de", "LC_ALL", "C.UTF-8"));

            assertThat(client.redirectErrorStream(true).start().inputReader().lines())
                    .contains("full is busy: true", "closed is busy: false", "missing is busy: false");
        }
    }

    static final class BacklogFiller {
        private BacklogFiller() {}

        public static void main(String[] arguments) {
            for (String socket : arguments) {
                connectUntilFailure(Path.of(socket));
            }
        }

        private static void connectUntilFailure(Path socket) {
            try {
                for (int i = 0; i < ATTEMPTS; i++) {
                    UnixSockets.connect(socket, AllowedDirs.ANY, SocketApi.NIO)
                            .unsafe()
                            .closeForcibly();
                }
            } catch (IOException e) {
                System.out.println(socket.getFileName() + " is busy: " + ConnectFailures.isBacklogFull(e));
            }
        }
    }
}
