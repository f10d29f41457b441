package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.partners.CarelessEndpoint.FAULTY;
import static io.scrimplb.proxy.partners.CarelessEndpoint.FORGED;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.CarelessEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import java.io.IOException;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Surplus bytes that an application has written, but that its kernel has not sent yet. */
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

    /** Sends HEAD, to which the endpoint adds a body in a second write, and returns the response to the next request. */
    private String responseAfterHead(RawClient client, String body) throws IOException {
        endpoint.answer("HTTP/1.1 200 OK\r\nContent-Length: " + FORGED.length() + "\r\n\r\n", body);
        client.send("HEAD " + FAULTY + " HTTP/1.1\r\nHost: a.test\r\n\r\n").response("HEAD");
        endpoint.finishAnswer();
        return client.get("a.test", "/mine").text();
    }
}
