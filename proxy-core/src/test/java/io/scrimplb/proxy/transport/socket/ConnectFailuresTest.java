package io.scrimplb.proxy.transport.socket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import io.scrimplb.proxy.transport.Prober.Result;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that errors are recognized if the C library has translated their messages. */
class ConnectFailuresTest {
    @Test
    void nativeErrorsAreRecognizedByTheirNumber() {
        assumeTrue(Epoll.isAvailable());

        assertThat(Result.of(connectError(111))).isEqualTo(Result.REFUSED);
        assertThat(Result.of(connectError(110))).isEqualTo(Result.TIMED_OUT);
        assertThat(Result.of(connectError(112))).isEqualTo(Result.UNREACHABLE);
        assertThat(Result.of(connectError(99))).isEqualTo(Result.LOCAL_FAILURE);
        assertThat(ConnectFailures.isBacklogFull(connectError(11))).isTrue();
        assertThat(ConnectFailures.isBacklogFull(connectError(111))).isFalse();
        assertThat(ConnectFailures.isDenied(ioError(13))).isTrue();
        assertThat(ConnectFailures.noFileDescriptor(ioError(23))).isTrue();
        assertThat(ConnectFailures.noFileDescriptor(ioError(24))).isTrue();
        assertThat(ConnectFailures.isPortInUse(ioError(98))).isTrue();
        assertThat(ConnectFailures.noRoute(ioError(101))).isTrue();
        assertThat(ConnectFailures.noRoute(ioError(113))).isTrue();
        assertThat(ConnectFailures.isRefused(ioError(111))).isTrue();
    }

    @Test
    void errorsOfTheJdkAreRecognizedByTheirType() {
        assertThat(Result.of(new ConnectException("Verbindungsaufbau abgelehnt")))
                .isEqualTo(Result.REFUSED);
        assertThat(ConnectFailures.mayBePortInUse(new BindException("Fehler"))).isTrue();
        assertThat(ConnectFailures.isPortInUse(new BindException("Fehler"))).isFalse();
        assertThat(ConnectFailures.noLocalPort(new IOException(new BindException("Fehler"))))
                .isTrue();
    }

    @Test
    @Tag(Part.SLOW)
    void ambiguousErrorsOfTheJdkAreRecognizedByTheirTranslatedText() throws Exception {
        if (!Epoll.isAvailable() || !Files.exists(Path.of("/usr/share/locale/de/LC_MESSAGES/libc.mo"))) {
            Prerequisite.missing("the translations of the C library are missing: apt-get install libc-l10n");
        }
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                InGerman.class.getName());
        builder.environment().putAll(Map.of("LANGUAGE", "de", "LC_ALL", "C.UTF-8"));

        Process process = builder.redirectErrorStream(true).start();
        List<String> output = process.inputReader().lines().toList();

        assertThat(process.waitFor()).as("%s", output).isZero();
    }

    /** Runs in a process of its own, because the C library takes its language from the environment. */
    static final class InGerman {
        private InGerman() {}

        public static void main(String[] arguments) throws IOException {
            try (ServerSocket taken = new ServerSocket(0)) {
                Throwable inUse = catchThrowable(() -> new ServerSocket(taken.getLocalPort()).close());
                assertThat(inUse).hasMessageContaining("Adresse");
                assertThat(ConnectFailures.isPortInUse(inUse)).isTrue();
                assertThat(ConnectFailures.isDenied(inUse)).isFalse();
            }
            assertThat(ConnectFailures.isDenied(new BindException("Keine Berechtigung")))
                    .isTrue();
            assertThat(ConnectFailures.isDenied(new SocketException("Die Operation ist nicht erlaubt")))
                    .isTrue();
            assertThat(ConnectFailures.noRoute(new SocketException("Das Netzwerk ist nicht erreichbar")))
                    .isTrue();
            assertThat(ConnectFailures.noFileDescriptor(new SocketException("Zu viele offene Dateien")))
                    .isTrue();
            assertThat(Result.of(new ConnectException("Die Wartezeit für die Verbindung ist abgelaufen")))
                    .isEqualTo(Result.TIMED_OUT);
        }
    }

    private static Throwable connectError(int errno) {
        return new ConnectException(translate(catchThrowable(() -> Errors.handleConnectErrno("connect", -errno))));
    }

    private static Throwable ioError(int errno) {
        return new IOException(translate(Errors.newIOException("call", -errno)));
    }

    /** Starts from Netty's own message, so that the tests fail if its format changes. */
    private static String translate(Throwable error) {
        return String.valueOf(error.getMessage()).replaceFirst(": .*", ": Fehler");
    }
}
