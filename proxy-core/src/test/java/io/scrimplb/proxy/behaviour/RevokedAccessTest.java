package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.filter.AllowFilter;
import io.scrimplb.proxy.filter.ClosedFilter;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.WebSocketEndpoint;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.MaintenanceSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A change of access ends the streams of the clients who may no longer be admitted, and no others. */
class RevokedAccessTest {
    private static final String STRANGER = "198.51.100.1";
    private static final String COLLEAGUE = "192.0.2.1";
    private static final AllowSpec OFFICE = new AllowSpec(List.of("192.0.2.0/24"));

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final WebSocketEndpoint sockets = proxy.with(new WebSocketEndpoint());

    /** Begins an endless response, except for {@code /poll}, which it never answers. */
    private final HttpEndpoint events = proxy.with(HttpEndpoint.start(exchange -> {
        if (!exchange.target().equals("/poll")) {
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\nfirst");
        }
        exchange.discardUntilClosed();
    }));

    private SpecBuilder site() {
        return SpecBuilder.webTo(sockets.address()).trusted("127.0.0.1");
    }

    private SpecBuilder downloads() {
        return SpecBuilder.webTo(events.address()).trusted("127.0.0.1");
    }

    private void change(SpecBuilder spec) {
        proxy.swap(spec);
        proxy.step(Duration.ZERO);
    }

    private RawClient request(String path, String from, String... more) throws IOException {
        return proxy.client()
                .send("GET " + path + " HTTP/1.1\r\nHost: a.test\r\nX-Forwarded-For: " + from + "\r\n"
                        + String.join("", more) + "\r\n");
    }

    private RawClient webSocket(String path, String from) throws IOException {
        RawClient client = request(
                path,
                from,
                "Upgrade: websocket\r\nConnection: Upgrade\r\n",
                "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n");
        assertThat(client.responseHead().startLine()).contains("101");
        return client;
    }

    private static void assertEchoes(RawClient webSocket) throws IOException {
        assertThat(webSocket.send("\u0081\u0082\0\0\0\0hi").exactText(4)).endsWith("hi");
    }

    private void assertRunning(int streams) {
        assertThat(proxy.server().activeExchanges()).isEqualTo(streams);
    }

    private static Condition when(List<String> paths, List<String> clients) {
        return new Condition(List.of(), paths, List.of(), List.of(), List.of(), clients, Map.of());
    }

    static Stream<FilterSpec> filtersAgainstTheStranger() {
        Condition ofStranger = when(List.of(), List.of(STRANGER));
        return Stream.of(
                OFFICE,
                new DenySpec(List.of(STRANGER)),
                new ConditionalSpec(when(List.of("/admin"), List.of()), List.of(), OFFICE),
                new ConditionalSpec(ofStranger, List.of(), new RespondSpec(403, "", RespondSpec.PLAIN_TEXT, "")),
                new ConditionalSpec(ofStranger, List.of(), ClosedFilter.DEFINITION_GONE));
    }

    @ParameterizedTest
    @MethodSource("filtersAgainstTheStranger")
    void aNewFilterEndsTheWebSocketOfAStrangerAlone(FilterSpec filter) throws IOException {
        proxy.start(site());
        RawClient stranger = webSocket("/admin/live", STRANGER);
        RawClient colleague = webSocket("/admin/live", COLLEAGUE);

        change(site().filters(filter));

        assertRunning(1);
        assertThat(stranger.closedWithin(PATIENCE)).isTrue();
        assertEchoes(colleague);
    }

