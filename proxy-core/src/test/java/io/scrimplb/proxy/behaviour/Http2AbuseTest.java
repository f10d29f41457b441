package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.Hpack;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.testing.Part;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Attacks on HTTP/2, named after their CVE if there is one. A second client must be served before, during and after each. */
class Http2AbuseTest {
    /** More than the proxy tolerates of any frame. */
    private static final int FLOOD = 5000;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final CountDownLatch release = new CountDownLatch(1);
    private HttpEndpoint endpoint;
    private H2Client other;
    private H2Client attacker;

    @BeforeEach
    void begin(TestInfo test) throws Exception {
        if (test.getTags().contains(Part.TIMING)) {
            proxy.inRealTime();
        }
        endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/held")) {
                try {
                    release.await();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
            exchange.send(200, "fine");
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        other = proxy.with(H2Client.connect(proxy.web()));
        attacker = proxy.with(H2Client.connect(proxy.web()));
        othersAreServed();
    }

    @AfterEach
    void end() throws Exception {
        release.countDown();
        othersAreServed();
    }

    private void othersAreServed() throws Exception {
        assertThat(other.fetch("a.test", "/").text()).isEqualTo("fine");
    }

    /** Sends frames in rounds until the proxy ends the connection, while others are served. Returns the error code. */
    private int flood(int rounds, H2Frame... frames) throws Exception {
        for (int i = 0; i < rounds; i++) {
            if (!attacker.sendAsFarAsTaken(frames)) {
                break;
            }
            if (i % 1000 == 0) {
                othersAreServed();
            }
        }
        return attacker.ended();
    }

    private static byte[] get(String path) {
        return Hpack.block(H2Client.request("GET", "a.test", path));
    }

    @Test
    void allRequestsOfABurstAreAnsweredThoughTheyHaveToTakeTurns() throws Exception {
        proxy.swap(SpecBuilder.web().revision(2));
        List<H2Client> clients = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            clients.add(proxy.with(H2Client.connect(proxy.web())));
        }
        H2Frame[] burst = IntStream.range(0, 100)
                .mapToObj(i -> H2Frame.headers(2 * i + 1, true, get("/")))
                .toArray(H2Frame[]::new);

        for (H2Client client : clients) {
            client.send(burst);
        }

        for (H2Client client : clients) {
            for (int i = 0; i < burst.length; i++) {
                assertThat(client.response(2 * i + 1).status()).isEqualTo(503);
            }
        }
        proxy.swap(SpecBuilder.webTo(endpoint.address()).revision(3));
    }

    @Test
    void cve202344487RapidResetEndsTheConnection() throws Exception {
        boolean taken = true;
        for (int i = 0; i < 10 * FLOOD && taken; i++) {
            int stream = attacker.newStream();
            taken = attacker.sendAsFarAsTaken(
                    H2Frame.headers(stream, true, get("/held")), H2Frame.reset(stream, H2Frame.CANCEL));
        }

        assertThat(attacker.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
        assertThat(endpoint.clientRequests())
                .as("requests that reached the endpoint")
                .isLessThan(300);
    }

    @Test
    void requestsOfAConnectionThatWasResetInTheBacklogAreNotBegun() throws Exception {
        CompletableFuture<Void> busy = new CompletableFuture<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        AtomicInteger begun = new AtomicInteger();
        RequestFilter holdsTheLoop = request -> {
            begun.incrementAndGet();
            busy.complete(null);
            goOn.orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).join();
            return null;
        };
        proxy.swap(SpecBuilder.webTo(endpoint.address()).filters(holdsTheLoop).revision(2));
        int holding = other.get("a.test", "/");
        busy.get();

        for (int i = 0; i < 10; i++) {
            H2Client dropped = H2Client.connect(proxy.web());
            dropped.get("a.test", "/");
            dropped.abort();
        }
        goOn.complete(null);

        assertThat(other.response(holding).text()).isEqualTo("fine");
        assertThat(proxy.with(H2Client.connect(proxy.web()))
                        .fetch("a.test", "/")
                        .text())
                .isEqualTo("fine");
        assertThat(begun).hasValue(2);
    }

