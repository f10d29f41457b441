package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.proxy.ProxyOptions.TlsEngine;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.proxy.spec.CertificateSpec;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A response that is cut off must look cut off to a TLS client too. The proxy must not send close_notify after it (RFC 9112, 8
 * and 9.8).
 */
final class CutByTlsTest {
    private static final CertificateSpec SHOWN = TestAuthority.SHARED.ec("app.example");

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CountDownLatch seen = new CountDownLatch(1);

    /** A client of an endpoint that sends these bytes, and resets the connection after the client has seen them. */
    private RawClient client(TlsEngine engine, String answer) throws IOException {
        AcceptingSocket endpoint = proxy.with(AcceptingSocket.start("Cutting", (socket, number) -> {
            new WireReader(socket.getInputStream()).head();
            socket.getOutputStream().write(answer.getBytes(StandardCharsets.US_ASCII));
            try {
                seen.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            socket.setSoLinger(true, 0);
        }));
        proxy.by(engine)
                .start(SpecBuilder.bare()
                        .tls()
                        .certificates(SHOWN)
                        .upstream("app", endpoint.address())
                        .route("*", "/", "app"));
        return proxy.with(TlsClient.asking("app.example").connect(proxy.web()));
    }

    private void assertCut(RawClient client) {
        seen.countDown();

        assertThatThrownBy(() -> client.reader().read())
                .isInstanceOf(IOException.class)
                .isNotInstanceOf(SocketTimeoutException.class);
    }

    @EveryEngine
    void aResponseThatOnlyItsEndEnds(TlsEngine engine) throws Exception {
        RawClient client = client(engine, "HTTP/1.0 200 OK\r\n\r\nok");

        client.head("GET / HTTP/1.0", "Host: app.example");

        assertThat(client.responseHead().status()).isEqualTo(200);
        assertThat(client.exactText(2)).isEqualTo("ok");
        assertCut(client);
    }

    @EveryEngine
    void aTunnel(TlsEngine engine) throws Exception {
        RawClient client = client(engine, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: chat\r\n\r\nok");

        client.head("GET / HTTP/1.1", "Host: app.example", "Connection: Upgrade", "Upgrade: chat");

        assertThat(client.responseHead().status()).isEqualTo(101);
        assertThat(client.exactText(2)).isEqualTo("ok");
        assertCut(client);
    }
}
