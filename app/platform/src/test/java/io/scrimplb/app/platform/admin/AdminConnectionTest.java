package io.scrimplb.app.platform.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.app.platform.admin.AdminServer.AdminPipeline;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Deadlines and limits of connections, with a clock set by the test. */
class AdminConnectionTest {
    private static final Duration STEP = Duration.ofSeconds(10);
    private static final Duration IDLE = Duration.ofSeconds(75);

    private final AdminHandler handler = new AdminHandler(
            new Authentication(
                    null,
                    Caller.SOCKET,
                    List::of,
                    new FailedLoginLimiter(Runnable::run, System::nanoTime),
                    InstantSource.system()),
            null,
            new ResourceTable(List.of(
                    new ResourceTable.Page("GET", "/healthz", Access.READ, request -> Reply.text(200, "ok")),
                    new ResourceTable.Page(
                            "PUT",
                            "/thing",
                            Access.READ,
                            request -> Reply.text(201, new String(request.body(), StandardCharsets.UTF_8))))),
            Optional::empty,
            false);
    private AdminPipeline pipeline = new AdminPipeline(handler, AdminConnection.Timeouts.DEFAULT);
    private EmbeddedChannel connection = new Connection("192.0.2.1");

    private final class Connection extends EmbeddedChannel {
        private final String client;

        Connection(String client) {
            super(false, false);
            this.client = client;
            try {
                register();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
            // The first deadline starts when the handlers learn of the connection.
            freezeTime();
            pipeline().addLast(pipeline).fireChannelActive();
        }

        @Override
        protected SocketAddress remoteAddress0() {
            return new InetSocketAddress(client, 1234);
        }
    }

    @AfterEach
    void close() {
        connection.finishAndReleaseAll();
    }

    @Test
    void aSlowRequestHasADeadlineAsAWhole() {
        long steps = 10;
        for (int i = 1; i < steps; i++) {
            send("G");
            pass(STEP.dividedBy(steps));
        }
        assertThat(connection.isOpen()).isTrue();
        pass(STEP.dividedBy(steps));
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void aPauseOfTheProcessDoesNotUseUpTheDeadline() {
        jump(Duration.ofMinutes(1));
        send("GET /healthz HTTP/1.1\r\n\r\n");

        assertThat(received()).endsWith("ok\n");
    }

    @Test
    void otherMachinesTakeNoSlotsOfThisOne() {
        EmbeddedChannel local = new Connection("127.0.0.1");
        List<EmbeddedChannel> others = new ArrayList<>();
        for (int i = 0; i <= ConnectionLimits.MAX_REMOTE; i++) {
            others.add(new Connection("198.51.100." + i));
        }

        assertThat(local.isOpen()).isTrue();
        assertThat(connection.isOpen()).as("the oldest").isFalse();
        assertThat(others.stream().filter(EmbeddedChannel::isOpen)).hasSize(ConnectionLimits.MAX_REMOTE);
        others.forEach(EmbeddedChannel::finishAndReleaseAll);
        local.finishAndReleaseAll();
    }

    @Test
    void oneSourceCannotTakeAllSlots() {
        List<EmbeddedChannel> others = new ArrayList<>();
        for (int i = 0; i < ConnectionLimits.MAX_REMOTE; i++) {
            others.add(new Connection("198.51.100.1"));
        }

        assertThat(connection.isOpen()).isTrue();
        assertThat(others.stream().filter(EmbeddedChannel::isOpen)).hasSize(ConnectionLimits.MAX_REMOTE_PER_SOURCE);
        others.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    @Test
    void anIdleConnectionStaysOpenForAWhile() {
        send("GET /healthz HTTP/1.1\r\n\r\n");
        pass(IDLE.minusMillis(1));
        send("GET /healthz HTTP/1.1\r\n\r\n");
        pass(IDLE.minusMillis(1));
        assertThat(connection.isOpen()).isTrue();
        pass(Duration.ofMillis(1));
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void aRequestThatAProxyHasForwardedToTheSocketIsRefused() {
        send("PUT /thing HTTP/1.1\r\nX-Forwarded-For: 203.0.113.7\r\n\r\n");

        assertThat(received()).startsWith("HTTP/1.1 403");
    }

    @ParameterizedTest
    @CsvSource({
        "/healthz, 127.0.0.1, 200",
        "/healthz, 192.0.2.1, 401",
        "/metrics, 127.0.0.1, 401",
        "/metrics, 192.0.2.1, 401"
    })
    void onlyThisMachineReadsHealthWithoutAToken(String path, String client, int status) {
        var noToken = new Authentication(
                null,
                Caller.ANONYMOUS,
                List::of,
                new FailedLoginLimiter(Runnable::run, () -> 0),
                InstantSource.system());
        var page = new ResourceTable.Page("GET", path, Access.READ, request -> Reply.text(200, "ok"));
        connection.finishAndReleaseAll();
        pipeline = new AdminPipeline(
                new AdminHandler(noToken, null, new ResourceTable(List.of(page)), Optional::empty, false),
                AdminConnection.Timeouts.DEFAULT);
        connection = new Connection(client);

        send("GET " + path + " HTTP/1.1\r\n\r\n");

        assertThat(received()).startsWith("HTTP/1.1 " + status);
    }

    @Test
    void slowBodiesAreLimitedAndANewOneIsAlwaysServed() {
        String begin = "PUT /thing HTTP/1.1\r\nContent-Length: 5\r\n\r\nhell";
        send(begin);
        List<EmbeddedChannel> others = new ArrayList<>();
        for (int i = 0; i < ConnectionLimits.MAX_RECEIVING; i++) {
            EmbeddedChannel other = new Connection("198.51.100.1");
            other.writeInbound(Unpooled.copiedBuffer(begin, StandardCharsets.US_ASCII));
            others.add(other);
        }

        assertThat(connection.isOpen()).as("another client").isTrue();
        assertThat(others.get(0).isOpen()).as("the oldest of the busiest").isFalse();
        send("o");
        assertThat(received()).endsWith("hello\n");
        others.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    /** Everything that was sent to the client since the last call. */
    private String received() {
        StringBuilder text = new StringBuilder();
        for (ByteBuf part = connection.readOutbound(); part != null; part = connection.readOutbound()) {
            text.append(part.toString(StandardCharsets.US_ASCII));
            part.release();
        }
        return text.toString();
    }

    private void send(String bytes) {
        connection.writeInbound(Unpooled.copiedBuffer(bytes, StandardCharsets.US_ASCII));
    }

    /** Lets time pass while the process runs. */
    private void pass(Duration time) {
        for (long millis = 0; millis < time.toMillis(); millis++) {
            jump(Duration.ofMillis(1));
        }
    }

    private void jump(Duration time) {
        connection.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS);
        connection.runScheduledPendingTasks();
    }
}
