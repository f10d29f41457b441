package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.testing.CapturedLog;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The log tells whoever runs an application why its responses are refused. */
final class ResponseFaultTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private CapturedLog log;

    @BeforeEach
    void capture() {
        log = new CapturedLog();
    }

    @AfterEach
    void release() {
        log.close();
    }

    private List<String> faults() {
        return log.lines("rejected a response").stream()
                .map(line -> line.replaceFirst("^.* - ", ""))
                .toList();
    }

    private String address(HttpEndpoint endpoint) {
        return "127.0.0.1:" + endpoint.address().getPort();
    }

    @Test
    void aFaultIsLoggedOnceForAllRequestsWithTheBytesThatAreWrong() throws Exception {
        HttpEndpoint endpoint =
                proxy.with(HttpEndpoint.start(exchange -> exchange.raw("HTTP/1.1 200 OK\r\nX-\u0001A\"\r\n\r\n")));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();

        for (int i = 0; i < 5; i++) {
            assertThat(client.get("a.test", "/").status()).isEqualTo(502);
        }

        assertThat(faults())
                .containsExactly("rejected a response from app at " + address(endpoint)
                        + " because the response is not valid HTTP: a header line without a valid name:"
                        + " \"X-\\x01A\\\"\\r\\n\";"
                        + " fix the application");
    }

    @Test
    void eachKindOfFaultIsLogged() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            String start = "HTTP/1.1 200 OK\r\nTransfer-Encoding: ";
            exchange.raw(exchange.target().equals("/body") ? start + "chunked\r\n\r\n0x2\r\n" : start + "gzip\r\n\r\n");
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        assertThat(proxy.client().get("a.test", "/head").status()).isEqualTo(502);
        assertThat(proxy.client().get("a.test", "/body").complete()).isFalse();

        await().until(() -> faults().size() == 2);
        assertThat(faults().get(0)).contains("\"Transfer-Encoding: gzip\\r\\n\"");
        assertThat(faults().get(1)).contains("a chunk size is not valid", "0x2\\r\\n\"");
    }

    @Test
    void whatAClientDoesWrongIsNotLogged() throws Exception {
        proxy.start(SpecBuilder.webTo(proxy.with(HttpEndpoint.named("a")).address()));

        assertThat(proxy.client().send("nonsense\r\n\r\n").response().status()).isEqualTo(400);

        assertThat(log.lines("")).isEmpty();
    }
}