    @Test
    void droppingEachConnectionDoesNotEscapeTheLimitOfResets() throws Exception {
        othersAreServed();
        H2Frame[] burst = IntStream.range(0, 100)
                .mapToObj(i -> H2Frame.headers(2 * i + 1, false, get("/held")))
                .toArray(H2Frame[]::new);

        assertThatThrownBy(() -> {
                    for (int i = 0; i < 100; i++) {
                        try (H2Client dropped = H2Client.connect(proxy.web())) {
                            dropped.send(burst).stillServes();
                        }
                    }
                })
                .isInstanceOfAny(EOFException.class, SocketException.class);
    }

    @Test
    void answeredRequestsCannotBeSavedUpForRapidReset() throws Exception {
        AtomicInteger begun = new AtomicInteger();
        RequestFilter counts = request -> {
            begun.incrementAndGet();
            return null;
        };
        for (int i = 0; i < 200; i++) {
            assertThat(attacker.fetch("a.test", "/").text()).isEqualTo("fine");
        }
        // The requests wait in a queue, which saves the test their connections.
        proxy.swap(SpecBuilder.webTo().queue(new QueueSpec(1, 10, NEVER)).filters(counts));

        for (int i = 0; i < 400; i++) {
            attacker.send(H2Frame.reset(attacker.get("a.test", "/"), H2Frame.CANCEL));
        }
        attacker.stillServes();

        assertThat(begun).hasValueBetween(2 * 128, 2 * 128 + 2);
        H2Client fresh = proxy.with(H2Client.connect(proxy.web()));
        begun.set(0);
        fresh.get("a.test", "/");
        fresh.stillServes();
        assertThat(begun).as("requests begun on a new connection").hasValue(0);
        proxy.swap(SpecBuilder.webTo(endpoint.address()));
    }

