package io.scrimplb.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Errors;
import io.scrimplb.proxy.transport.Prober.Result;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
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
        assertThat(ConnectFailures.isPortInUse(new BindException("Fehler"))).isTrue();
        assertThat(ConnectFailures.noLocalPort(new IOException(new BindException("Fehler"))))
                .isTrue();
    }

    @Test
    void aForbiddenPortIsDistinguishedFromATakenOne() throws IOException {
        InetSocketAddress http = new InetSocketAddress(80);
        BindException denied = new BindException("Keine Berechtigung");
        assertThat(ConnectFailures.isDenied(denied, http)).isTrue();
        assertThat(ConnectFailures.isDenied(denied, new InetSocketAddress(8080)))
                .isFalse();

        try (ServerSocket taken = new ServerSocket(0)) {
            Throwable inUse = catchThrowable(() -> new ServerSocket(taken.getLocalPort()).close());
            assertThat(ConnectFailures.isDenied(inUse, http)).isFalse();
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
