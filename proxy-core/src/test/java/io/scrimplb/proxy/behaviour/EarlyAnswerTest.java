package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyOptions.TlsEngine;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An application refuses an upload before it has arrived. The client must see the response while it is still sending. */
class EarlyAnswerTest {
    private static final String CLEAR = "clear";
    private static final int UPLOAD_BYTES = 1_000_000;
    private static final int PART_BYTES = 10_000;

    private static final int CURL_RUNS = 5;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private void start(TlsEngine engine) {
        start(engine, 413);
    }

    private void start(TlsEngine engine, int status) {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/chunked")) {
                exchange.raw("HTTP/1.1 " + status + " Early\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nno\r\n0\r\n\r\n");
            } else {
                exchange.send(status, "too much");
            }
            exchange.closeAfterwards();
        }));
        proxy.by(engine)
                .start(SpecBuilder.bare()
                        .http(CLEAR, SpecBuilder.anyPort())
                        .tls()
                        .certificates(TestAuthority.SHARED.ec("localhost", "127.0.0.1"))
                        .upstream("app", endpoint.address())
                        .route(CLEAR, "*", "/", "app")
                        .route("*", "/", "app"));
    }

    @EveryEngine
    @Tag(Part.SLOW)
    void aTlsClientMaySendItsUploadToTheEnd(TlsEngine engine) throws Exception {
        start(engine);
        RawClient client = proxy.with(TlsClient.asking("localhost").connect(proxy.web()));
        client.head("POST / HTTP/1.1", "Host: localhost", "Content-Length: " + UPLOAD_BYTES);
        proxy.advanceUntilForwarded();
        assertThat(client.responseHead().status()).isEqualTo(413);

        for (int sent = 0; sent < UPLOAD_BYTES; sent += PART_BYTES) {
            client.send(new byte[PART_BYTES]);
        }

        assertThat(client.untilClosed()).isEqualTo("too much");
    }

    @Test
    void aClientThatEndsItsRequestInTimeSeesNoResetOverHttp2() throws Exception {
        start(TlsEngine.AUTO);
        H2Client client = proxy.with(H2Client.connect(proxy.address(CLEAR)));
        int stream = client.begin("POST", "localhost", "/");
        proxy.advanceUntilForwarded();
        H2Client.Response response = client.response(stream);

        for (int sent = 0; sent < UPLOAD_BYTES; sent += PART_BYTES) {
            client.send(H2Frame.data(stream, false, new byte[PART_BYTES]));
            // Also reads the window updates.
            client.stillServes();
        }
        client.send(H2Frame.data(stream, true, new byte[0]), H2Frame.ping(1));

        assertThat(response.status()).isEqualTo(413);
        assertThat(response.text()).isEqualTo("too much");
        H2Frame frame = client.next();
        while (!frame.is(H2Frame.PING)) {
            assertThat(frame.is(H2Frame.RST_STREAM)).as(frame.toString()).isFalse();
            frame = client.next();
        }
    }

    /** Without a further frame, curl 7.88 can hang until the connection's idle timeout. */
    @Test
    void aClientThatEndsItsRequestAfterAResponseOfUnknownLengthIsWoken() throws Exception {
        start(TlsEngine.AUTO);
        H2Client client = proxy.with(H2Client.connect(proxy.address(CLEAR))).answeringNothing();
        int stream = client.begin("POST", "localhost", "/chunked", "content-length: " + UPLOAD_BYTES);
        proxy.advanceUntilForwarded();
        assertThat(client.response(stream).status()).isEqualTo(413);

        client.send(H2Frame.data(stream, true, new byte[0]), H2Frame.ping(1));

        assertThat(client.next(H2Frame.PING, 0).flags()).isZero();
    }

    /** Some clients lose the response if a reset follows it. */
    @ParameterizedTest
    @ValueSource(strings = {"--http1.1", "--http2", "--http2-prior-knowledge"})
    @Tag(Part.SLOW)
    void curlShowsTheStatus(String version, @TempDir Path directory) throws Exception {
        Prerequisite.program("curl");
        start(TlsEngine.AUTO);
        Path upload = Files.write(directory.resolve("upload"), new byte[UPLOAD_BYTES]);
        String url = version.equals("--http2-prior-knowledge")
                ? "http://127.0.0.1:" + proxy.address(CLEAR).getPort()
                : "https://127.0.0.1:" + proxy.web().getPort();
        List<String> statuses = new ArrayList<>();
        for (int i = 0; i < CURL_RUNS; i++) {
            ProcessBuilder curl = new ProcessBuilder(
                    "curl", "-sSk", version, "--max-time", Long.toString(PATIENCE.toSeconds()), "-H", "Expect:", url);
            curl.command().addAll(List.of("--data-binary", "@" + upload, "-o", "/dev/null", "-w", "%{http_code}"));
            Process running = curl.redirectErrorStream(true).start();
            statuses.add(new String(running.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        }
        assertThat(statuses).containsOnly("413");
    }

    @Test
    void curlFinishesAfterASuccessfulResponseThatIgnoresItsBody(@TempDir Path directory) throws Exception {
        Prerequisite.program("curl");
        start(TlsEngine.AUTO, 200);
        Path upload = Files.write(directory.resolve("upload"), new byte[UPLOAD_BYTES]);
        ProcessBuilder curl = new ProcessBuilder("curl", "-sSk", "--http2", "-XGET", "--data-binary", "@" + upload);
        curl.command()
                .addAll(List.of(
                        "-m" + PATIENCE.toSeconds(),
                        "https://127.0.0.1:" + proxy.web().getPort()));

        assertThat(curl.redirectErrorStream(true).start().getInputStream()).hasContent("too much");
    }
}
