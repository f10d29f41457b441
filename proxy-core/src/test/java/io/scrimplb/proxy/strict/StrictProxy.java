package io.scrimplb.proxy.strict;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.behaviour.ProxyClock;
import io.scrimplb.proxy.behaviour.ThisMachine;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.http.HeaderField;
import io.scrimplb.proxy.http.HeaderLines;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A proxy with one event loop and one endpoint, shared by all cases of a test class. Its clock stands
 * still, unless it has a timeout.
 */
final class StrictProxy implements BeforeAllCallback, AfterAllCallback, AutoCloseable {
    private static final String WEB = "web";
    private static final TimeoutSpec NO_TIMEOUTS = new TimeoutSpec(NEVER, NEVER, NEVER, NEVER, NEVER, NEVER, NEVER);
    private static final String CANARY_REQUEST =
            "GET " + ScriptedEndpoint.CANARY + " HTTP/1.1\r\nHost: canary.test\r\nConnection: close\r\n\r\n";
    private static final String CANARY_LINE = "GET " + ScriptedEndpoint.CANARY + " HTTP/1.1\r\n";
    private static final String CLOSE = "Connection: close\r\n";
    private static final String CANARY_ARRIVED =
            Wire.arrived("GET " + ScriptedEndpoint.CANARY + " HTTP/1.1", "Host: canary.test");
    private static final String CANARY_SEEN = "HTTP/1.1 200 OK\r\nContent-Length: 6\r\nConnection: close\r\n\r\ncanary";
    private static final Pattern MADE_ID = Pattern.compile("X-Request-Id: ([0-9a-f]{32})\r\n");

    /** Length of the status line up to the status code. */
    private static final int STATUS_LENGTH = 12;

    private final LimitSpec limits;
    private final TimeoutSpec timeouts;
    private final Transport transport;
    private final ScriptedEndpoint endpoint = new ScriptedEndpoint();
    private final ProxyClock clock = new ProxyClock();
    private @Nullable ProxyEngine server;
    private int members;

    private StrictProxy(LimitSpec limits, TimeoutSpec timeouts, Transport transport) {
        this.limits = limits;
        this.timeouts = timeouts;
        this.transport = transport;
    }

    /** With the default limits. */
    static StrictProxy withDefaults() {
        return new StrictProxy(LimitSpec.defaults(), NO_TIMEOUTS, Transport.AUTO);
    }

    static StrictProxy withLimits(int headerBytes, int headerCount) {
        return new StrictProxy(new LimitSpec(headerBytes, headerCount, 1000), NO_TIMEOUTS, Transport.AUTO);
    }

    /** With this timeout for clients that make no progress. */
    static StrictProxy withClientIdle(Duration limit) {
        return new StrictProxy(
                LimitSpec.defaults(), new TimeoutSpec(limit, limit, NEVER, NEVER, NEVER, NEVER, NEVER), Transport.AUTO);
    }

    /** Starts at once. The caller closes it. */
    static StrictProxy started(Transport transport) {
        ThisMachine.has(transport);
        StrictProxy proxy = new StrictProxy(LimitSpec.defaults(), NO_TIMEOUTS, transport);
        proxy.start();
        return proxy;
    }

    ScriptedEndpoint endpoint() {
        return endpoint;
    }

    RawClient client() {
        return RawClient.connect(address());
    }

    /** Plays a case and checks both sides. */
    void verify(Case played) throws IOException {
        if (isEndpointDistrusted()) {
            replaceEndpoint();
        }
        endpoint.begin(played.script());
        try (RawClient client = client()) {
            for (int part = 0; part < played.sent().size(); part++) {
                if (part > 0) {
                    awaitHeadAtEndpoint();
                }
                client.sendAsFarAsTaken(played.sent().get(part).getBytes(StandardCharsets.ISO_8859_1));
            }
            if (played.script().equals(Script.answerAndClose(""))) {
                // The request waits to learn whether its endpoint is being replaced.
                endpoint.awaitHead();
                await().pollInSameThread().until(() -> {
                    clock.advance(Duration.ofMillis(250));
                    return server().activeExchanges() == 0;
                });
            }
            StringBuilder seen = new StringBuilder();
            End end = read(client, seen, Math.min(STATUS_LENGTH, played.seen().length()));
            if (!played.seen().startsWith(seen.toString())) {
                // The test has already failed. Read on only for a short time.
                seen.append(client.untilClosedOrSilentFor(Duration.ofMillis(200)));
                assertThat(withoutId(seen.toString()))
                        .as("seen by the client: %s", played)
                        .isEqualTo(played.seen());
            }
            if (end == End.OPEN) {
                end = read(client, seen, lengthOf(played.seen()) - seen.length());
            }
            endpoint.clientHasSeen();
            if (end == End.OPEN) {
                end = played.end() == End.OPEN ? End.OPEN : read(client, seen, Integer.MAX_VALUE);
            }
            assertThat(withoutId(seen.toString()))
                    .as("seen by the client: %s", played)
                    .isEqualTo(played.seen());
            assertThat(end).as("the client's connection: %s", played).isEqualTo(played.end());
            if (end == End.OPEN) {
                canary(client);
            } else {
                try (RawClient next = client()) {
                    canary(next);
                }
            }
        }
        endpoint.settle();
        assertArrived(played.toString(), played.arrived());
    }

