package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Records every byte it receives, for each connection. Responds to each complete request with the next of its raw responses, and
 * repeats the last one.
 */
public final class RecordingEndpoint implements AutoCloseable {
    /** A complete request. */
    public record Recorded(int connection, MessageHead head, byte[] body, List<String> trailers) {
        public String text() {
            return new String(body, StandardCharsets.ISO_8859_1);
        }
    }

    /** A plain response. */
    public static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

    private final AcceptingSocket accepting;
    private final List<String> script;
    private final BlockingQueue<Recorded> arrivals = new LinkedBlockingQueue<>();
    private static final byte[] FINE =
            "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1);

    private final List<Recorded> requests = new CopyOnWriteArrayList<>();
    private final List<String> unreadable = new CopyOnWriteArrayList<>();
    private final Map<Integer, RecordedInput> bytes = new ConcurrentHashMap<>();
    private final AtomicLong received = new AtomicLong();
    private final boolean closeAfterResponse;

    private RecordingEndpoint(List<String> script, boolean closeAfterResponse) {
        this.script = script;
        this.closeAfterResponse = closeAfterResponse;
        this.accepting = AcceptingSocket.start("RecordingEndpoint", this::serve);
    }

    /** Answers 200 with {@code ok}. */
    public static RecordingEndpoint start() {
        return answering(OK);
    }

    public static RecordingEndpoint answering(String... responses) {
        return new RecordingEndpoint(List.of(responses), false);
    }

    /** Sends the response and closes. That ends a response without a length, and cuts off one with a length. */
    public static RecordingEndpoint answeringAndClosing(String... responses) {
        return new RecordingEndpoint(List.of(responses), true);
    }

    public InetSocketAddress address() {
        return accepting.address();
    }

    public int open() {
        return accepting.open();
    }

    /** Number of bytes received, including incomplete requests. */
    public long bytesReceived() {
        return received.get();
    }

    /** All bytes of a connection, numbered from 1. */
    public String raw(int connection) {
        RecordedInput recorded = bytes.get(connection);
        return recorded == null ? "" : recorded.text();
    }

    /** All complete requests. */
    public List<Recorded> requests() {
        return List.copyOf(requests);
    }

    /** The next complete request that was not taken yet. Fails after {@code PATIENCE}. */
    public Recorded next() throws InterruptedException {
        Recorded recorded = arrivals.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        if (recorded == null) {
            throw new AssertionError("the endpoint got no whole request; raw: <" + raw(accepting.accepted()) + ">");
        }
        return recorded;
    }

    /** Bytes that could not be read as a request. A proxy must not forward any. */
    public List<String> unreadable() {
        return List.copyOf(unreadable);
    }

    private void serve(Socket socket, int connection) throws IOException {
        try {
            serveRequests(socket, connection);
        } catch (EOFException | SocketException ended) {
            // The client left during its request.
            throw ended;
        } catch (IOException | RuntimeException fault) {
            unreadable.add(fault + " in <" + raw(connection) + ">");
            throw fault;
        }
    }

    private void serveRequests(Socket socket, int connection) throws IOException {
        RecordedInput recorded = new RecordedInput(socket.getInputStream(), received);
        bytes.put(connection, recorded);
        WireReader reader = new WireReader(recorded);
        while (true) {
            Optional<MessageHead> head = reader.head();
            if (head.isEmpty()) {
                return;
            }
            ReceivedBody body = ReceivedBody.ofRequest(head.get(), reader);
            byte[] content = body.readAllBytes();
            if (head.get().isCheck()) {
                socket.getOutputStream().write(FINE);
                return;
            }
            Recorded request = new Recorded(connection, head.get(), content, body.trailers());
            int index;
            synchronized (requests) {
                index = requests.size();
                requests.add(request);
            }
            arrivals.add(request);
            String response = script.get(Math.min(index, script.size() - 1));
            socket.getOutputStream().write(response.getBytes(StandardCharsets.ISO_8859_1));
            if (closeAfterResponse) {
                return;
            }
        }
    }

    @Override
    public void close() {
        accepting.close();
    }
}
