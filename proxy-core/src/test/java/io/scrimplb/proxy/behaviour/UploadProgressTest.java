package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http3.DefaultHttp3UnknownFrame;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.QuicPeer;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.StallingEndpoint;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.testing.Part;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Only the data of a body is progress. Each client here sends 20 bytes of data a second at most, and far more than the minimum rate in all. */
class UploadProgressTest {
    private static final int RESERVED_FRAME = 0x40;

    /** The proxy's time between two sends. */
    private static final Duration STEP = Duration.ofMillis(100);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private void startWithMinimumRate() {
        proxy.start(
                SpecBuilder.webTo(proxy.with(StallingEndpoint.withoutAnswer()).address())
                        .clientIdle(NEVER)
                        .limits(LimitSpec.defaults().withMinRate(200, Duration.ofSeconds(1))));
    }

    private void repeatUntilTimeout(Runnable send) {
        await().pollInterval(Duration.ofMillis(50)).until(() -> {
            send.run();
            proxy.advance(STEP);
            return proxy.server().traffic().applications().stream()
                    .anyMatch(application -> application.errors(ErrorCause.CLIENT_TIMEOUT) > 0);
        });
    }

    @Test
    void http2PaddingIsNoProgress() throws Exception {
        startWithMinimumRate();
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = client.begin("POST", "a.test", "/", "content-length: 1000000");
        byte[] oneByte = new byte[1 + 1 + 40];
        oneByte[0] = 40;

        repeatUntilTimeout(() -> client.sendAsFarAsTaken(H2Frame.of(H2Frame.DATA, H2Frame.PADDED, stream, oneByte)));

        assertThat(client.response(stream).status()).isEqualTo(408);
    }

    @Test
    void emptyHttp2FramesAreNoProgress() throws Exception {
        startWithMinimumRate();
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = client.begin("POST", "a.test", "/");
        H2Frame empty = H2Frame.data(stream, false, "");

        repeatUntilTimeout(() -> client.sendAsFarAsTaken(empty, empty, empty, H2Frame.data(stream, false, "x")));

        assertThat(client.response(stream).status()).isEqualTo(408);
    }

    @Test
    void chunkExtensionsAndLeadingZerosAreNoProgress() throws Exception {
        startWithMinimumRate();
        RawClient client = proxy.client().head("POST / HTTP/1.1", "Host: a.test", "Transfer-Encoding: chunked");
        byte[] chunk = "000000000000001;padding=xxxxxx\r\nx\r\n".getBytes(StandardCharsets.US_ASCII);

        repeatUntilTimeout(() -> client.sendAsFarAsTaken(chunk));

        assertThat(client.response().status()).isEqualTo(408);
    }

    @Test
    @Tag(Part.SLOW)
    void reservedHttp3FramesAreNoProgress() throws Exception {
        proxy.overHttp3();
        startWithMinimumRate();
        QuicPeer client = proxy.with(new QuicPeer(proxy.address(SpecBuilder.WEB + "/http3"), "localhost"));
        QuicPeer.Call upload = client.open("POST", "a.test", "/");

        repeatUntilTimeout(() -> {
            upload.stream().write(new DefaultHttp3UnknownFrame(RESERVED_FRAME, Unpooled.wrappedBuffer(new byte[100])));
            upload.send(new byte[1]);
        });

        assertThat(upload.status()).isEqualTo(408);
    }

    @Test
    void emptyFramesDoNotKeepAWebSocketOverHttp2Open() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw(StalledTransfersTest.switchingProtocols(exchange));
            exchange.connectionEnded();
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()).tunnelIdle(Duration.ofSeconds(1)));
        H2Client client = proxy.with(H2Client.connect(proxy.web()));
        int stream = StalledTransfersTest.openWebSocket(client);
        client.next(H2Frame.HEADERS, stream);

        await().pollInterval(Duration.ofMillis(50)).until(() -> {
            client.sendAsFarAsTaken(H2Frame.data(stream, false, ""));
            proxy.advance(STEP);
            return proxy.server().traffic().applications().stream()
                    .anyMatch(application -> application.errors(ErrorCause.TUNNEL_IDLE) > 0);
        });

        assertThat(client.next(H2Frame.RST_STREAM, stream).errorCode()).isEqualTo(H2Frame.CANCEL);
    }
}
