package io.scrimplb.proxy;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.transport.EventLoops;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RequestWarmUpTest {
    @Test
    @Tag(Part.SLOW)
    void allItsRequestsAreAnswered() throws Exception {
        assertThat(warmUp(ProxyOptions.defaults())).isEqualTo(RequestWarmUp.REQUESTS);
    }

    @Test
    @Tag(Part.SLOW)
    void allItsRequestsAreAnsweredWithoutEpoll() throws Exception {
        assertThat(warmUp(ProxyOptions.defaults().withTransport(ProxyOptions.Transport.NIO)))
                .isEqualTo(RequestWarmUp.REQUESTS);
    }

    @Test
    void itEndsWhenItIsToldToStop() throws Exception {
        try (ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults())) {
            assertThat(proxy.warmUp(PATIENCE, () -> true)).isZero();
        }
    }

    @Test
    void itEndsAtItsLimit() throws Exception {
        // The clients may still be connecting when the test ends.
        int port = RefusingAddress.portForLater();
        try (ServerSocket silent = new ServerSocket(port, 16, InetAddress.getLoopbackAddress())) {
            assertThat(send((InetSocketAddress) silent.getLocalSocketAddress(), Duration.ofMillis(1)))
                    .isZero();
        }
    }

    @Test
    void itEndsAtOnceIfAConnectionFails() throws Exception {
        try (RefusingAddress refusing = RefusingAddress.open()) {
            assertThat(send(refusing.address(), Duration.ofHours(1))).isZero();
        }
    }

    /** The port of the side that closes first cannot be bound for a minute, and might be that of a listener. */
    @Test
    @Tag(Part.SLOW)
    void itLetsTheProxyCloseTheConnections() throws Exception {
        Queue<String> last = new ConcurrentLinkedQueue<>();
        try (AcceptingSocket proxy = AcceptingSocket.start("RequestWarmUpTest proxy", (socket, number) -> {
            StringBuilder request = new StringBuilder();
            while (request.indexOf("Connection: close") < 0) {
                request.setLength(0);
                for (int next = socket.getInputStream().read();
                        next != '~';
                        next = socket.getInputStream().read()) {
                    if (next < 0) {
                        return;
                    }
                    request.append((char) next);
                }
                socket.getOutputStream().write('~');
            }
            last.add(request.toString());
        })) {
            assertThat(send(proxy.address(), PATIENCE)).isEqualTo(RequestWarmUp.REQUESTS);
        }
        assertThat(last).isNotEmpty();
    }

    private static int send(InetSocketAddress to, Duration limit) {
        try (EventLoops loops =
                EventLoops.single(ProxyOptions.defaults().socketApis().get(0))) {
            return RequestWarmUp.send(loops, to, RequestWarmUp.REQUESTS, limit, () -> false);
        }
    }

    private static int warmUp(ProxyOptions options) throws Exception {
        try (ProxyEngine proxy = ProxyEngine.create(options)) {
            return proxy.warmUp(PATIENCE, () -> false);
        }
    }
}
