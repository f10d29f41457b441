package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HashKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Requests that belong together reach the same endpoint: by a cookie of the proxy, or by what they have in common. */
class ClientAffinityTest {
    private static final BalancePolicy STICKY = new BalancePolicy.Sticky(BalancePolicy.ROUND_ROBIN);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final HttpEndpoint a = proxy.with(HttpEndpoint.named("a"));
    private final HttpEndpoint b = proxy.with(HttpEndpoint.named("b"));
    private final HttpEndpoint c = proxy.with(HttpEndpoint.named("c"));

    private SpecBuilder web(BalancePolicy policy, HttpEndpoint... endpoints) {
        return SpecBuilder.web()
                .upstream(
                        "app",
                        policy,
                        Arrays.stream(endpoints)
                                .map(one -> SpecBuilder.endpoint(one.address(), 100, false))
                                .toArray(EndpointSpec[]::new))
                .route("*", "/", "app");
    }

    private static RawResponse get(InetSocketAddress entry, String path, String... lines) throws IOException {
        try (RawClient client = RawClient.connect(entry)) {
            return client.get("a.test", path, lines);
        }
    }

    private static String cookieOf(RawResponse response) {
        String value = response.head().value("Set-Cookie");
        return value.substring(0, value.indexOf(';'));
    }

    @Test
    void aClientStaysAtItsEndpointByItsCookie() throws IOException {
        proxy.start(web(STICKY, a, b, c));
        RawResponse first = get(proxy.entry(), "/");
        assertThat(first.head().value("Set-Cookie"))
                .matches("scrimp-app=[A-Za-z0-9_-]{22}; Path=/; HttpOnly; SameSite=Lax"
                        + (proxy.scheme().equals("https") ? "; Secure" : ""));

        for (int i = 0; i < 6; i++) {
            RawResponse next = get(proxy.entry(), "/", "Cookie: other=1; " + cookieOf(first) + "; last=2");

            assertThat(next.text()).isEqualTo(first.text());
            assertThat(next.head().has("Set-Cookie")).isFalse();
        }
    }

