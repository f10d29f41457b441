package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.H2Client;
import io.scrimplb.proxy.partners.H2Frame;
import io.scrimplb.proxy.partners.Hpack;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.partners.WebSocketEndpoint;
import io.scrimplb.proxy.telemetry.AccessRecord;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Flow control, cancellation and the end of HTTP/2 connections. One stream must not affect the others. */
class Http2FlowTest {

    /** The window of each stream. */

    /** The whole frames that fit into the first window. */
    private static final int STREAM_WINDOW_BYTES = 64 * 1024;

    /** Delay of a simulated line. */
    private static final int ROUND_TRIP_MILLIS = 50;

    private static final int FRAME_BYTES = 16 * 1024;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private H2Client client(int... settings) {
        return proxy.with(H2Client.connect(proxy.web(), settings));
    }

    /** Sends until the peer is gone, and counts the bytes. */
    private static HttpEndpoint.Handler endless(AtomicLong sent, CountDownLatch gone) {
        return exchange -> {
            if (!exchange.target().equals("/endless")) {
                exchange.send(200, "quick");
                return;
            }
            exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 1000000000000\r\n\r\n");
            byte[] chunk = new byte[16 * 1024];
            try {
                while (true) {
                    exchange.out().write(chunk);
                    sent.addAndGet(chunk.length);
                }
            } catch (SocketException closed) {
                gone.countDown();
                exchange.closeAfterwards();
            }
        };
    }

    @Test
    void aStreamThatIsNotReadStopsItsEndpointAndNoOther() throws Exception {
        AtomicLong sent = new AtomicLong();
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(endless(sent, new CountDownLatch(1))));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client().keepingWindows();
        client.send(H2Frame.windowUpdate(0, 1 << 30));
        int slow = client.get("a.test", "/endless");

        long standing = Plateau.of(sent);

