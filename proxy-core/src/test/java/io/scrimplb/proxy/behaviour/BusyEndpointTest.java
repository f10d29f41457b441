package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Endpoint;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.partners.WireReader;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.upstream.ConnectionPools;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An application with a single worker answers nothing while it works at a request. That is no fault. */
class BusyEndpointTest {
    private static final Duration CONNECT = Duration.ofSeconds(1);
    private static final String DONE = "HTTP/1.1 204 No Content\r\n\r\n";
    private static final String POST = "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 0\r\n\r\n";

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CompletableFuture<String> finished = new CompletableFuture<>();
    private final AtomicInteger runs = new AtomicInteger();

    @AfterEach
    void finish() {
        finished.complete("done");
    }

    private InetSocketAddress singleWorker(boolean http2) {
        Object worker = new Object();
        UnaryOperator<String> work = target -> {
            synchronized (worker) {
                if (!target.equals("/slow")) {
                    return "quick";
                }
                runs.incrementAndGet();
                return finished.join();
            }
        };
        return http2
                ? proxy.with(H2Endpoint.start(exchange -> exchange.send(200, work.apply(exchange.path()))))
                        .address()
                : proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, work.apply(exchange.target()))))
                        .address();
    }

    @ParameterizedTest
    @EnumSource(names = {"HTTP", "H2C"})
    @Tag(Part.TIMING)
    void aSlowRequestRunsOnceWhileNewOnesGoElsewhere(EndpointKind kind) throws IOException {
        proxy.inRealTime();
        proxy.start(kind.spec(Stream.generate(() -> singleWorker(kind == EndpointKind.H2C))
                .limit(4)
                .toArray(InetSocketAddress[]::new)));
        RawClient other = proxy.client();
        for (int i = 0; i < 20; i++) {
            other.get("a.test", "/");
        }

        RawClient client = proxy.client().send("DELETE /slow HTTP/1.1\r\nHost: a.test\r\n\r\n");

        assertThat(client.silentFor(Duration.ofSeconds(3))).isTrue();
        assertThat(runs).hasValue(1);
        assertThat(proxy.server().failing()).isEmpty();
        for (int i = 0; i < 8; i++) {
            assertThat(other.get("a.test", "/").text()).isEqualTo("quick");
        }
        finish();
        assertThat(client.response().text()).isEqualTo("done");
    }

    @Test
    void aRequestWaitsBeyondTheConnectTimeoutForAWorkerWhoseBacklogIsFull() throws IOException {
        ServerSocket host = proxy.with(SilentAddress.listen());
        proxy.start(SpecBuilder.webTo((InetSocketAddress) host.getLocalSocketAddress())
                .connect(CONNECT));
        proxy.client().send(POST);
        Socket worker = proxy.with(host.accept());
        assertThat(worker.getInputStream().read()).isEqualTo('P');
        SilentAddress backlog = proxy.with(SilentAddress.of(host));

        RawClient client = proxy.client().send(POST);

        await().until(() -> attempts() == 2);
        proxy.passTime(Duration.ZERO);
        // One check finds that connecting is slow, and the next one that the host of the first request is alive.
        proxy.passTime(CONNECT.minusMillis(100));
        proxy.passTime(Duration.ZERO);
        proxy.advance(Duration.ofMillis(100));
        await().until(() -> attempts() == 3);
        assertThat(client.isSilent()).isTrue();
        backlog.answerAgain();
        proxy.with(serveInTurn(host));
        assertThat(client.response().status()).isEqualTo(204);
    }

    @Test
    void withoutReuseTheOnlyWorkerServesAllClients() throws IOException {
        ServerSocket host = proxy.with(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        EndpointSpec endpoint = SpecBuilder.endpoint((InetSocketAddress) host.getLocalSocketAddress(), 100, false);
        UpstreamSpec upstream = new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(endpoint));
        EndpointPolicy usual = upstream.endpointPolicy();
        EndpointPolicy withoutReuse = new EndpointPolicy(
                usual.check(),
                usual.maxEjectedPercent(),
                usual.slowStart(),
                usual.retryTimeout(),
                usual.site(),
                usual.timeouts(),
                EndpointPolicy.Reuse.NEVER);
        proxy.start(SpecBuilder.web().upstream(upstream.with(withoutReuse)).route("*", "/", "app"));
        long start = proxy.nanoTime();
        List<RawClient> clients = List.of(
                proxy.client().send(POST),
                proxy.client().send(POST),
                proxy.client().send(POST));
        await().until(() -> proxy.server().activeExchanges() == clients.size());

        proxy.with(serveInTurn(host));

        proxy.awaitNothingInFlight();
        assertThat(proxy.nanoTime() - start).isLessThan(ConnectionPools.MAX_IDLE_NANOS);
        for (RawClient client : clients) {
            assertThat(client.response().status()).isEqualTo(204);
        }
    }

    private long attempts() {
        return proxy.server().traffic().endpoints().iterator().next().begun();
    }

    /** Serves one connection until the proxy closes it, and only then the next one. */
    private static AutoCloseable serveInTurn(ServerSocket host) {
        ExecutorService worker = Executors.newSingleThreadExecutor();
        var unused = worker.submit(() -> {
            while (true) {
                try (Socket socket = host.accept()) {
                    WireReader reader = new WireReader(socket.getInputStream());
                    while (reader.head().isPresent()) {
                        socket.getOutputStream().write(DONE.getBytes(StandardCharsets.US_ASCII));
                    }
                }
            }
        });
        return worker::shutdownNow;
    }
}
