package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.partners.CarelessEndpoint.FAULTY;
import static io.scrimplb.proxy.partners.CarelessEndpoint.FORGED;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.CarelessEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Surplus bytes that an application has written, but that have not reached the proxy yet. */
class HeldBackSurplusTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CarelessEndpoint endpoint = proxy.with(new CarelessEndpoint(null));

    /** As with {@code do_HEAD = do_GET} in Python. The kernel sends the body only when the proxy has acknowledged the head. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBodyForHeadIsNotHeldBackUntilTheNextRequest(boolean tunnel) throws IOException {
        if (tunnel) {
            proxy.throughTunnel();
        }
        endpoint.useNaglesAlgorithm();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        // Linux delays acknowledgements only on a connection that is in regular use.
        for (int i = 0; i < 30; i++) {
            assertThat(responseAfterHead(client, "")).isEqualTo("/mine");
        }

        assertThat(responseAfterHead(client, FORGED)).isEqualTo("/mine");
    }

    /** The TLS engine shows nothing of a record until it has the last byte. */
    @Test
    void aConnectionWithTheStartOfAnotherTlsRecordIsNotReused() throws IOException {
        TestAuthority authority = TestAuthority.SHARED;
        CarelessEndpoint encrypted = proxy.with(new CarelessEndpoint(authority.server(authority.ec("a.test"))));
        AtomicBoolean holdsBack = new AtomicBoolean();
        AcceptingSocket network = proxy.with(AcceptingSocket.start(
                "network", (fromProxy, number) -> relay(fromProxy, encrypted.address(), holdsBack)));
        EndpointTlsSpec tls = new EndpointTlsSpec(List.of(authority.certificate()), Optional.of("a.test"), false);
        proxy.start(SpecBuilder.web()
                .upstream("app", new ConnectionSpec(EndpointProtocol.HTTPS, tls, ProxyProtocol.NONE), network.address())
                .route("*", "/", "app"));
        RawClient attacker = proxy.client();
        attacker.get("a.test", "/handshake");

        encrypted.answer("HTTP/1.1 204 No Content\r\n\r\n", FORGED);
        holdsBack.set(true);
        attacker.head("GET " + FAULTY + " HTTP/1.1", "Host: a.test");
        encrypted.finishAnswer();

        assertThat(attacker.response().status()).isEqualTo(204);
        assertThat(proxy.client().get("a.test", "/mine").text()).isEqualTo("/mine");
    }

    /**
     * Relays TLS records. After {@code holdsBack} is set, the endpoint's next two records go out in one write, except
     * for the last byte. That byte follows with the third record.
     */
    private static void relay(Socket fromProxy, InetSocketAddress to, AtomicBoolean holdsBack) throws IOException {
        try (Socket toEndpoint = new Socket(to.getAddress(), to.getPort())) {
            Thread requests = new Thread(() -> {
                try (toEndpoint) {
                    fromProxy.getInputStream().transferTo(toEndpoint.getOutputStream());
                } catch (IOException closed) {
                    // The other direction ends as well.
                }
            });
            requests.start();
            DataInputStream in = new DataInputStream(toEndpoint.getInputStream());
            ByteArrayOutputStream unsent = new ByteArrayOutputStream();
            while (true) {
                copyRecord(in, unsent);
                int kept = 0;
                if (holdsBack.getAndSet(false)) {
                    copyRecord(in, unsent);
                    kept = 1;
                }
                byte[] bytes = unsent.toByteArray();
                fromProxy.getOutputStream().write(bytes, 0, bytes.length - kept);
                unsent.reset();
                unsent.write(bytes, bytes.length - kept, kept);
            }
        }
    }

    private static void copyRecord(DataInputStream in, ByteArrayOutputStream out) throws IOException {
        byte[] header = new byte[5];
        in.readFully(header);
        out.writeBytes(header);
        out.writeBytes(in.readNBytes(ByteBuffer.wrap(header).getChar(3)));
    }

    /** Sends HEAD, to which the endpoint adds a body in a second write, and returns the response to the next request. */
    private String responseAfterHead(RawClient client, String body) throws IOException {
        endpoint.answer("HTTP/1.1 200 OK\r\nContent-Length: " + FORGED.length() + "\r\n\r\n", body);
        client.send("HEAD " + FAULTY + " HTTP/1.1\r\nHost: a.test\r\n\r\n").response("HEAD");
        endpoint.finishAnswer();
        return client.get("a.test", "/mine").text();
    }
}