    @Test
    void aFloodOfStreamsBeyondTheLimitEndsTheConnection() throws Exception {
        proxy.swap(SpecBuilder.webTo().queue(new QueueSpec(1, 128, NEVER)));
        boolean taken = true;
        for (int i = 0; i < FLOOD && taken; i++) {
            taken = attacker.sendAsFarAsTaken(H2Frame.headers(attacker.newStream(), true, get("/")));
        }

        assertThat(attacker.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
        proxy.swap(SpecBuilder.webTo(endpoint.address()));
    }

    @Test
    void aClientThatCancelsNowAndThenIsServedOn() throws Exception {
        for (int i = 0; i < 150; i++) {
            int stream = attacker.begin("GET", "a.test", "/");
            attacker.send(H2Frame.reset(stream, H2Frame.CANCEL));
        }
        attacker.stillServes();
        proxy.runClock();

        assertThat(attacker.fetch("a.test", "/").text()).isEqualTo("fine");
    }

    /** Some browsers widen the window of each new stream. */
    @Test
    void fastScrollingLosesNoOtherRequest() throws Exception {
        int waiting = attacker.get("a.test", "/held");
        for (int round = 0; round < 50; round++) {
            List<Integer> pictures = new ArrayList<>();
            for (int i = 0; i < 17; i++) {
                pictures.add(attacker.get("a.test", "/held"));
                attacker.send(H2Frame.windowUpdate(pictures.get(i), 1), H2Frame.windowUpdate(0, 1));
            }
            attacker.stillServes();
            for (int picture : pictures) {
                attacker.send(H2Frame.reset(picture, H2Frame.CANCEL));
            }
        }
        attacker.stillServes();
        proxy.runClock();
        release.countDown();

        assertThat(attacker.response(waiting).text()).isEqualTo("fine");
        assertThat(attacker.fetch("a.test", "/").text()).isEqualTo("fine");
    }

    @Test
    void cancelledRequestsLeaveOnlyLimitedWorkAndALaterUploadSurvives() throws Exception {
        AtomicInteger begun = new AtomicInteger();
        RequestFilter counts = request -> {
            begun.incrementAndGet();
            return null;
        };
        proxy.swap(SpecBuilder.webTo(endpoint.address()).filters(counts).revision(2));
        long start = proxy.nanoTime();

        for (int i = 0; i < 900; i++) {
            attacker.send(H2Frame.reset(attacker.get("a.test", "/held"), H2Frame.CANCEL));
        }
        int upload = attacker.begin("POST", "a.test", "/");
        attacker.send(H2Frame.data(upload, true, (byte) 1)).stillServes();
        proxy.advance(Duration.ofMillis(250));

        assertThat(attacker.response(upload).text()).isEqualTo("fine");
        long quarterSeconds = 1 + (proxy.nanoTime() - start) / 250_000_000;
        assertThat((long) begun.get()).isLessThanOrEqualTo(128 * (1 + quarterSeconds));
    }

    /** Makes all requests wait in a filter, and counts them. */
    private AtomicInteger holdRequests() {
        AtomicInteger begun = new AtomicInteger();
        RequestFilter holds = request -> {
            if (request.info().target().equals("/held")) {
                begun.incrementAndGet();
                var unused = request.suspend(() -> {});
            }
            return null;
        };
        proxy.swap(SpecBuilder.webTo(endpoint.address()).filters(holds).revision(2));
        return begun;
    }

    private static List<Integer> openAllStreams(H2Client client) throws IOException {
        List<Integer> streams = new ArrayList<>();
        for (int i = 0; i < 128; i++) {
            streams.add(client.get("a.test", "/held"));
        }
        client.stillServes();
        return streams;
    }

    private void cancel(List<Integer> streams) throws IOException {
        attacker.send(streams.stream()
                .map(stream -> H2Frame.reset(stream, H2Frame.CANCEL))
                .toArray(H2Frame[]::new));
        attacker.stillServes();
    }

    @ParameterizedTest
    @CsvSource({"240, 128", "260, 256"})
    void onlyRequestsThatAreCancelledWithinAQuarterOfASecondDelayLaterOnes(int ageMillis, int expected)
            throws Exception {
        AtomicInteger begun = holdRequests();
        List<Integer> streams = openAllStreams(attacker);

        proxy.step(Duration.ofMillis(ageMillis));
        cancel(streams);
        openAllStreams(attacker);

        assertThat(begun).hasValue(expected);
    }

    @Test
    void cancelledRequestsStopCountingAsRunningWithinAQuarterOfASecond() throws Exception {
        AtomicInteger begun = holdRequests();
        cancel(openAllStreams(attacker));

        proxy.step(Duration.ofMillis(125));
        for (int i = 0; i < 128; i++) {
            cancel(List.of(attacker.get("a.test", "/held")));
        }

        assertThat(begun.get() - 128)
                .as("requests begun after half of that time")
                .isBetween(63, 65);
    }

    @ParameterizedTest
    @CsvSource({"990, true", "1010, false"})
    void onlyRequestsThatAreDroppedWithinASecondCountAsAFlood(int ageMillis, boolean flood) throws Exception {
        holdRequests();
        List<H2Client> dropped = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            dropped.add(proxy.with(H2Client.connect(proxy.web())));
            openAllStreams(dropped.get(i));
        }

        proxy.step(Duration.ofMillis(ageMillis));
        for (H2Client client : dropped) {
            client.close();
        }
        proxy.awaitNothingInFlight();

        if (flood) {
            attacker.get("a.test", "/");
            assertThat(attacker.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
        } else {
            assertThat(attacker.fetch("a.test", "/").text()).isEqualTo("fine");
        }
    }

    @Test
    void cve20258671MadeYouResetByWindowUpdatesOfZeroEndsTheConnection() throws Exception {
        boolean taken = true;
        for (int i = 0; i < FLOOD && taken; i++) {
            int stream = attacker.newStream();
            taken = attacker.sendAsFarAsTaken(
                    H2Frame.headers(stream, true, get("/held")), H2Frame.windowUpdate(stream, 0));
        }

        assertThat(attacker.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
        assertThat(endpoint.clientRequests()).isLessThan(300);
    }

    @Test
    void cve20258671MadeYouResetByMalformedTrailersEndsTheConnection() throws Exception {
        boolean taken = true;
        for (int i = 0; i < FLOOD && taken; i++) {
            int stream = attacker.newStream();
            taken = attacker.sendAsFarAsTaken(
                    H2Frame.headers(stream, false, get("/held")),
                    H2Frame.headers(stream, true, Hpack.block(":path: /x")));
        }

        assertThat(attacker.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve20258671MadeYouResetByWindowOverflowEndsTheConnection() throws Exception {
        boolean taken = true;
        for (int i = 0; i < FLOOD && taken; i++) {
            int stream = attacker.newStream();
            taken = attacker.sendAsFarAsTaken(
                    H2Frame.headers(stream, true, get("/held")), H2Frame.windowUpdate(stream, Integer.MAX_VALUE));
        }

        assertThat(attacker.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve202427316AContinuationFloodEndsTheConnection() throws Exception {
        int stream = attacker.newStream();
        attacker.send(H2Frame.of(H2Frame.HEADERS, 0, stream, get("/")));

        assertThat(flood(FLOOD, H2Frame.of(H2Frame.CONTINUATION, 0, stream, Hpack.block("x: y"))))
                .isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve202427316EmptyContinuationsEndTheConnection() throws Exception {
        int stream = attacker.newStream();
        attacker.send(H2Frame.of(H2Frame.HEADERS, 0, stream, get("/")));

        assertThat(flood(FLOOD, H2Frame.of(H2Frame.CONTINUATION, 0, stream))).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve202427316ABlockWithoutEndInLargeContinuationsIsBounded() throws Exception {
        int stream = attacker.newStream();
        attacker.send(H2Frame.of(H2Frame.HEADERS, 0, stream, get("/")));
        byte[] large = Hpack.block("x: " + "y".repeat(16_000));

        assertThat(flood(100, H2Frame.of(H2Frame.CONTINUATION, 0, stream, large)))
                .isIn(H2Frame.PROTOCOL_ERROR, H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve20199512APingFloodEndsTheConnection() throws Exception {
        assertThat(flood(FLOOD, H2Frame.ping(1))).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void aConnectionRegainsAHundredUselessFramesASecond() throws Exception {
        H2Frame useless = H2Frame.of(0x77, 0, 0, (byte) 1);
        attacker.send(Collections.nCopies(950, useless).toArray(H2Frame[]::new)).stillServes();

        proxy.step(Duration.ofSeconds(5));

        attacker.send(Collections.nCopies(500, useless).toArray(H2Frame[]::new)).stillServes();
        assertThat(flood(100, useless)).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve20199515ASettingsFloodEndsTheConnection() throws Exception {
        assertThat(flood(FLOOD, H2Frame.settings())).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve20199518EmptyDataFramesEndTheConnection() throws Exception {
        int stream = attacker.begin("POST", "a.test", "/held");

        assertThat(flood(FLOOD, H2Frame.data(stream, false))).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void dataFramesOfPaddingAloneEndTheConnection() throws Exception {
        int stream = attacker.begin("POST", "a.test", "/held");

        assertThat(flood(FLOOD, H2Frame.of(H2Frame.DATA, H2Frame.PADDED, stream, (byte) 0)))
                .isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve20199513APriorityFloodEndsTheConnection() throws Exception {
        assertThat(flood(FLOOD, H2Frame.of(H2Frame.PRIORITY, 0, 1, (byte) 0, (byte) 0, (byte) 0, (byte) 3, (byte) 7)))
                .isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void aWindowUpdateFloodEndsTheConnection() throws Exception {
        assertThat(flood(FLOOD, H2Frame.windowUpdate(0, 1))).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void aFloodOfFramesOfUnknownTypesEndsTheConnection() throws Exception {
        assertThat(flood(FLOOD, H2Frame.of(0x77, 0, 0, (byte) 1))).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void cve20199512AClientThatReadsNoAnswersHoldsNoMoreThanABound() throws Exception {
        H2Client deaf = proxy.with(H2Client.small(proxy.web())).answeringNothing();
        boolean taken = true;
        for (int i = 0; i < 20 * FLOOD && taken; i++) {
            taken = deaf.sendAsFarAsTaken(H2Frame.ping(i));
        }

        assertThat(deaf.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
    }

    @Test
    void anHpackBombIsAnsweredWith431AndTheConnectionGoesOn() throws Exception {
        // A field of 4,000 bytes goes into the table. Then 16,000 references of one byte each expand it to 64 MB.
        ByteArrayOutputStream bomb = new ByteArrayOutputStream();
        bomb.writeBytes(get("/"));
        bomb.write(0x40);
        Hpack.integer(bomb, 0, 7, 1);
        bomb.write('x');
        Hpack.integer(bomb, 0, 7, 4000);
        bomb.writeBytes(new byte[4000]);
        byte[] block = Arrays.copyOf(bomb.toByteArray(), 16_384);
        Arrays.fill(block, bomb.size(), block.length, (byte) (0x80 | 62));
        byte[] zeros = new byte[4000];
        Arrays.fill(zeros, (byte) 'z');
        System.arraycopy(zeros, 0, block, bomb.size() - 4000, 4000);
        for (int i = 0; i < 20; i++) {
            int stream = attacker.newStream();
            attacker.send(H2Frame.headers(stream, true, block));
            assertThat(attacker.response(stream).status()).isEqualTo(431);
        }

        assertThat(attacker.fetch("a.test", "/").text())
                .as("the table is in order")
                .isEqualTo("fine");
        assertThat(endpoint.clientRequests()).isLessThan(10);
    }

    @Test
    void tooManyOrTooLongFieldsAreAnsweredWith431() throws Exception {
        String[] many = new String[120];
        for (int i = 0; i < many.length; i++) {
            many[i] = "x-" + i + ": y";
        }
        assertThat(attacker.fetch("a.test", "/", many).status()).isEqualTo(431);
        int stream = attacker.newStream();
        byte[] block = Hpack.block(H2Client.request("GET", "a.test", "/", "x: " + "y".repeat(40_000)));
        attacker.send(
                H2Frame.of(H2Frame.HEADERS, H2Frame.END_STREAM, stream, Arrays.copyOfRange(block, 0, 16_000)),
                H2Frame.of(H2Frame.CONTINUATION, 0, stream, Arrays.copyOfRange(block, 16_000, 32_000)),
                H2Frame.of(
                        H2Frame.CONTINUATION,
                        H2Frame.END_HEADERS,
                        stream,
                        Arrays.copyOfRange(block, 32_000, block.length)));
        assertThat(attacker.response(stream).status()).isEqualTo(431);
        assertThat(attacker.fetch("a.test", "/").text()).isEqualTo("fine");
    }

    @Test
    void moreStreamsThanAreAllowedAreRefusedAndMayBeTriedAgain() throws Exception {
        int[] streams = new int[160];
        for (int i = 0; i < streams.length; i++) {
            streams[i] = attacker.get("a.test", "/held");
        }
        int refused = 0;
        for (int stream : Arrays.copyOfRange(streams, 128, 160)) {
            refused += attacker.response(stream).reset() == H2Frame.REFUSED_STREAM ? 1 : 0;
        }
        assertThat(refused).isEqualTo(32);
        release.countDown();
        for (int stream : Arrays.copyOfRange(streams, 0, 128)) {
            assertThat(attacker.response(stream).text()).isEqualTo("fine");
        }
        assertThat(attacker.fetch("a.test", "/").text()).isEqualTo("fine");
    }

    @Test
    void aTableLargerThanAllowedEndsTheConnection() throws Exception {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        Hpack.integer(block, 0x20, 5, 1 << 20);
        block.writeBytes(get("/"));
        attacker.send(H2Frame.headers(attacker.newStream(), true, block.toByteArray()));

        assertThat(attacker.ended()).isEqualTo(H2Frame.COMPRESSION_ERROR);
    }

    @Test
    void cve20199511WindowsGivenBackByteByByteEndTheConnection() throws Exception {
        HttpEndpoint large = proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, "x".repeat(100_000))));
        proxy.swap(SpecBuilder.webTo(large.address()));
        H2Client dribbler = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, 1))
                .keepingWindows();
        int stream = dribbler.get("a.test", "/");
        boolean taken = true;
        for (int i = 0; i < FLOOD && taken; i++) {
            taken = dribbler.sendAsFarAsTaken(H2Frame.windowUpdate(stream, 1));
        }

        assertThat(dribbler.ended()).isIn(H2Frame.ENHANCE_YOUR_CALM, -1);
        proxy.swap(SpecBuilder.webTo(endpoint.address()));
    }

    @Test
    @Tag(Part.TIMING)
    void aWindowThatIsNeverOpenedIsWaitedForOnlySoLong() throws Exception {
        HttpEndpoint large = proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, "x".repeat(100_000))));
        proxy.swap(SpecBuilder.webTo(large.address()).clientIdle(Duration.ofMillis(500)));
        H2Client miser = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, 0))
                .keepingWindows();

        assertThat(miser.response(miser.get("a.test", "/")).reset()).isEqualTo(H2Frame.CANCEL);
        proxy.swap(SpecBuilder.webTo(endpoint.address()));
        other = proxy.with(H2Client.connect(proxy.web()));
        proxy.awaitNothingInFlight();
    }

    @Test
    void aFieldBlockThatNeverEndsIsWaitedForOnlySoLong() throws Exception {
        H2Client slow = proxy.with(H2Client.connect(proxy.web()));
        slow.stillServes();
        proxy.swap(SpecBuilder.webTo(endpoint.address()).clientHeader(Duration.ofMillis(300)));
        proxy.runClock();
        slow.send(H2Frame.of(H2Frame.HEADERS, 0, 1, get("/")));

        assertThat(slow.ended()).isIn(H2Frame.NO_ERROR, -1);
        H2Client half = proxy.with(H2Client.silent(proxy.web(), 0)).answeringNothing();
        half.raw("PRI * HTTP/2.0\r\n\r\nSM".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        assertThat(half.ended()).isIn(H2Frame.NO_ERROR, -1);
    }

    @Test
    @Tag(Part.TIMING)
    void aPrefaceThatTricklesIsNoBetterThanOneThatStalls() throws Exception {
        proxy.swap(SpecBuilder.webTo(endpoint.address()).clientHeader(Duration.ofSeconds(1)));
        H2Client slow = proxy.with(H2Client.silent(proxy.web(), 0)).answeringNothing();
        // After these bytes, the connection is an HTTP/2 connection.
        slow.raw("PRI * HTTP/2.0\r\n\r\n".getBytes(US_ASCII));
        assertThat(endsBeforeAllIsSent(slow, "SM\r\n\r\n".getBytes(US_ASCII))).isTrue();

        H2Client ahead = proxy.with(H2Client.silent(proxy.web(), 0)).answeringNothing();
        // The head of a DATA frame. Data may be slow, but must not come before SETTINGS.
        ahead.preface().raw((byte) 0, (byte) 1, (byte) 0, (byte) H2Frame.DATA);
        assertThat(endsBeforeAllIsSent(ahead, new byte[6])).isTrue();
    }

    /** Sends single bytes slowly. Returns whether the connection ends before all are sent. */
    private static boolean endsBeforeAllIsSent(H2Client client, byte[] bytes) throws Exception {
        CompletableFuture<Integer> end = CompletableFuture.supplyAsync(() -> {
            try {
                return client.ended();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        for (byte each : bytes) {
            try {
                client.raw(each);
                end.get(700, TimeUnit.MILLISECONDS);
                return true;
            } catch (TimeoutException open) {
                // Time for the next byte.
            } catch (IOException closed) {
                return true;
            }
        }
        return false;
    }

    @Test
    void anIdleConnectionIsEndedWhateverPingsItSends() throws Exception {
        H2Client idle = proxy.with(H2Client.connect(proxy.web()));
        idle.stillServes();
        idle.send(H2Frame.ping(1));
        proxy.swap(SpecBuilder.webTo(endpoint.address()).clientIdle(Duration.ofMillis(400)));
        proxy.runClock();

        assertThat(idle.ended()).isEqualTo(H2Frame.NO_ERROR);
        proxy.swap(SpecBuilder.webTo(endpoint.address()));
        other = proxy.with(H2Client.connect(proxy.web()));
    }

    @Test
    @Tag(Part.TIMING)
    void aBodyThatStopsInTheMiddleIsWaitedForOnlySoLong() throws Exception {
        RecordingEndpoint recording = proxy.with(RecordingEndpoint.start());
        proxy.swap(SpecBuilder.webTo(recording.address()).clientIdle(Duration.ofMillis(500)));
        H2Client stopper = proxy.with(H2Client.connect(proxy.web()));
        int stream = stopper.begin("POST", "a.test", "/");
        stopper.send(H2Frame.data(stream, false, "half"));

        assertThat(stopper.response(stream).status()).isEqualTo(408);
        proxy.swap(SpecBuilder.webTo(endpoint.address()));
        other = proxy.with(H2Client.connect(proxy.web()));
    }
}
