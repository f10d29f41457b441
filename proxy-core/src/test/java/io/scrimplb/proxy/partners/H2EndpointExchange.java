package io.scrimplb.proxy.partners;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** A request at an {@link H2Endpoint}, and methods to respond. Only used by the stream's thread, except where noted. */
public final class H2EndpointExchange {
    /** Instead of an error code, if the whole connection ended. */
    public static final int CONNECTION_ENDED = -1;

    private static final int MAX_DATA = 16_384;

    private final H2Endpoint.Connection connection;
    private final int stream;
    private final int number;
    private final List<String> fields;
    private final Deque<byte[]> received = new ArrayDeque<>();
    private final CountDownLatch reset = new CountDownLatch(1);
    private volatile int resetCode = Integer.MIN_VALUE;
    private volatile boolean answered;
    private boolean requestEnded;
    private boolean bodiless;
    private Runnable onReset = () -> {};
    private List<String> trailers = List.of();

    /** Guarded by the connection's windows. */
    long window;

    H2EndpointExchange(H2Endpoint.Connection connection, int stream, int number, List<String> fields, long window) {
        this.connection = connection;
        this.stream = stream;
        this.number = number;
        this.fields = fields;
        this.window = window;
    }

    // ---- The request

    /** All fields as {@code name: value}, pseudo-header fields first. */
    public List<String> fields() {
        return fields;
    }

    public List<String> all(String name) {
        return fields.stream()
                .filter(field -> field.startsWith(name + ": "))
                .map(field -> field.substring(name.length() + 2))
                .toList();
    }

    /** The value of a required field. */
    public String value(String name) {
        return all(name).stream().findFirst().orElseThrow(() -> new AssertionError("no " + name + " in " + fields));
    }

    public String method() {
        return value(":method");
    }

    public String path() {
        return value(":path");
    }

    public int stream() {
        return stream;
    }

    /** Number of the connection, from 1. */
    public int connection() {
        return connection.number();
    }

    /** Number of the request on its connection, from 1. */
    public int number() {
        return number;
    }

    /** The PROXY protocol line at the start of the connection. */
    public String proxyLine() {
        return connection.proxyLine();
    }

    /** The request's data. Reading returns the flow-control window. */
    public InputStream body() {
        return new InputStream() {
            private byte[] part = new byte[0];
            private int at;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                if (length == 0) {
                    return 0;
                }
                if (at == part.length) {
                    byte[] next = await();
                    if (next == null) {
                        return -1;
                    }
                    part = next;
                    at = 0;
                    connection.send(H2Frame.windowUpdate(stream, next.length));
                }
                int count = Math.min(length, part.length - at);
                System.arraycopy(part, at, into, offset, count);
                at += count;
                return count;
            }
        };
    }

    private byte[] await() throws IOException {
        synchronized (received) {
            while (received.isEmpty() && !requestEnded) {
                if (resetCode != Integer.MIN_VALUE) {
                    throw new IOException("the stream was reset");
                }
                try {
                    received.wait();
                } catch (InterruptedException e) {
                    throw new IOException(e);
                }
            }
            return received.poll();
        }
    }

    /** Whether the request ended with its head. */
    public boolean bodiless() {
        return bodiless;
    }

    /** Runs {@code action} when the peer resets the stream, or now if it already did. */
    public void onReset(Runnable action) {
        synchronized (received) {
            onReset = action;
            if (isAlive()) {
                return;
            }
        }
        action.run();
    }

    /** The request's trailers. Read the body first. */
    public List<String> trailers() {
        synchronized (received) {
            return trailers;
        }
    }

    /** Waits for the reset of the stream and returns its error code, or {@link #CONNECTION_ENDED}. */
    public int awaitReset() throws IOException {
        try {
            reset.await();
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
        return resetCode;
    }

    // ---- The response

    /** Responds with a Content-Length. */
    public void send(int status, String text, String... more) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        byte[] length = Hpack.field("content-length", String.valueOf(bytes.length));
        boolean bodiless = method().equals("HEAD") || bytes.length == 0;
        byte[] block = Hpack.concat(Hpack.block(":status: " + status), Hpack.block(more), length);
        answered |= bodiless;
        connection.send(H2Frame.headers(stream, bodiless, block));
        if (!bodiless) {
            data(bytes, true);
        }
    }

    /** Sends a HEADERS frame with these fields. */
    public void headers(boolean last, String... more) throws IOException {
        answered |= last;
        connection.send(H2Frame.headers(stream, last, Hpack.block(more)));
    }

    /** Sends DATA frames as the windows allow. */
    public void data(byte[] bytes, boolean last) throws IOException {
        int at = 0;
        do {
            int wanted = Math.min(MAX_DATA, bytes.length - at);
            int count = wanted == 0 ? 0 : connection.takeWindow(this, wanted);
            byte[] part = ByteBuffer.allocate(count).put(bytes, at, count).array();
            at += count;
            boolean end = last && at == bytes.length;
            answered |= end;
            connection.send(H2Frame.data(stream, end, part));
        } while (at < bytes.length);
    }

    public void data(String text, boolean last) throws IOException {
        data(text.getBytes(StandardCharsets.ISO_8859_1), last);
    }

    /** Sends DATA frames as the windows allow. */
    public OutputStream out() {
        return new OutputStream() {
            @Override
            public void write(int b) throws IOException {
                data(new byte[] {(byte) b}, false);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                data(ByteBuffer.allocate(length).put(bytes, offset, length).array(), false);
            }
        };
    }

    /** Sends frames unchanged. */
    public void raw(H2Frame... frames) throws IOException {
        connection.send(frames);
    }

    public void reset(int code) throws IOException {
        answered = true;
        connection.send(H2Frame.reset(stream, code));
    }

    /** Announces that only streams up to {@code lastStream} will be served. */
    public void goAway(int lastStream, int code) throws IOException {
        byte[] payload = ByteBuffer.allocate(8).putInt(lastStream).putInt(code).array();
        connection.send(H2Frame.of(H2Frame.GOAWAY, 0, 0, payload));
    }

    /** Closes the connection after everything was sent. */
    public void closeConnection() throws IOException {
        connection.socket().shutdownOutput();
    }

    // ---- Called by the connection, on its thread

    void data(H2Frame frame) {
        synchronized (received) {
            if (frame.payload().length > 0) {
                received.add(frame.payload());
            }
            requestEnded |= frame.endsStream();
            received.notifyAll();
        }
    }

    void trailers(List<String> lines) {
        synchronized (received) {
            trailers = lines;
            ended();
        }
    }

    void endsWithHead() {
        bodiless = true;
        ended();
    }

    private void ended() {
        synchronized (received) {
            requestEnded = true;
            received.notifyAll();
        }
    }

    void resetByPeer(int code) {
        Runnable action;
        synchronized (received) {
            if (resetCode == Integer.MIN_VALUE) {
                resetCode = code;
            }
            received.notifyAll();
            action = onReset;
        }
        reset.countDown();
        connection.wake();
        action.run();
    }

    boolean isAlive() {
        return resetCode == Integer.MIN_VALUE;
    }

    boolean isOpen() {
        return isAlive() && !answered;
    }
}
