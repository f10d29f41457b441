package io.scrimplb.app.platform.process.handover;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.testing.RefusingAddress;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two proxies listen with the same sockets, with different numbers of event loops and different listeners. */
class ProxyHandoverTest {

    @TempDir
    Path directory;

    private final List<ProxyEngine> proxies = new ArrayList<>();
    private StateDirectory state;

    @BeforeEach
    void start() throws IOException {
        assumeTrue(SocketApi.EPOLL.missing() == null);
        state = new StateDirectory(directory);
        state.below(HandoverServer.DIRECTORY).hold();
    }

    @AfterEach
    void end() {
        proxies.forEach(ProxyEngine::close);
    }

    private ProxyEngine proxy(int loops) {
        ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(loops));
        proxies.add(proxy);
        return proxy;
    }

    private static InetSocketAddress freeAddress() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), RefusingAddress.portForLater());
    }

    private static void listen(ProxyEngine proxy, InetSocketAddress... addresses) {
        List<ListenerSpec> listeners = new ArrayList<>();
        for (InetSocketAddress address : addresses) {
            listeners.add(new HttpListenerSpec("port " + address.getPort(), address));
        }
        assertThat(proxy.apply(new ProxySpec(
                        1, listeners, List.of(), List.of(), LimitSpec.defaults(), TestTimeouts.SPEC, List.of())))
                .isEmpty();
    }

    /** Takes over all sockets of a proxy, which goes on accepting. */
    private ProxyEngine successor(ProxyEngine predecessor, int loops) throws IOException {
        HandoverState copy = new HandoverState(
                        predecessor.handover().offer(), predecessor.handover().ticketKeys(), 0, 0, Set.of())
                .copy(state);
        ProxyEngine next = proxy(loops);
        next.handover().inherit(copy.sockets(), copy.ticketKeys());
        return next;
    }

    /** The status line for a request, which no route matches. */
    private static String answer(Socket client) throws IOException {
        client.setSoTimeout(PATIENCE_MILLIS);
        client.getOutputStream().write("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        return new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII)).readLine();
    }

    private static String answer(InetSocketAddress at) throws IOException {
        try (Socket client = new Socket(at.getAddress(), at.getPort())) {
            return answer(client);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void connectionsThatWaitForTheFirstProxyAreServedByTheSecond(int loops) throws Exception {
        InetSocketAddress address = freeAddress();
        ProxyEngine before = proxy(2);
        // It accepts nothing, so all clients wait in the kernel.
        before.pauseAccepting();
        listen(before, address);
        ProxyEngine next = successor(before, loops);
        listen(next, address);
        List<Socket> clients = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            clients.add(new Socket(address.getAddress(), address.getPort()));
        }

        assertThat(before.drain(PATIENCE, false)).isTrue();
        before.close();
        next.handover().accept();

        for (Socket client : clients) {
            assertThat(answer(client)).startsWith("HTTP/1.1 ");
            client.close();
        }
    }

    @Test
    void aListenerThatTheSecondProxyDoesNotHaveIsClosedAndANewOneIsBound() throws Exception {
        InetSocketAddress kept = freeAddress();
        InetSocketAddress removed = freeAddress();
        InetSocketAddress added = freeAddress();
        ProxyEngine before = proxy(2);
        listen(before, kept, removed);

        ProxyEngine next = successor(before, 2);
        listen(next, kept, added);
        next.handover().accept();
        assertThat(next.handover().shared()).containsExactly(ListenAddress.tcp(kept));
        assertThat(answer(removed)).startsWith("HTTP/1.1 ");
        before.handover().shareOnly(next.handover().shared());
        before.drain(PATIENCE, false);
        before.close();

        assertThat(answer(kept)).startsWith("HTTP/1.1 ");
        assertThat(answer(added)).startsWith("HTTP/1.1 ");
        assertThatThrownBy(() -> answer(removed)).isInstanceOf(ConnectException.class);
    }

    @Test
    void theSecondProxyServesNobodyUntilItTakesOver() throws Exception {
        InetSocketAddress address = freeAddress();
        ProxyEngine before = proxy(2);
        before.pauseAccepting();
        listen(before, address);
        ProxyEngine next = successor(before, 2);
        listen(next, address);
        // Its own routes are known, but whether they are the right ones is decided later.
        next.accept();

        try (Socket client = new Socket(address.getAddress(), address.getPort())) {
            client.setSoTimeout(300);
            client.getOutputStream()
                    .write("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);

            next.handover().accept();

            client.setSoTimeout(PATIENCE_MILLIS);
            assertThat(client.getInputStream().read()).isEqualTo('H');
        }
    }

    @Test
    void aSecondProxyThatEndsDoesNotDisturbTheFirst() throws Exception {
        InetSocketAddress address = freeAddress();
        ProxyEngine before = proxy(2);
        listen(before, address);

        ProxyEngine next = successor(before, 2);
        listen(next, address);
        next.handover().accept();
        next.drain(PATIENCE, false);
        next.close();
        before.handover().shareOnly(Set.of());

        for (int i = 0; i < 20; i++) {
            assertThat(answer(address)).startsWith("HTTP/1.1 ");
        }
    }
}
