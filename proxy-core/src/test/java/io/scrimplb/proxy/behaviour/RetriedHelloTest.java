package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.TlsSpec;
import io.scrimplb.testing.Hellos;
import java.net.Socket;
import java.util.List;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The ClientHello that follows a HelloRetryRequest. */
final class RetriedHelloTest {
    private static final String HOST = "app.example";
    private static final int HANDSHAKE = 22;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    @ParameterizedTest
    @CsvSource({"1, 16000, true", "1, 7, true", "1000, 16000, false", "1000, 7, false"})
    void hasTheLimitsOfTheFirstOne(int authorities, int recordBytes, boolean answered) throws Exception {
        proxy.start(SpecBuilder.bare()
                .https("secure", SpecBuilder.anyPort())
                .tls(new TlsSpec(List.of(TestAuthority.SHARED.ec(HOST)), List.of(), List.of(), true, false)));
        try (Socket socket = new Socket()) {
            socket.connect(proxy.address("secure"));
            socket.setSoTimeout(PATIENCE_MILLIS);
            assertThat(Hellos.exchange(socket, Hellos.needingRetry(HOST, "h2").records(recordBytes)))
                    .isEqualTo(HANDSHAKE);

            byte[] second =
                    Hellos.valid(HOST, "h2").emptyAuthorities(authorities).records(recordBytes);

            assertThat(Hellos.exchange(socket, second) == HANDSHAKE).isEqualTo(answered);
        }
    }
}
