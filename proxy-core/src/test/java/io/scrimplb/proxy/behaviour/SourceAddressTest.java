package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.UdpClient;
import io.scrimplb.proxy.partners.UdpEndpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server on loopback must not take a stranger for a program of its own machine. */
class SourceAddressTest {
    private static final AllowSpec ALLOW = new AllowSpec(List.of("127.0.0.0/8"));

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** Flows would outlast the check of the fixture. */
    @AfterEach
    void stop() {
        assertThat(proxy.server().drain(PATIENCE, false)).isTrue();
    }

    @EveryTransport
    void aTcpServerOnLoopbackSeesAnotherAddressOfTheMachine(Transport transport) throws Exception {
        proxy.on(transport);

        assertStranger(tcpPeer("127.0.0.1", SpecBuilder::tcpTo), "127.0.0.1");
    }

    @Test
    void soDoesATcpServerOnTheLoopbackOfIpv6() throws Exception {
        assertStranger(tcpPeer("::1", SpecBuilder::tcpTo), "::1");
    }

    @Test
    void aDenyListDoesNotVouchForTheOtherClients() throws Exception {
        var deny = new DenySpec(List.of("203.0.113.0/24"));

        assertStranger(tcpPeer("127.0.0.1", server -> SpecBuilder.tcpTo(server).filters(deny)), "127.0.0.1");
    }

    @Test
    void norDoesAnAllowListOfEverybody() throws Exception {
        var everybody = new AllowSpec(List.of("0.0.0.0/0", "::/0"));

        assertStranger(tcpPeer("127.0.0.1", server -> SpecBuilder.tcpTo(server).filters(everybody)), "127.0.0.1");
    }

    @Test
    void withAnAllowListATcpServerSeesLoopback() throws Exception {
        assertThat(tcpPeer("127.0.0.1", server -> SpecBuilder.tcpTo(server).filters(ALLOW)))
                .matches(InetAddress::isLoopbackAddress);
    }

    @Test
    void theProxyProtocolComesFromLoopback() throws Exception {
        InetAddress peer = tcpPeer(
                "127.0.0.1",
                server -> SpecBuilder.bare()
                        .proxyProtocolUpstream(ProxyProtocol.V2, "app", server)
                        .tcp("raw", "app"));

        assertThat(peer).matches(InetAddress::isLoopbackAddress);
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "::1"})
    void aUdpServerOnLoopbackSeesAnotherAddressAndItsRepliesArrive(String host) throws Exception {
        UdpEndpoint server = proxy.with(new UdpEndpoint(new InetSocketAddress(usable(host), 0)));
        proxy.start(SpecBuilder.udpTo(server.address()));

        assertStranger(udpPeer(server), host);
    }

    /** Such a server replies from the address to which it replies, and not from the one that was asked. */
    @EveryTransport
    void theRepliesOfAUdpServerOnAllAddressesArrive(Transport transport) throws Exception {
        UdpEndpoint server = proxy.with(new UdpEndpoint(new InetSocketAddress(0)));
        proxy.on(transport)
                .start(SpecBuilder.udpTo(
                        new InetSocketAddress("127.0.0.1", server.address().getPort())));

        assertStranger(udpPeer(server), "127.0.0.1");
    }

    @Test
    void withAnAllowListAUdpServerSeesLoopback() throws Exception {
        UdpEndpoint server = proxy.with(new UdpEndpoint());
        proxy.start(SpecBuilder.udpTo(server.address()).filters(ALLOW));

        assertThat(udpPeer(server)).matches(InetAddress::isLoopbackAddress);
    }

    private InetAddress tcpPeer(String host, Function<InetSocketAddress, SpecBuilder> spec) throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, usable(host))) {
            server.setSoTimeout(PATIENCE_MILLIS);
            proxy.start(spec.apply((InetSocketAddress) server.getLocalSocketAddress()));
            try (RawClient client = RawClient.connect(proxy.address("raw"));
                    Socket accepted = server.accept()) {
                accepted.getOutputStream().write('x');
                assertThat(client.exactText(1)).isEqualTo("x");
                return accepted.getInetAddress();
            }
        }
    }

    private InetAddress udpPeer(UdpEndpoint server) throws Exception {
        UdpClient client = proxy.with(new UdpClient("127.0.0.1", proxy.address("udp")));
        assertThat(client.ask("first")).isEqualTo("first");
        assertThat(client.ask("second")).isEqualTo("second");
        assertThat(server.senderOf("second")).isEqualTo(server.senderOf("first"));
        return Objects.requireNonNull(server.senderOf("first")).getAddress();
    }

    private InetAddress usable(String loopback) throws IOException {
        InetAddress host = InetAddress.getByName(loopback);
        boolean usable = host.getAddress().length == 4 || hasOtherAddress(host);
        if (!usable) {
            proxy.start(SpecBuilder.bare());
        }
        assumeTrue(usable, "needs an IPv6 address");
        return host;
    }

    private static void assertStranger(InetAddress peer, String loopback) throws IOException {
        assumeTrue(hasOtherAddress(InetAddress.getByName(loopback)), "needs an address besides loopback");
        assertThat(peer.isLoopbackAddress()).as("%s is loopback", peer).isFalse();
    }

    private static boolean hasOtherAddress(InetAddress loopback) throws IOException {
        return NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .anyMatch(own ->
                        own.getClass() == loopback.getClass() && !own.isLoopbackAddress() && !own.isLinkLocalAddress());
    }
}
