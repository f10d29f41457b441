package io.scrimplb.app.fleet.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.testing.Patience;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

class ChallengeServerTest {
    private static final InetAddress OWN = InetAddress.getLoopbackAddress();
    private static final String NAME = "_acme-challenge.example.com";

    private final int port = RefusingAddress.portForLater();

    @Test
    void answersOnlyForChallengesBesideAResolverOnAnotherAddress() throws IOException {
        var resolver = new InetSocketAddress("127.0.0.53", port);
        try (var udp = new DatagramSocket(resolver);
                var server = new ChallengeServer(udp.getLocalPort())) {
            server.useChallenges(Map.of("proof", NAME));

            assertThat(server.listenAt(List.of(OWN))).isEmpty();

            assertThat(ask(NAME).getSection(Section.ANSWER))
                    .extracting(Record::rdataToString)
                    .containsExactly("\"proof\"");
            assertThat(ask("example.com").getRcode()).isEqualTo(Rcode.REFUSED);
        }
    }

    @Test
    void neverSharesAPortButOpensItOnceItIsFreeAndClosesItWhenUnused() throws IOException {
        try (var server = new ChallengeServer(port)) {
            try (DatagramChannel other = DatagramChannel.open()) {
                other.setOption(StandardSocketOptions.SO_REUSEPORT, true).bind(new InetSocketAddress(OWN, port));

                assertThat(server.listenAt(List.of(OWN)).orElseThrow().message())
                        .contains("127.0.0.1:" + port + " cannot be bound");
            }
            assertThat(server.listenAt(List.of(OWN))).isEmpty();
            assertThat(ask(NAME).getRcode()).isEqualTo(Rcode.NOERROR);

            assertThat(server.listenAt(List.of())).isEmpty();
            await().ignoreException(BindException.class).untilAsserted(() -> new DatagramSocket(port, OWN).close());
        }
    }

    @Test
    void allAddressesLeaveOutLoopback() {
        assertThat(ChallengeServer.publicFacing(List.of(new InetSocketAddress(0).getAddress())))
                .noneMatch(address -> address.isLoopbackAddress() || address.isAnyLocalAddress());
    }

    private Message ask(String name) throws IOException {
        byte[] query = Message.newQuery(Record.newRecord(Name.fromString(name, Name.root), Type.TXT, DClass.IN))
                .toWire();
        try (var client = new DatagramSocket(0, OWN)) {
            client.setSoTimeout((int) Patience.PATIENCE.toMillis());
            client.send(new DatagramPacket(query, query.length, OWN, port));
            var response = new DatagramPacket(new byte[512], 512);
            client.receive(response);
            return new Message(response.getData());
        }
    }
}
