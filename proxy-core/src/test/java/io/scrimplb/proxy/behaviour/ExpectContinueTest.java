package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.behaviour.VersionPairsTest.Pair;
import io.scrimplb.proxy.partners.EndpointExchange;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.TimeoutSpec;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** A client that waits for {@code 100 Continue}, and an endpoint that does not send it (RFC 9110 section 10.1.1). */
@ParameterizedClass(name = "{0}")
@EnumSource
class ExpectContinueTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final Pair pair;

    ExpectContinueTest(Pair pair) {
        this.pair = pair;
    }

    private RawClient waitingClient(Duration expectContinue, HttpEndpoint.Handler application) throws IOException {
        if (pair.client) {
            proxy.overHttp2();
        }
        if (pair.endpoint) {
            proxy.endpointsOverHttp2();
        }
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(application));
        proxy.start(SpecBuilder.webTo(endpoint.address()).expectContinue(expectContinue));
        proxy.runClock();
        return announceUpload(proxy.client());
    }

    private static RawClient announceUpload(RawClient client) throws IOException {
        return client.head("PUT /event HTTP/1.1", "Host: a.test", "Content-Length: 5", "Expect: 100-continue");
    }

    private static String bodyOf(EndpointExchange exchange) throws IOException {
        return new String(exchange.body().readAllBytes(), US_ASCII);
    }

    private static void assertUploadsAfterOneContinue(RawClient client) throws IOException {
        assertThat(client.responseHead().status()).isEqualTo(100);
        client.send("hello");
        RawResponse response = client.response();
        assertThat(response.text()).isEqualTo("hello");
        assertThat(response.interim()).isEmpty();
    }

    @Test
    void theProxyAsksForEachBodyOnBehalfOfASilentEndpoint() throws Exception {
        RawClient client = waitingClient(TimeoutSpec.EXPECT_CONTINUE, exchange -> exchange.send(200, bodyOf(exchange)));

        assertUploadsAfterOneContinue(client);
        assertUploadsAfterOneContinue(announceUpload(client));
    }

    @Test
    void theEndpointsLateContinueIsNotPassedOnAsASecondOne() throws Exception {
        RawClient client = waitingClient(TimeoutSpec.EXPECT_CONTINUE, exchange -> {
            String body = bodyOf(exchange);
            exchange.raw("HTTP/1.1 100 Continue\r\n\r\n");
            exchange.send(200, body);
        });

        assertUploadsAfterOneContinue(client);
    }

    @Test
    void earlyHintsDoNotReplaceContinue() throws Exception {
        RawClient client = waitingClient(TimeoutSpec.EXPECT_CONTINUE, exchange -> {
            exchange.raw("HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n");
            exchange.send(200, bodyOf(exchange));
        });

        assertThat(new int[] {
                    client.responseHead().status(), client.responseHead().status()
                })
                .containsExactlyInAnyOrder(103, 100);
        client.send("hello");
        assertThat(client.response().text()).isEqualTo("hello");
    }

    @Test
    void anEarlierRefusalNeedsNoUpload() throws Exception {
        RawClient client = waitingClient(
                NEVER, exchange -> exchange.raw("HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n"));

        assertThat(client.responseHead().status()).isEqualTo(401);
    }
}