    @Test
    void aWebSocketOverHttp2Ends() throws IOException {
        proxy.overHttp2();
        proxy.start(site());
        webSocket("/", STRANGER);
        RawClient colleague = webSocket("/", COLLEAGUE);

        change(site().filters(OFFICE));

        assertRunning(1);
        assertEchoes(colleague);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aDownloadIsCutAndALongPollIsRefused(int version) throws IOException {
        if (version == 2) {
            proxy.overHttp2();
        } else if (version == 3) {
            proxy.overHttp3();
        }
        proxy.start(downloads());
        RawClient download = request("/file", STRANGER);
        download.responseHead();
        request("/file", COLLEAGUE).responseHead();
        RawClient poll = request("/poll", STRANGER);
        await().until(() -> events.clientRequests() == 3);

        change(downloads().filters(OFFICE));

        assertRunning(1);
        assertThat(poll.response().status()).isEqualTo(403);
        assertThatThrownBy(() -> download.exactly(1_000_000)).isNotInstanceOf(SocketTimeoutException.class);
        assertThat(proxy.server().failing()).isEmpty();
    }

    @Test
    void aStreamFromAnHttp2EndpointEnds() throws IOException {
        proxy.endpointsOverHttp2();
        proxy.start(downloads());
        request("/file", STRANGER).responseHead();
        request("/file", COLLEAGUE).responseHead();

        change(downloads().filters(OFFICE));

        assertRunning(1);
    }

    @Test
    void aNewProtectedApplicationEndsTheStreamsOfItsPathInAnySpelling() throws IOException {
        proxy.start(site());
        webSocket("/admin/live", STRANGER);
        webSocket("/ADMIN/live", STRANGER);
        RawClient elsewhere = webSocket("/chat", STRANGER);

        change(SpecBuilder.web()
                .trusted("127.0.0.1")
                .upstream("admin", sockets.address())
                .filters(OFFICE)
                .upstream("app", sockets.address())
                .route("*", "/admin", "admin")
                .route("*", "/", "app"));

        assertRunning(1);
        assertEchoes(elsewhere);
    }

    @Test
    void anApplicationThatMovesAndGetsAFilterAtOnceEndsItsStreams() throws IOException {
        proxy.start(site());
        webSocket("/", STRANGER);
        RawClient colleague = webSocket("/", COLLEAGUE);

        change(SpecBuilder.web()
                .trusted("127.0.0.1")
                .upstream("app", sockets.address())
                .filters(OFFICE)
                .route("b.test", "/", "app"));

        assertRunning(1);
        assertEchoes(colleague);
    }

    @Test
    void changesThatTakeNoAccessAwayEndNothing() throws IOException {
        FilterSpec once = new RateLimitSpec(1, Duration.ofHours(1), 1, "");
        proxy.start(site().filters(OFFICE, once));
        RawClient colleague = webSocket("/", COLLEAGUE);

        change(site().filters(new AllowSpec(List.of(COLLEAGUE, STRANGER)), once));
        change(site().filters(OFFICE, new MaintenanceSpec("", Optional.empty(), List.of())));
        change(SpecBuilder.webTo(events.address()).trusted("127.0.0.1").filters(OFFICE));
        change(SpecBuilder.web().trusted("127.0.0.1"));

        assertEchoes(colleague);
    }

    @Test
    void aStreamWaitsForAListThatIsBeingLoaded() throws IOException {
        proxy.start(site());
        webSocket("/", STRANGER);
        RawClient colleague = webSocket("/", COLLEAGUE);
        LateList list = new LateList();

        change(site().filters(new AllowFilter.Bound(new AllowSpec(List.of("file:/office")), List.of(list), 0)));
        assertRunning(2);
        list.networks = NetworkSet.parse(OFFICE.networks());
        proxy.step(Duration.ZERO);

        assertRunning(1);
        assertEchoes(colleague);
    }

    @Test
    void aNarrowedListEndsTheTcpSessionOfAStrangerAlone() throws IOException {
        TcpEchoEndpoint echo = proxy.with(new TcpEchoEndpoint());
        proxy.start(SpecBuilder.tcpTo(echo.address()).trusted("127.0.0.1"));
        RawClient stranger = session(STRANGER);
        RawClient colleague = session(COLLEAGUE);

        change(SpecBuilder.tcpTo(echo.address()).trusted("127.0.0.1").filters(OFFICE));

        assertRunning(1);
        assertThat(stranger.closedWithin(PATIENCE)).isTrue();
        assertThat(colleague.send("b").exactText(1)).isEqualTo("b");
    }

    @Test
    void aClosedPortEndsItsSessions() throws IOException {
        proxy.start(
                SpecBuilder.tcpTo(proxy.with(new TcpEchoEndpoint()).address()).trusted("127.0.0.1"));
        RawClient client = session(COLLEAGUE);

        change(SpecBuilder.bare()
                .upstream("closed", ConnectionSpec.of(EndpointProtocol.RAW))
                .filters(ClosedFilter.DEFINITION_GONE)
                .tcp("raw", "closed"));

        assertThat(client.closedWithin(PATIENCE)).isTrue();
    }

    private RawClient session(String from) throws IOException {
        RawClient client = proxy.with(RawClient.connect(proxy.address("raw")));
        client.send("PROXY TCP4 " + from + " 203.0.113.1 56324 8443\r\na").exactText(1);
        return client;
    }

    private static final class LateList implements AllowFilter.ExternalList {
        private volatile @Nullable NetworkSet networks;

        @Override
        public @Nullable NetworkSet networks() {
            return networks;
        }

        @Override
        public boolean isAwaited() {
            return networks == null;
        }

        @Override
        public void addWaiter(Runnable waiter) {}

        @Override
        public void removeWaiter(Runnable waiter) {}
    }
}
