package io.scrimplb.app.acme.order;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class Acme4jHttpClientTest {
    private static final HttpResponse.BodyHandler<?> STREAM = HttpResponse.BodyHandlers.ofInputStream();

    @Test
    void anIncompleteBodyFailsInTimeEvenIfReadAsAStream() throws Exception {
        try (SilentAuthority authority = new SilentAuthority()) {
            HttpClient client =
                    new Acme4jHttpClient(HttpClient.newHttpClient(), Duration.ofMillis(300), new AuthorityClock());

            assertThatThrownBy(() -> client.send(request(authority), STREAM))
                    .isInstanceOf(HttpTimeoutException.class)
                    .hasMessageContaining("no complete response");
        }
    }

    @Test
    void anInterruptEndsTheRequestAndStaysSet() throws Exception {
        try (SilentAuthority authority = new SilentAuthority()) {
            HttpClient client = new Acme4jHttpClient(HttpClient.newHttpClient(), NEVER, new AuthorityClock());

            Thread.currentThread().interrupt();

            assertThatThrownBy(() -> client.send(request(authority), STREAM)).isInstanceOf(InterruptedException.class);
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    private static HttpRequest request(SilentAuthority authority) {
        return HttpRequest.newBuilder(authority.directory()).build();
    }
}
