package io.scrimplb.membership.transport;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.scrimplb.testing.Hellos;
import java.net.Socket;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class IncomingHandshakeTest {
    private static final String HOST = "a.scrimp";
    private static final String PROTOCOL = ControlCodec.APPLICATION_PROTOCOL;
    private static final int HANDSHAKE = 22;
    private static final int CLOSED = -1;

    private static Hellos valid() {
        return Hellos.valid(HOST, PROTOCOL);
    }

    static Stream<Named<byte[]>> costlyHellos() {
        return Stream.of(
                named("8,000 authorities", valid().emptyAuthorities(8_000).record()),
                named("500 authorities", valid().emptyAuthorities(500).record()),
                named("fragments", valid().emptyAuthorities(500).records(100)),
                named(
                        "signature schemes",
                        valid().extension(50, Hellos.list(2, Hellos.repeat(500, Hellos.numbers(0x0403))))
                                .record()),
                named(
                        "key shares",
                        Hellos.withKeyShares(HOST, PROTOCOL, Hellos.repeat(500, Hellos.numbers(999, 2, 0)))
                                .record()));
    }

    @ParameterizedTest
    @MethodSource("costlyHellos")
    void aCostlyHelloIsNotAnswered(byte[] hello) throws Exception {
        assertThat(answerToLast(hello)).isEqualTo(CLOSED);
    }

    @Test
    void theHelloAfterARetryRequestHasTheSameLimits() throws Exception {
        byte[] first = Hellos.needingRetry(HOST, PROTOCOL).record();

        assertThat(answerToLast(first, valid().record())).isEqualTo(HANDSHAKE);
        assertThat(answerToLast(first, valid().emptyAuthorities(500).record())).isEqualTo(CLOSED);
    }

    @Test
    void aPostQuantumKeyShareFits() throws Exception {
        byte[] share = Hellos.join(Hellos.numbers(0x11ed), Hellos.list(2, new byte[1_665]));

        assertThat(answerToLast(Hellos.withKeyShares(HOST, PROTOCOL, share).record()))
                .isEqualTo(HANDSHAKE);
    }

    private static int answerToLast(byte[]... hellos) throws Exception {
        try (MemberNetwork network = ProtocolDetectorTest.network(true);
                Socket socket = new Socket()) {
            socket.connect(network.advertised());
            socket.setSoTimeout(PATIENCE_MILLIS);
            int answer = CLOSED;
            for (byte[] hello : hellos) {
                answer = Hellos.exchange(socket, hello);
            }
            return answer;
        }
    }
}
