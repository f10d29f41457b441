package io.scrimplb.app.platform.admin;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Many clients that hold connections open as long as possible and connect again when they are closed. */
final class Crowd implements AutoCloseable {
    private static final long STEP_MILLIS = 50;
    /** Connections to open again in one step; 100 per second. */
    private static final int RETURNING = 5;

    enum Habit {
        SENDS_NOTHING,
        SENDS_A_BYTE_AT_A_TIME,
        READS_A_BYTE_AT_A_TIME
    }

    private final InetSocketAddress server;
    private final Habit habit;
    private final byte[] request;
    private int mayConnect;
    private final List<Member> members = new ArrayList<>();
    private final CountDownLatch allStarted = new CountDownLatch(1);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    /** @param request what each client sends; may be incomplete */
    Crowd(InetSocketAddress server, int size, Habit habit, String request) throws InterruptedException {
        this.server = server;
        this.habit = habit;
        this.request = request.getBytes(StandardCharsets.US_ASCII);
        for (int i = 0; i < size; i++) {
            members.add(new Member());
        }
        mayConnect = size;
        timer.scheduleWithFixedDelay(this::step, 0, STEP_MILLIS, TimeUnit.MILLISECONDS);
        allStarted.await();
    }

    private void step() {
        members.forEach(Member::step);
        mayConnect = RETURNING;
        allStarted.countDown();
    }

    private final class Member {
        private SocketChannel socket;
        private int sent;

        void step() {
            try {
                if (socket == null) {
                    if (mayConnect == 0) {
                        return;
                    }
                    mayConnect--;
                    socket = SocketChannel.open();
                    // With a small buffer, a client that does not read blocks the server soon.
                    socket.setOption(StandardSocketOptions.SO_RCVBUF, 4096);
                    socket.connect(server);
                    socket.configureBlocking(false);
                    sent = 0;
                }
                int upTo = switch (habit) {
                    case SENDS_NOTHING -> 0;
                    case SENDS_A_BYTE_AT_A_TIME -> Math.min(sent + 1, request.length - 1);
                    case READS_A_BYTE_AT_A_TIME -> request.length;
                };
                sent += socket.write(ByteBuffer.wrap(request, sent, upTo - sent));
                if (socket.read(ByteBuffer.allocate(1)) < 0) {
                    close();
                }
            } catch (IOException disconnected) {
                close();
            }
        }

        void close() {
            try {
                if (socket != null) {
                    socket.close();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            socket = null;
        }
    }

    @Override
    public void close() throws InterruptedException {
        timer.shutdownNow();
        timer.awaitTermination(5, TimeUnit.SECONDS);
        members.forEach(Member::close);
    }
}