    /** Moves the clock, because the proxy waits briefly for the start of a body before it forwards a head. */
    private void awaitHeadAtEndpoint() {
        await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> {
            if (server().traffic().endpoints().stream().allMatch(counters -> counters.inFlight() == 0)) {
                clock.advance(Duration.ofMillis(1));
            }
            return endpoint.hasHead();
        });
    }

    /** Checks that the proxy still works, and closes the client's connection. */
    void canary(RawClient client) throws IOException {
        client.send(CANARY_REQUEST);
        StringBuilder seen = new StringBuilder();
        End end = read(client, seen, Integer.MAX_VALUE);
        assertThat(seen.toString()).as("the canary").isEqualTo(CANARY_SEEN);
        assertThat(end).as("the canary's connection").isEqualTo(End.CLOSED);
    }

    /**
     * Checks that exactly these bytes reached the endpoint, apart from the canary, and that the canary used the right connection.
     */
    void assertArrived(String name, Case.Arrived expected) {
        List<String> recorded = new ArrayList<>();
        for (String raw : endpoint.recorded()) {
            // A distrusted endpoint is asked to close, unless the canary was quicker than the surplus bytes.
            recorded.add(withoutId(isEndpointDistrusted() ? raw.replace(CANARY_LINE + CLOSE, CANARY_LINE) : raw));
        }
        List<String> whole = new ArrayList<>();
        for (String connection : expected.connections()) {
            whole.add(withPort(connection));
        }
        String canary = withPort(CANARY_ARRIVED);
        if (expected.reused()) {
            whole.set(whole.size() - 1, whole.get(whole.size() - 1) + canary);
        } else {
            whole.add(canary);
        }
        assertThat(recorded)
                .as("arrived at the endpoint, by connection: %s", name)
                .isEqualTo(whole);
        assertThat(endpoint.canaryConnection())
                .as("the canary's connection: %s", name)
                .isEqualTo(whole.size() - 1);
    }

    /** Reads this many bytes, or fewer if the connection ends. A connection that stays silent counts as open. */
    private static End read(RawClient client, StringBuilder into, int length) throws IOException {
        try {
            for (int i = 0; i < length; i++) {
                int b = client.reader().read();
                if (b < 0) {
                    return End.CLOSED;
                }
                into.append((char) b);
            }
            return End.OPEN;
        } catch (SocketTimeoutException silent) {
            return End.OPEN;
        } catch (SocketException reset) {
            return End.RESET;
        }
    }

    /** Length of the text with real request ids. */
    private static int lengthOf(String seen) {
        return seen.replace("{id}", "0".repeat(32)).length();
    }

    private static String withoutId(String text) {
        String result = text;
        Matcher ids = MADE_ID.matcher(text);
        while (ids.find()) {
            result = result.replace(ids.group(1), "{id}");
        }
        return result;
    }

    private String withPort(String text) {
        return text.replace("{port}", Integer.toString(address().getPort()));
    }

    private InetSocketAddress address() {
        InetSocketAddress bound = server().boundListeners().get(WEB);
        assertThat(bound).as("bound address").isNotNull();
        return bound;
    }

    private ProxyEngine server() {
        ProxyEngine running = server;
        if (running == null) {
            throw new IllegalStateException("not started");
        }
        return running;
    }

    private void start() {
        server = ProxyEngine.create(
                ProxyOptions.defaults()
                        .withFilters(StrictProxy::ignoreCredentials)
                        .withTransport(transport)
                        .withEventLoops(1),
                timeouts.equals(NO_TIMEOUTS) ? clock : System::nanoTime);
        replaceEndpoint();
    }

    private boolean isEndpointDistrusted() {
        return !server().sendingSurplus().isEmpty();
    }

    /** Offers the endpoint under a new name, so that the proxy forgets what an earlier case has done. */
    void replaceEndpoint() {
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        EndpointSpec member = new EndpointSpec("member" + members++, endpoint.address(), 100, false);
        ProxySpec spec = new ProxySpec(
                1,
                List.of(new HttpListenerSpec(WEB, anyPort)),
                List.of(new RouteSpec(WEB, "*", "/", "app")),
                List.of(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(member))),
                limits,
                timeouts,
                List.of());
        assertThat(server().apply(spec)).isEmpty();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        start();
    }

    @Override
    public void afterAll(ExtensionContext context) {
        close();
    }

    @Override
    public void close() {
        endpoint.close();
        clock.run();
        try (ProxyEngine closing = server()) {
            await("exchanges in flight to end")
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> closing.activeExchanges() == 0);
        }
    }

    /**
     * Keeps the made-up headers of the cases from counting as credentials. The canary then takes the connection of a case
     * whenever its framing allows that. The headers are forwarded as before.
     */
    private static @Nullable LocalReply ignoreCredentials(FilteredRequest request) {
        HeaderLines lines = request.head().lines;
        for (int i = 0; i < lines.count; i++) {
            if (lines.kind[i] == HeaderField.OTHER) {
                lines.kind[i] = HeaderField.USER_AGENT;
            }
        }
        return null;
    }
}
