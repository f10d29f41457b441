package io.scrimplb.proxy.behaviour;

import static io.scrimplb.proxy.partners.CarelessEndpoint.FAULTY;
import static io.scrimplb.proxy.partners.CarelessEndpoint.FORGED;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyOptions.TlsEngine;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.partners.CarelessEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.TestAuthority;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ConnectionSpec;
import io.scrimplb.proxy.spec.EndpointProtocol;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.EndpointTlsSpec;
import io.scrimplb.proxy.spec.ProxyProtocol;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Lets an application send a forged response after a real one that ends at or near the border of a buffer. The next request must get its
 * own response.
 *
 * <p>Only surplus that has arrived before the reuse can be noticed. So a filter holds the event loop at the start of the next request, until
 * the application has written everything. The loop then has no chance to read the surplus in the ordinary way.
 */
class SurplusFuzzTest {
    private static final String VICTIM = "/victim";
    private static final int ROUNDS = TestSize.of(36, 1_500);

    /** The sizes of reads, of TLS records, of frames and windows in tunnels, and of bodies and turns that are spliced. */
    private static final int[] BORDERS = {
        512, 2 << 10, 4 << 10, 8 << 10, 16 << 10, 32 << 10, 48 << 10, 64 << 10, 128 << 10, 192 << 10, 256 << 10,
        576 << 10
    };

    /** The first borders, which a head can reach within its limit. */
    private static final int BORDERS_OF_HEADS = 5;

    private static final ConnectionSpec HTTPS = new ConnectionSpec(
            EndpointProtocol.HTTPS,
            new EndpointTlsSpec(List.of(TestAuthority.SHARED.certificate()), Optional.of("a.test"), false),
            ProxyProtocol.NONE);

    /** Those with a body come first. */
    private enum Shape {
        LENGTH,
        CHUNKED,
        HEAD,
        NO_CONTENT,
        NOT_MODIFIED
    }

    /**
     * One attack.
     *
     * @param bytes length of the real response, with its head
     * @param together number of bytes of the forged response that are written together with the real one
     * @param pipelined whether the next request comes on the same connection, before the response
     * @param bound whether the client logs its connection in, so that it does not go through the pool
     */
    private record Round(Shape shape, int bytes, int together, boolean pipelined, boolean bound) {
        /** The rounds take the borders in turn, and meet each of them exactly in every second pass. All else is random. */
        static Round of(int number, Random random) {
            int border = number % BORDERS.length;
            int shapes = border < BORDERS_OF_HEADS ? Shape.values().length : Shape.CHUNKED.ordinal() + 1;
            Shape shape = Shape.values()[random.nextInt(3) == 0 ? 0 : random.nextInt(shapes)];
            int together = new int[] {0, 1, FORGED.length(), FORGED.length()}[random.nextInt(4)];
            int bytes = BORDERS[border] + (number / BORDERS.length % 2 == 0 ? 0 : random.nextInt(-2, 3));
            return new Round(shape, bytes, together, random.nextBoolean(), random.nextInt(5) == 0);
        }

        String method() {
            return shape == Shape.HEAD ? "HEAD" : "GET";
        }

        int bodyBytes() {
            return shape == Shape.LENGTH || shape == Shape.CHUNKED ? bytes - 200 : 0;
        }

        String response() {
            String body = "x".repeat(bodyBytes());
            String template = switch (shape) {
                case LENGTH -> "200 OK\r\nContent-Length: " + body.length() + "\r\nX-Pad: _\r\n\r\n" + body;
                case CHUNKED ->
                    "200 OK\r\nTransfer-Encoding: chunked\r\nX-Pad: _\r\n\r\n" + Integer.toHexString(body.length())
                            + "\r\n" + body + "\r\n0\r\n\r\n";
                case HEAD -> "200 OK\r\nContent-Length: " + FORGED.length() + "\r\nX-Pad: _\r\n\r\n";
                case NO_CONTENT -> "204 No Content\r\nX-Pad: _\r\n\r\n";
                case NOT_MODIFIED -> "304 Not Modified\r\nContent-Length: 9\r\nX-Pad: _\r\n\r\n";
            };
            String whole = "HTTP/1.1 " + template;
            return whole.replace("_", "p".repeat(bytes - whole.length() + 1));
        }
    }

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final long seed = Long.getLong("scrimp.test.seed", 1);
    private ConnectionSpec connection = ConnectionSpec.HTTP;
    private CarelessEndpoint endpoint;

    @EveryTransport
    void inClearText(Transport transport) throws IOException {
        proxy.on(transport);
        fuzz(transport.ordinal());
    }

    @EveryTransport
    @Tag(Part.SLOW)
    void withTlsToTheApplication(Transport transport) throws IOException {
        proxy.on(transport);
        connection = HTTPS;
        fuzz(10 + transport.ordinal());
    }

    @Test
    @Tag(Part.SLOW)
    void withTheTlsEngineOfTheJdk() throws IOException {
        proxy.by(TlsEngine.JDK);
        connection = HTTPS;
        fuzz(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag(Part.SLOW)
    void throughATunnel(boolean encrypted) throws IOException {
        proxy.throughTunnel();
        connection = encrypted ? HTTPS : ConnectionSpec.HTTP;
        fuzz(encrypted ? 31 : 30);
    }

    @Test
    @Tag(Part.SLOW)
    void withClientsOfHttp2() throws IOException {
        proxy.overHttp2();
        fuzz(40);
    }

    private void fuzz(int variant) throws IOException {
        TestAuthority authority = TestAuthority.SHARED;
        endpoint = proxy.with(new CarelessEndpoint(
                connection == ConnectionSpec.HTTP ? null : authority.server(authority.ec("a.test"))));
        proxy.filters(request -> {
                    if (request.info().target().equals(VICTIM)) {
                        endpoint.finishAnswer();
                    }
                    return null;
                })
                .start(spec(0));
        Random random = new Random(seed * 100 + variant);
        for (int number = 1; number <= ROUNDS; number++) {
            proxy.swap(spec(number));
            play(Round.of(number, random), number);
        }
    }

    /** The endpoint belongs to another member in each round, or the proxy would stop reusing its connections after the first. */
    private SpecBuilder spec(int round) {
        var only = new EndpointSpec("member" + round, endpoint.address(), SpecBuilder.DEFAULT_WEIGHT, false);
        return SpecBuilder.web()
                .upstream(new UpstreamSpec("app", BalancePolicy.ROUND_ROBIN, List.of(only), connection))
                .route("*", "/", "app");
    }

    private void play(Round round, int number) throws IOException {
        String described = "seed " + seed + ", round " + number + ": " + round;
        endpoint.answer(round.response() + FORGED.substring(0, round.together), FORGED.substring(round.together));
        String lines = " HTTP/1.1\r\nHost: a.test\r\n" + (round.bound ? "Authorization: NTLM a\r\n" : "") + "\r\n";
        String next = "GET " + VICTIM + lines;
        try (RawClient attacker = RawClient.connect(proxy.entry());
                RawClient other = RawClient.connect(proxy.entry())) {
            RawClient victim = round.pipelined || round.bound ? attacker : other;

            attacker.send(round.method() + " " + FAULTY + lines + (round.pipelined ? next : ""));
            RawResponse first = attacker.response(round.method());
            assertThat(first.body().length).as(described).isEqualTo(round.bodyBytes());
            RawResponse second = victim.send(round.pipelined ? "" : next).response();

            assertThat(second.text()).as(described).isEqualTo(VICTIM);
        }
    }
}
