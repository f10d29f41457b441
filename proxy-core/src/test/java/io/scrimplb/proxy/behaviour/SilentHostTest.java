package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.transport.Prober;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** When the proxy takes a request back from an endpoint and sends it to another one, and when it must not. */
class SilentHostTest {
    private static final String POST = "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 0\r\n\r\n";
    private static final byte[] DONE = "HTTP/1.1 204 No Content\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CompletableFuture<String> answer = new CompletableFuture<>();
    private final HttpEndpoint slow = proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, answer.join())));
    private final InetSocketAddress slowAddress = slow.address();
    private final HttpEndpoint good = proxy.with(HttpEndpoint.named("good"));

    private RawClient sent(String method) throws Exception {
        RawClient client = proxy.client();
        client.send(method + " / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 0\r\n\r\n");
        await().until(() -> slow.requests() == 1);
        return client;
    }

    /** Lets the event loops check their exchanges several times, a second apart. */
    private void letLoopsCheck() {
        for (int i = 0; i < 4; i++) {
            proxy.passTime(Duration.ofSeconds(1));
        }
    }

    private void assertAnsweredByTheSame(RawClient client, String method) throws Exception {
        letLoopsCheck();
        assertThat(proxy.server().activeExchanges()).isOne();
        answer.complete("slow");
        assertThat(client.response(method).text()).isEqualTo("slow");
    }

    private boolean accepts(InetSocketAddress endpoint) throws Exception {
        CompletableFuture<Boolean> accepted = new CompletableFuture<>();
        proxy.server()
                .prober()
                .probe(
                        endpoint,
                        Duration.ofMillis(500),
                        result -> accepted.complete(result == Prober.Result.LISTENING));
        proxy.advanceUntil(accepted::isDone);
        return accepted.get();
    }

    private SpecBuilder among(boolean suspected) {
        SpecBuilder.Endpoints endpoints =
                new SpecBuilder.Endpoints(SpecBuilder.web(), "app", BalancePolicy.ROUND_ROBIN);

        return endpoints
                .endpoint(slowAddress, 100, suspected)
                .endpoint(good.address(), 100, false)
                .done()
                .route("*", "/", "app");
    }

    @Test
    void anApplicationThatStopsAnswersWhatItHasBegun() throws Exception {
        proxy.start(SpecBuilder.webTo(slowAddress));
        RawClient client = sent("POST");

        slow.stopAccepting();
        // The kernel may need a moment to close the port.
        await().until(() -> !accepts(slowAddress));
        assertAnsweredByTheSame(client, "POST");
    }

    @Test
    void aFullBacklogDoesNotEndARequest() throws Exception {
        ServerSocket host = proxy.with(SilentAddress.listen());
        InetSocketAddress address = (InetSocketAddress) host.getLocalSocketAddress();
        proxy.start(SpecBuilder.webTo(address));
        RawClient client = proxy.client().send(POST);
        Socket worker = proxy.with(host.accept());
        assertThat(worker.getInputStream().read()).isEqualTo('P');
        proxy.with(SilentAddress.of(host));

        assertThat(accepts(address)).isFalse();

        letLoopsCheck();
        assertThat(client.isSilent()).isTrue();
        worker.getOutputStream().write(DONE);
        assertThat(client.response("POST").status()).isEqualTo(204);
    }

    @Test
    void aProbeThatPassesAnswersOneThatBeganInTheSilence() throws Exception {
        ServerSocket host = proxy.with(SilentAddress.listen());
        InetSocketAddress address = (InetSocketAddress) host.getLocalSocketAddress();
        proxy.start(SpecBuilder.webTo(address));
        SilentAddress silent = proxy.with(SilentAddress.of(host));
        CompletableFuture<Boolean> earlier = new CompletableFuture<>();
        proxy.server().prober().probe(address, NEVER, result -> earlier.complete(result == Prober.Result.LISTENING));
        // Probes connect in their order, so the first packet of the earlier one is lost by now.
        assertThat(accepts(address)).isFalse();

        silent.answerAgain();
        CompletableFuture<Boolean> earlierByThen = new CompletableFuture<>();
        proxy.server().prober().probe(address, NEVER, passed -> earlierByThen.complete(earlier.getNow(false)));

        assertThat(earlierByThen.get()).isTrue();
    }

    @Test
    void aSuspectedEndpointKeepsItsRequests() throws Exception {
        proxy.start(among(false));
        RawClient client = sent("GET");
        proxy.swap(among(true));
        assertAnsweredByTheSame(client, "GET");
    }
}
