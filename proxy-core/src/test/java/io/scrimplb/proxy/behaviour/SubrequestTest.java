package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.Subrequest;
import io.scrimplb.proxy.http.HttpHeader;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that a filter sends on behalf of its own. */
class SubrequestTest {

    private static final InetAddress HERE = InetAddress.getLoopbackAddress();
    private static final int MAX_BODY_BYTES = 20_000;

    private static final ProxyOptions OPTIONS = ProxyOptions.defaults().withEventLoops(1);

    private final ProxyClock clock = new ProxyClock();
    private final ProxyEngine proxy = ProxyEngine.create(OPTIONS, clock);
    private final ProxyEngine service = ProxyEngine.create(OPTIONS, clock);

    private final AtomicBoolean reached = new AtomicBoolean();

    @AfterEach
    void stop() {
        proxy.close();
        service.close();
    }

    private static int serve(ProxyEngine engine, UpstreamSpec... upstreams) {
        assertThat(engine.apply(ProxySpec.of(
                        List.of(new HttpListenerSpec("web", new InetSocketAddress(HERE, 0))),
                        List.of(new RouteSpec("web", "*", "/", upstreams[0].name())),
                        List.of(upstreams))))
                .isEmpty();
        return engine.boundListeners().values().iterator().next().getPort();
    }

    /** The service answers /N with N bytes, and never answers /silent. The proxy's client gets the cause or the size. */
    private int start(EndpointProtocol protocol, Duration timeout) {
        Responder answers = call -> {
            String path = call.request().path().substring(1);
            if (path.equals("silent")) {
                reached.set(true);
                clock.advance(Duration.ofSeconds(1));
            } else {
                // The proxy itself asks for / if the service is slow.
                call.reply(LocalReply.of(200, "text/plain", "x".repeat(Integer.parseInt("0" + path))));
            }
        };
        var endpoint = new InetSocketAddress(HERE, serve(service, UpstreamSpec.local("answers", answers)));
        RequestFilter asks = request -> {
            var question = new Subrequest(
                    "service",
                    request.info().target(),
                    List.of(new HttpHeader("Host", "a")),
                    true,
                    timeout,
                    MAX_BODY_BYTES);
            request.ask(question, answer -> resumed -> LocalReply.of(200, "text/plain", summary(answer)));
            return null;
        };
        return serve(
                proxy,
                UpstreamSpec.local("asks", asks),
                new UpstreamSpec(
                        "service",
                        BalancePolicy.ROUND_ROBIN,
                        List.of(new EndpointSpec("static", endpoint, 1, false)),
                        ConnectionSpec.of(protocol)));
    }

    private String ask(EndpointProtocol protocol, Duration timeout, String... targets) throws IOException {
        int port = start(protocol, timeout);
        List<String> results = new ArrayList<>();
        for (String target : targets) {
            try (InputStream in =
                    URI.create("http://127.0.0.1:" + port + target).toURL().openStream()) {
                results.add(new String(in.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        await().until(() -> proxy.activeExchanges() == 0);
        return String.join(" ", results);
    }

    private static String summary(LocalReply answer) {
        ErrorCause cause = answer.cause();
        return cause == null ? "" + Objects.requireNonNull(answer.body()).remaining() : cause.label();
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP", "H2C"})
    void theFilterGetsAResponseUpToItsLimit(EndpointProtocol protocol) throws IOException {
        assertThat(ask(protocol, Duration.ofHours(1), "/0", "/20000", "/20001", "/2000000", "/5"))
                .isEqualTo("0 20000 bad-response bad-response 5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP", "H2C"})
    void aSubrequestEndsAtItsTimeout(EndpointProtocol protocol) throws IOException {
        assertThat(ask(protocol, Duration.ofMillis(1), "/silent")).isEqualTo("upstream-timeout");
    }

    @Test
    void aSubrequestEndsWhenItsClientLeaves() throws IOException {
        try (Socket client = new Socket(HERE, start(EndpointProtocol.HTTP, Duration.ofHours(1)))) {
            client.getOutputStream()
                    .write("GET /silent HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            await().untilTrue(reached);
            client.setSoLinger(true, 0);
        }
        await().until(() -> proxy.activeExchanges() == 0);
    }

    /** Clients choose the size of the headers, and the memory budget counts only the proxy's own buffers. */
    @Test
    void aSubrequestThatWaitsKeepsNoCopyOfItsHeaders() throws IOException {
        List<WeakReference<HttpHeader>> sent = new CopyOnWriteArrayList<>();
        RequestFilter asks = request -> {
            var host = new HttpHeader("Host", "a");
            sent.add(new WeakReference<>(host));
            var question = new Subrequest("service", "/", List.of(host), true, Duration.ofHours(1), MAX_BODY_BYTES);
            request.ask(question, answer -> resumed -> answer);
            return null;
        };
        try (ServerSocket silent = new ServerSocket(0, 1, HERE)) {
            var endpoint = new EndpointSpec("static", new InetSocketAddress(HERE, silent.getLocalPort()), 1, false);
            int port = serve(
                    proxy,
                    UpstreamSpec.local("asks", asks),
                    new UpstreamSpec("service", BalancePolicy.ROUND_ROBIN, List.of(endpoint)));
            try (Socket client = new Socket(HERE, port)) {
                client.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

                await().pollInterval(Duration.ofMillis(200)).until(() -> {
                    System.gc();
                    return !sent.isEmpty() && sent.get(0).refersTo(null);
                });
            }
        }
    }
}