        assertThat(standing).as("bytes the endpoint got rid of").isLessThan(1 << 20);
        for (int i = 0; i < 20; i++) {
            assertThat(client.fetch("a.test", "/quick").text()).isEqualTo("quick");
        }
        client.send(H2Frame.windowUpdate(slow, 4 << 20));
        for (int read = 0; read < 3 << 20; ) {
            H2Frame frame = client.next();
            read += frame.is(H2Frame.DATA) && frame.stream() == slow ? frame.payload().length : 0;
        }
        await("the stream that is read again").until(() -> sent.get() > standing + (2 << 20));
    }

    @Test
    void pingsDoNotKeepAClientThatReadsNothing() throws Exception {
        CountDownLatch gone = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(endless(new AtomicLong(), gone)));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client deaf = proxy.with(H2Client.small(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, 1 << 30));
        deaf.send(H2Frame.windowUpdate(0, 1 << 30));
        deaf.get("a.test", "/endless");
        await().until(() -> endpoint.clientRequests() == 1);

        proxy.swap(SpecBuilder.webTo(endpoint.address()).clientIdle(Duration.ofMillis(500)));
        proxy.runClock();

        await("the end of the response").until(() -> {
            deaf.sendAsFarAsTaken(H2Frame.ping(1));
            return gone.getCount() == 0;
        });
    }

    @Test
    void aClientThatCancelsEndsWhatItsEndpointIsDoing() throws Exception {
        AtomicLong sent = new AtomicLong();
        CountDownLatch gone = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(endless(sent, gone)));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        int stream = client.get("a.test", "/endless");
        client.next(H2Frame.DATA, stream);

        client.send(H2Frame.reset(stream, H2Frame.CANCEL));

        assertThat(gone.await(PATIENCE_MILLIS, java.util.concurrent.TimeUnit.MILLISECONDS))
                .isTrue();
        proxy.awaitNothingInFlight();
        assertThat(client.fetch("a.test", "/quick").text()).isEqualTo("quick");
    }

    @Test
    void aClientThatVanishesEndsAllThatItAskedFor() throws Exception {
        AtomicLong sent = new AtomicLong();
        CountDownLatch gone = new CountDownLatch(3);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(endless(sent, gone)));
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        for (int i = 0; i < 3; i++) {
            client.next(H2Frame.DATA, client.get("a.test", "/endless"));
        }

        client.abort();

        assertThat(gone.await(PATIENCE_MILLIS, java.util.concurrent.TimeUnit.MILLISECONDS))
                .isTrue();
        for (int i = 0; i < 3; i++) {
            assertThat(log.next().error()).isEqualTo(ErrorCause.CLIENT_ABORTED);
        }
        proxy.awaitNothingInFlight();
    }

    @Test
    void aResponseThatIsCutIsAResetAndTheConnectionGoesOn() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            if (exchange.target().equals("/cut")) {
                exchange.raw("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf");
                exchange.closeAfterwards();
            } else {
                exchange.send(200, "whole");
            }
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();

        H2Client.Response cut = client.fetch("a.test", "/cut");

        assertThat(cut.text()).isEqualTo("half");
        assertThat(cut.reset()).isEqualTo(H2Frame.INTERNAL_ERROR);
        assertThat(client.fetch("a.test", "/").text()).isEqualTo("whole");
    }

    @Test
    void aWholeAnswerToHalfARequestIsFollowedByAResetWithoutError() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.send(413, "too much");
            exchange.closeAfterwards();
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        int stream = client.begin("POST", "a.test", "/");
        client.send(H2Frame.data(stream, false, "the first of much"));

        H2Client.Response response = client.response(stream);

        assertThat(response.status()).isEqualTo(413);
        assertThat(response.text()).isEqualTo("too much");
        proxy.runClock();
        assertThat(client.next(H2Frame.RST_STREAM, stream).errorCode()).isEqualTo(H2Frame.NO_ERROR);
        assertThat(client.fetch("a.test", "/").status()).isEqualTo(413);
    }

    @Test
    void whatIsUnderWayOfUploadsThatWereAnsweredEarlyIsIgnored() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.send(413, "too much");
            exchange.closeAfterwards();
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        proxy.runClock();
        List<Integer> streams = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            int stream = client.begin("POST", "a.test", "/");
            assertThat(client.response(stream).status()).isEqualTo(413);
            streams.add(stream);
        }
        for (int stream : streams) {
            client.next(H2Frame.RST_STREAM, stream);
            for (int part = 0; part < 20; part++) {
                client.send(H2Frame.data(stream, false, new byte[1000]));
            }
            client.send(H2Frame.headers(stream, true, Hpack.block("x-sum: 1")));
            client.stillServes();
        }

        assertThat(client.fetch("a.test", "/").status()).isEqualTo(413);
        assertThat(client.silentFor(Duration.ofMillis(200))).isTrue();
    }

    @Test
    void uploadsThatStandStillLeaveTheWindowToOthers() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.startWithSmallBuffers(exchange -> {
            if (exchange.target().equals("/stalled")) {
                try {
                    release.await();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
            long size = exchange.body().transferTo(java.io.OutputStream.nullOutputStream());
            exchange.send(200, Long.toString(size));
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        client.stillServes();
        byte[] chunk = new byte[16 * 1024];
        int[] stalled = new int[24];
        for (int i = 0; i < stalled.length; i++) {
            stalled[i] = client.begin("POST", "a.test", "/stalled");
        }
        long connectionWindow = 65_535;
        long[] windows = new long[stalled.length];
        java.util.Arrays.fill(windows, STREAM_WINDOW_BYTES);
        for (int i = 0; i < stalled.length; i++) {
            while (windows[i] >= chunk.length) {
                while (connectionWindow < chunk.length) {
                    H2Frame frame = client.next(H2Frame.WINDOW_UPDATE, 0);
                    connectionWindow += frame.number();
                }
                client.send(H2Frame.data(stalled[i], false, chunk));
                windows[i] -= chunk.length;
                connectionWindow -= chunk.length;
            }
        }

        int quick = client.begin("POST", "a.test", "/quick");
        client.send(H2Frame.data(quick, true, "some data"));
        assertThat(client.response(quick).text()).isEqualTo("9");

        release.countDown();
        for (int stream : stalled) {
            client.send(H2Frame.data(stream, true));
            assertThat(client.response(stream).text()).isEqualTo(String.valueOf(STREAM_WINDOW_BYTES));
        }
    }

    @Test
    @Tag(Part.TIMING)
    void theWindowOfAFastUploadFromFarAwayGrows() throws Exception {
        proxy.inRealTime();
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(
                200, String.valueOf(exchange.body().transferTo(java.io.OutputStream.nullOutputStream())))));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        client.answeringNothing().stillServes();
        Thread.sleep(ROUND_TRIP_MILLIS);
        client.send(H2Frame.of(H2Frame.SETTINGS, H2Frame.ACK, 0));
        int upload = client.begin("POST", "a.test", "/");
        H2Frame part = H2Frame.data(upload, false, new byte[FRAME_BYTES]);
        long window = STREAM_WINDOW_BYTES;
        long sent = 0;

        while (window < 8 * STREAM_WINDOW_BYTES) {
            for (; window >= FRAME_BYTES; window -= FRAME_BYTES) {
                client.send(part);
                sent += FRAME_BYTES;
            }
            Thread.sleep(ROUND_TRIP_MILLIS);
            client.send(H2Frame.ping(0));
            for (H2Frame frame = client.next(); !frame.is(H2Frame.PING); frame = client.next()) {
                window += frame.is(H2Frame.WINDOW_UPDATE) && frame.stream() == upload ? frame.number() : 0;
            }
        }

        client.send(H2Frame.data(upload, true));
        assertThat(client.response(upload).text()).isEqualTo(String.valueOf(sent));
    }

    @Test
    void theWindowOfANearClientGrows() throws Exception {
        assertThat(creditAfterUpload(1 << 20)).isGreaterThan(STREAM_WINDOW_BYTES);
    }

    /** That version announces a window of 32 MiB, whatever its user agent is. */
    @Test
    void theWindowOfANearLibcurl788StaysSmall() throws Exception {
        assertThat(creditAfterUpload(32 << 20)).isLessThanOrEqualTo(STREAM_WINDOW_BYTES);
    }

    /** Returns how much a client may send once the endpoint has read the first 384 KB of its upload. */
    private long creditAfterUpload(int announcedWindowBytes) throws Exception {
        int frames = 24;
        Semaphore read = new Semaphore(0);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            while (exchange.body().readNBytes(FRAME_BYTES).length > 0) {
                read.release();
            }
            exchange.send(200, "read");
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = proxy.with(H2Client.connect(proxy.web(), H2Frame.INITIAL_WINDOW_SIZE, announcedWindowBytes));
        int upload = client.begin("POST", "a.test", "/");
        long credit = STREAM_WINDOW_BYTES;
        for (int i = 0; i < frames; i++) {
            client.send(H2Frame.data(upload, false, new byte[FRAME_BYTES]));
            credit -= FRAME_BYTES;
            assertThat(read.tryAcquire(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
            client.send(H2Frame.ping(0));
            for (H2Frame frame = client.next(); !frame.is(H2Frame.PING); frame = client.next()) {
                credit += frame.is(H2Frame.WINDOW_UPDATE) && frame.stream() == upload ? frame.number() : 0;
            }
        }
        client.send(H2Frame.data(upload, true));
        assertThat(client.response(upload).text()).isEqualTo("read");
        return credit;
    }

    /** Sends a full window and one more frame to an endpoint that reads nothing, so that no window is returned. */
    private static H2Frame overrun(H2Client client) throws IOException {
        int stream = client.begin("POST", "silent.test", "/");
        for (int sent = 0; sent <= STREAM_WINDOW_BYTES; sent += FRAME_BYTES) {
            client.sendAsFarAsTaken(H2Frame.data(stream, false, new byte[FRAME_BYTES]));
        }
        H2Frame end = client.nextOf(stream);
        while (end.is(H2Frame.WINDOW_UPDATE)) {
            end = client.nextOf(stream);
        }
        return end;
    }

    @Test
    void dataBeyondTheWindowEndsTheStreamOrTheConnection() throws Exception {
        SilentAddress silent = proxy.with(SilentAddress.open());
        proxy.start(SpecBuilder.webTo(silent.address()).connect(NEVER));

        assertThat(overrun(client()).errorCode()).isEqualTo(H2Frame.FLOW_CONTROL_ERROR);
    }

    @Test
    void streamsThatOverrunTheirWindowsTakeNothingFromTheConnections() throws Exception {
        SilentAddress silent = proxy.with(SilentAddress.open());
        HttpEndpoint live = proxy.with(HttpEndpoint.start(
                exchange -> exchange.send(200, String.valueOf(exchange.body().readAllBytes().length))));
        proxy.start(SpecBuilder.webTo(live.address())
                .connect(NEVER)
                .upstream("silent", silent.address())
                .route("silent.test", "/", "silent"));
        H2Client client = client();

        // The frames beyond the windows are together more than the connection's window of 512 KiB.
        for (int i = 0; i < 40; i++) {
            H2Frame end = overrun(client);
            assertThat(end.is(H2Frame.RST_STREAM)).as(end.toString()).isTrue();
        }

        int stream = client.begin("POST", "a.test", "/");
        for (int sent = 0; sent < STREAM_WINDOW_BYTES; sent += FRAME_BYTES) {
            client.send(H2Frame.data(stream, sent + FRAME_BYTES == STREAM_WINDOW_BYTES, new byte[FRAME_BYTES]));
        }
        assertThat(client.response(stream).text()).isEqualTo(String.valueOf(STREAM_WINDOW_BYTES));
    }

    @Test
    void aRetiredListenerLetsStreamsEndAndSaysWhichWereTheLast() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        CountDownLatch arrived = new CountDownLatch(1);
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            arrived.countDown();
            try {
                release.await();
            } catch (InterruptedException e) {
                throw new IOException(e);
            }
            exchange.send(200, "late");
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client().answeringNothing();
        int stream = client.get("a.test", "/");
        assertThat(arrived.await(PATIENCE_MILLIS, java.util.concurrent.TimeUnit.MILLISECONDS))
                .isTrue();

        proxy.swap(SpecBuilder.bare().upstream("app", endpoint.address()));

        H2Frame first = client.next(H2Frame.GOAWAY, 0);
        assertThat(first.number()).isEqualTo(Integer.MAX_VALUE);
        assertThat(first.errorCode()).isEqualTo(H2Frame.NO_ERROR);
        proxy.runClock();
        H2Frame second = client.next(H2Frame.GOAWAY, 0);
        assertThat(second.number()).isEqualTo(stream);
        release.countDown();
        assertThat(client.response(stream).text()).isEqualTo("late");
        assertThat(client.ended()).isIn(H2Frame.NO_ERROR, -1);
    }

    private int upgrade(H2Client client, String path) throws IOException {
        int stream = client.newStream();
        client.send(H2Frame.headers(
                stream,
                false,
                Hpack.block(
                        ":method: CONNECT",
                        ":protocol: websocket",
                        ":scheme: http",
                        ":authority: a.test",
                        ":path: " + path,
                        "sec-websocket-version: 13")));
        return stream;
    }

    @Test
    void rfc8441AWebSocketPassesOverAStream() throws Exception {
        WebSocketEndpoint endpoint = proxy.with(new WebSocketEndpoint());
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        H2Frame settings = client.next(H2Frame.SETTINGS, 0);
        assertThat(settings.setting(8, 0))
                .as("SETTINGS_ENABLE_CONNECT_PROTOCOL")
                .isEqualTo(1);

        int stream = upgrade(client, "/chat");
        java.util.List<String> head = client.fields(client.next(H2Frame.HEADERS, stream));
        assertThat(head).contains(":status: 200").noneMatch(field -> field.startsWith("sec-websocket-accept"));
        // A masked text frame, "hi".
        byte[] mask = {1, 2, 3, 4};
        client.send(H2Frame.data(
                stream, false, (byte) 0x81, (byte) 0x82, mask[0], mask[1], mask[2], mask[3], (byte) ('h' ^ 1), (byte)
                        ('i' ^ 2)));
        byte[] echo = client.next(H2Frame.DATA, stream).payload();
        assertThat(new String(echo, java.nio.charset.StandardCharsets.ISO_8859_1))
                .contains("hi");

        client.send(H2Frame.data(stream, true));
        H2Frame end = client.nextOf(stream);
        while (!end.endsStream() && !end.is(H2Frame.RST_STREAM)) {
            end = client.nextOf(stream);
        }
        proxy.awaitNothingInFlight();
    }

    @Test
    void rfc8441WhatTheEndpointSendsWithItsHandshakeIsNotLost() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> {
            exchange.raw("HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n"
                    + "Sec-WebSocket-Accept: "
                    + WebSocketEndpoint.accept(exchange.head().value("Sec-WebSocket-Key"))
                    + "\r\n\r\ngreeting");
            exchange.connectionEnded();
            exchange.closeAfterwards();
        }));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();
        int stream = upgrade(client, "/");

        assertThat(client.next(H2Frame.DATA, stream).payload()).isEqualTo("greeting".getBytes());
        client.send(H2Frame.reset(stream, H2Frame.CANCEL));
        proxy.awaitNothingInFlight();
    }

    @Test
    void rfc8441AnEndpointThatRefusesAWebSocketIsHeard() throws Exception {
        HttpEndpoint endpoint = proxy.with(
                HttpEndpoint.start(exchange -> exchange.send(exchange.target().equals("/ok") ? 200 : 403, "no")));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();

        assertThat(client.response(upgrade(client, "/")).status()).isEqualTo(403);
        assertThat(client.response(upgrade(client, "/ok")).status())
                .as("200 would be an open tunnel")
                .isEqualTo(502);
        assertThat(client.fetch("a.test", "/").status()).isEqualTo(403);
    }

    @Test
    void rfc8441AnAnswerThatIsNoHandshakeIsAccountedAsTheClientSawIt() throws Exception {
        HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(200, "no")));
        RecordingAccessLog log = proxy.logged();
        proxy.start(SpecBuilder.webTo(endpoint.address()));

        H2Client client = client();
        H2Client.Response response = client.response(upgrade(client, "/"));

        assertThat(response.status()).isEqualTo(502);
        assertThat(response.value("x-scrimp-error")).isEqualTo("bad-response");
        AccessRecord refused = log.next();
        assertThat(refused.status()).isEqualTo(502);
        assertThat(refused.error()).isEqualTo(ErrorCause.BAD_RESPONSE);
        proxy.awaitNothingInFlight();
    }

    @Test
    void rfc8441AWrongAnswerToTheKeyIsNoWebSocket() throws Exception {
        HttpEndpoint endpoint = proxy.with(
                HttpEndpoint.start(
                        exchange -> exchange.raw(
                                "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: AAAA\r\n\r\n")));
        proxy.start(SpecBuilder.webTo(endpoint.address()));
        H2Client client = client();

        assertThat(client.response(upgrade(client, "/")).reset()).isEqualTo(H2Frame.INTERNAL_ERROR);
        proxy.awaitNothingInFlight();
    }

    /** libcurl 7.88, and so the git of Debian 12, repeats data if its socket is full. */
    @Test
    void theFirstWindowFitsIntoTheSocketOfAClient() throws Exception {
        proxy.start(SpecBuilder.web());

        H2Frame settings = client().next(H2Frame.SETTINGS, 0);

        assertThat(settings.setting(H2Frame.INITIAL_WINDOW_SIZE, 0)).isBetween(64 * 1024L, 70 * 1024L);
    }
}
