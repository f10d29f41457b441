package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.proxy.upstream.ConnectionPools;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A connection that has carried a request body serves only the client that sent it. {@link UnreadBodyTest} shows why. */
class ConnectionOwnerTest {
    private static final String BODY = "a=1";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final AcceptingSocket endpoint = proxy.with(AcceptingSocket.start("numbers", ConnectionOwnerTest::serve));

    /** Answers each request with the number of its connection. */
    private static void serve(Socket socket, int number) throws IOException {
        WireReader reader = new WireReader(socket.getInputStream());
        for (Optional<MessageHead> next = reader.head(); next.isPresent(); next = reader.head()) {
            reader.exactly(next.get().method().equals("PUT") ? BODY.length() : 0);
            String response = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n%03d".formatted(number);
            socket.getOutputStream().write(response.getBytes(StandardCharsets.US_ASCII));
        }
    }

    private static String upload(RawClient client, String lines) throws IOException {
        return send(client, lines).response().text();
    }

    private static RawClient send(RawClient client, String lines) throws IOException {
        return client.send("PUT / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 3\r\n" + lines + "\r\n" + BODY);
    }

    private static String get(RawClient client) throws IOException {
        return client.get("a.test", "/").text();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheSenderOfABodyUsesItsConnectionAgain(boolean http2) throws IOException {
        if (http2) {
            proxy.overHttp2();
        }
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient sender = proxy.client();
        String owned = upload(sender, "");

        assertThat(get(sender)).isEqualTo(owned);

        assertThat(upload(proxy.client(), "")).isNotEqualTo(owned);
        assertThat(get(proxy.client())).isNotEqualTo(owned);
    }

    @Test
    void aClientWithAConnectionOfItsOwnLeavesTheSharedOneToOthers() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient sender = proxy.client();
        String owned = upload(sender, "");
        String shared = get(proxy.client());

        assertThat(upload(sender, "")).isEqualTo(owned);
        assertThat(get(sender)).isEqualTo(shared).isNotEqualTo(owned);
        assertThat(get(proxy.client())).isEqualTo(shared);
    }

    @Test
    void theClientsOfATrustedProxyAreToldApartByTheirAddresses() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()).trusted("127.0.0.0/8"));
        RawClient front = proxy.client();
        String owned = upload(front, "X-Forwarded-For: 192.0.2.1\r\n");

        assertThat(upload(front, "X-Forwarded-For: 192.0.2.2\r\n")).isNotEqualTo(owned);
        assertThat(upload(proxy.client(), "X-Forwarded-For: 192.0.2.1\r\n")).isEqualTo(owned);
    }

    @Test
    @Tag(Part.SLOW)
    void manySendersNeitherPileUpConnectionsNorEndTheReuseForOthers() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient regular = proxy.client();
        String owned = upload(regular, "");

        for (int i = 0; i < 100; i++) {
            upload(proxy.client(), "");
            assertThat(upload(regular, "")).isEqualTo(owned);
        }

        await().until(() -> endpoint.open() <= 32);
        assertThat(get(proxy.client())).isEqualTo(get(proxy.client()));
    }

    @Test
    void theConnectionOfAQuietSenderIsReplacedByTheNextOne() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient quiet = proxy.client();
        String owned = upload(quiet, "");
        proxy.passTime(Duration.ofMillis(1_200));
        assertThat(quiet.isSilent()).isTrue();

        upload(proxy.client(), "");

        assertThat(upload(quiet, "")).isNotEqualTo(owned);
    }

    @Test
    void aSenderThatPausesForLessThan20MillisecondsKeepsItsConnection() throws IOException {
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient pausing = proxy.client();
        String owned = upload(pausing, "");

        proxy.stepJustShortOf(Duration.ofMillis(20));
        upload(proxy.client(), "");

        assertThat(upload(pausing, "")).isEqualTo(owned);
    }

    @Test
    void reservedConnectionsDoNotOccupyAllWorkersUntilTheyTimeOut() throws IOException {
        CompletableFuture<Boolean> workerFreed = new CompletableFuture<>();
        AcceptingSocket scarce = proxy.with(AcceptingSocket.start("two workers at first", (socket, number) -> {
            if (number > 2) {
                workerFreed.join();
            }
            serve(socket, number);
            workerFreed.complete(true);
        }));
        proxy.start(SpecBuilder.webTo(scarce.address()));

        long start = proxy.nanoTime();
        upload(proxy.client(), "");
        upload(proxy.client(), "");
        RawClient third = send(proxy.client(), "");
        await().until(() -> scarce.accepted() == 3);
        proxy.passTime(Duration.ofSeconds(2));
        assertThat(third.response().status()).isEqualTo(200);

        assertThat(proxy.nanoTime() - start).isLessThan(ConnectionPools.MAX_IDLE_NANOS);
    }
}