    @Test
    void anotherProxyUnderstandsTheCookie() throws IOException {
        SpecBuilder spec = web(STICKY, a, b, c);
        proxy.start(spec);
        RawResponse first = get(proxy.entry(), "/");

        try (ProxyEngine other = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1), proxy::nanoTime)) {
            other.apply(spec.build());
            InetSocketAddress entry = other.boundListeners().get(SpecBuilder.WEB);
            for (int i = 0; i < 4; i++) {
                assertThat(get(entry, "/", "Cookie: " + cookieOf(first)).text()).isEqualTo(first.text());
            }
        }
    }

    @Test
    void aClientWhoseEndpointHasGoneGetsAnotherAndItsCookie() throws IOException {
        proxy.start(web(STICKY, a));
        String old = cookieOf(get(proxy.entry(), "/"));
        proxy.swap(web(STICKY, b, c));

        RawResponse moved = get(proxy.entry(), "/", "Cookie: " + old);

        assertThat(moved.text()).isIn("b", "c");
        assertThat(get(proxy.entry(), "/", "Cookie: " + cookieOf(moved)).text()).isEqualTo(moved.text());
    }

    @Test
    void anInventedCookieIsReplaced() throws IOException {
        proxy.start(web(STICKY, a, b));

        RawResponse response = get(proxy.entry(), "/", "Cookie: scrimp-app=AAAAAAAAAAAAAAAAAAAAAA");

        assertThat(response.head().has("Set-Cookie")).isTrue();
    }

    @Test
    void requestsWithTheSameKeyReachTheSameEndpoint() throws IOException {
        for (HashKey key : List.of(
                new HashKey(HashKey.Source.HEADER, "X-User"),
                new HashKey(HashKey.Source.COOKIE, "session"),
                new HashKey(HashKey.Source.PATH, ""))) {
            SpecBuilder spec = web(new BalancePolicy.Hash(key), a, b, c);
            if (proxy.isNew()) {
                proxy.start(spec);
            } else {
                proxy.swap(spec);
            }
            Set<String> used = new HashSet<>();
            for (int user = 0; user < 20; user++) {
                String path = "/" + user;
                String[] lines = {"X-User: u" + user, "Cookie: a=b; session=s" + user};
                String first = get(proxy.entry(), path + "?1", lines).text();
                used.add(first);

                assertThat(get(proxy.entry(), path + "?2", lines).text())
                        .as("by %s", key)
                        .isEqualTo(first);
            }
            assertThat(used).as("by %s", key).hasSizeGreaterThan(1);
        }
    }

    @Test
    void tcpSessionsOfAClientReachTheSameEndpoint() throws IOException {
        InetSocketAddress[] addresses = new InetSocketAddress[3];
        for (int i = 0; i < addresses.length; i++) {
            byte[] name = {(byte) ('0' + i)};
            addresses[i] = proxy.with(AcceptingSocket.start("ClientAffinityTest endpoint", (socket, number) -> {
                        socket.getOutputStream().write(name);
                        socket.getInputStream().read();
                    }))
                    .address();
        }
        proxy.start(SpecBuilder.bare()
                .upstream(
                        "app",
                        new BalancePolicy.Hash(HashKey.CLIENT),
                        Arrays.stream(addresses)
                                .map(one -> SpecBuilder.endpoint(one, 100, false))
                                .toArray(EndpointSpec[]::new))
                .tcp("raw", "app"));
        Set<String> reached = new HashSet<>();

        for (int i = 0; i < 6; i++) {
            try (RawClient client = RawClient.connect(proxy.address("raw"))) {
                reached.add(client.exactText(1));
            }
        }

        assertThat(reached).hasSize(1);
    }

    @Test
    void anEndpointWithWeightZeroKeepsItsClientsAndGetsNoNewOnes() throws IOException {
        proxy.start(web(STICKY, a));
        String cookie = cookieOf(get(proxy.entry(), "/"));

        proxy.swap(SpecBuilder.web()
                .upstream(
                        "app",
                        STICKY,
                        SpecBuilder.endpoint(a.address(), 0, false),
                        SpecBuilder.endpoint(b.address(), 1, false))
                .route("*", "/", "app"));

        for (int i = 0; i < 4; i++) {
            assertThat(get(proxy.entry(), "/", "Cookie: " + cookie).text()).isEqualTo("a");
            assertThat(get(proxy.entry(), "/").text()).isEqualTo("b");
        }
    }

    @Test
    void noSharedCacheMayStoreTheCookie() throws IOException {
        proxy.start(web(
                STICKY,
                proxy.with(HttpEndpoint.start(exchange ->
                        exchange.send(200, "", exchange.head().value("X-Lines").split("&"))))));

        for (String shared : List.of(
                "Cache-Control: Public",
                "Cache-Control: max-age=60",
                "Cache-Control: max-age=0, s-maxage=9",
                "Cache-Control: private&CDN-Cache-Control: max-age=60",
                "Expires: Fri, 01 Jan 2100 00:00:00 GMT")) {
            assertThat(get(proxy.entry(), "/", "X-Lines: " + shared).head().has("Set-Cookie"))
                    .as(shared)
                    .isFalse();
        }
        for (String own : List.of(
                "ETag: \"1\"",
                "Expires: 0",
                "Expires: " + "never ".repeat(20),
                "Cache-Control: no-cache",
                "Cache-Control: public, max-age=0",
                "Cache-Control: no-cache, public",
                "Cache-Control: private, max-age=60",
                "Cache-Control: max-age=60&Set-Cookie: login=1")) {
            assertThat(get(proxy.entry(), "/", "X-Lines: " + own).head().lines())
                    .as(own)
                    .anyMatch(line -> line.contains("scrimp-app="))
                    .anyMatch(line -> line.contains("private"))
                    .noneMatch(line -> line.contains("public"));
        }
        assertThat(get(proxy.entry(), "/", "X-Lines: Cache-Control: public, max-age=0")
                        .head()
                        .value("Cache-Control"))
                .isEqualTo("private, max-age=0");
    }
}
