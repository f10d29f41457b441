package io.scrimplb.app.platform.process.handover;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.process.handover.HandoverException.Kind;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A connection between the running process and its replacement, carrying one JSON object per line. Not thread-safe. */
final class HandoverConnection implements AutoCloseable {
    static final int PROTOCOL = 1;

    static final String TYPE = "type";
    static final String HELLO = "hello";
    static final String WELCOME = "welcome";
    static final String HOLDS = "holds";
    static final String SOCKETS = "sockets";
    static final String RELEASE = "release";
    static final String RELEASED = "released";
    static final String READY = "ready";
    static final String GOODBYE = "goodbye";
    static final String SERVING = "serving";
    static final String WAKE = "wake";
    static final String ABORT = "abort";
    static final String REASON = "reason";

    /**
     * Maximum message size. The largest messages list the listeners and UDP flows being handed over, at about 60 bytes
     * per listener and 100 bytes per flow.
     */
    private static final int MAX_BYTES = 4 << 20;

    private static final int READ_BYTES = 4096;
    private static final Duration WRITE_LIMIT = Duration.ofSeconds(5);
    private static final Logger log = LoggerFactory.getLogger(HandoverConnection.class);

    private final SocketChannel channel;
    private final Selector selector;
    private final ByteBuffer received = ByteBuffer.allocate(READ_BYTES).flip();

    HandoverConnection(SocketChannel channel) throws IOException {
        this.channel = channel;
        this.selector = Selector.open();
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ);
    }

    /**
     * Returns whether the other process runs as the same user as this process.
     *
     * @param own any file that this process created; its owner tells us which user we run as
     */
    boolean isSameUser(Path own) throws IOException {
        return channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user().equals(Files.getOwner(own));
    }

    void send(String type) throws HandoverException {
        send(type, Map.of());
    }

    /** @param fields a record or a map */
    void send(String type, Object fields) throws HandoverException {
        ObjectNode message = Json.object().put(TYPE, type).setAll(Json.tree(fields));
        ByteBuffer bytes = ByteBuffer.wrap((Json.text(message) + "\n").getBytes(StandardCharsets.UTF_8));
        TimeLimit deadline = new TimeLimit(WRITE_LIMIT);
        try {
            while (bytes.hasRemaining()) {
                if (channel.write(bytes) == 0) {
                    if (deadline.isOver()) {
                        throw new HandoverException(
                                Kind.SILENT, "the other process is not reading from the connection");
                    }
                    Thread.onSpinWait();
                }
            }
        } catch (IOException e) {
            throw gone(e);
        }
    }

    /** Tells the other process why the handover is aborted, if it is still connected. */
    void abort(String reason) {
        try {
            send(ABORT, Map.of(REASON, reason));
        } catch (HandoverException e) {
            log.debug("cannot notify the other process that the handover was cancelled: {}", e.getMessage());
        }
    }

    /**
     * Waits for a message of the given type.
     *
     * @throws HandoverException if a different message arrives, or none arrives in time
     */
    JsonNode receive(String type, Duration limit) throws HandoverException {
        return receive(List.of(type), limit);
    }

    /** Waits for a message of the given type, and returns its fields. */
    <T> T receive(String type, Class<T> fields, Duration limit) throws HandoverException {
        return bind(receive(type, limit), fields);
    }

    static <T> T bind(JsonNode message, Class<T> fields) throws HandoverException {
        try {
            return Json.read(message, fields);
        } catch (IllegalArgumentException e) {
            throw new HandoverException(Kind.SILENT, "its message is not valid (" + e.getMessage() + ")");
        }
    }

    /** Waits for a message of any of the given types. See {@link #receive(String, Duration)}. */
    JsonNode receive(List<String> types, Duration limit) throws HandoverException {
        JsonNode message = parse(line(limit));
        String found = message.path(TYPE).asText();
        if (found.equals(ABORT)) {
            throw new HandoverException(Kind.REFUSED, message.path(REASON).asText("no reason given"));
        }
        if (!types.contains(found)) {
            throw new HandoverException(Kind.SILENT, "it sent \"" + found + "\" instead of \"" + types.get(0) + "\"");
        }
        return message;
    }

    /** Returns whether the other process appears to be still connected. Does not block. */
    boolean isOpen() {
        if (received.hasRemaining()) {
            return true;
        }
        received.clear();
        try {
            return channel.read(received) >= 0;
        } catch (IOException e) {
            return false;
        } finally {
            received.flip();
        }
    }

    private JsonNode parse(String line) throws HandoverException {
        try {
            return Json.parse(line);
        } catch (JsonProcessingException e) {
            throw new HandoverException(Kind.SILENT, "its message is not valid JSON");
        }
    }

    private String line(Duration limit) throws HandoverException {
        TimeLimit deadline = new TimeLimit(limit);
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        while (line.size() < MAX_BYTES) {
            while (received.hasRemaining()) {
                byte next = received.get();
                if (next == '\n') {
                    return line.toString(StandardCharsets.UTF_8);
                }
                line.write(next);
            }
            fill(deadline, limit);
        }
        throw new HandoverException(Kind.SILENT, "its message is too long");
    }

    private void fill(TimeLimit deadline, Duration limit) throws HandoverException {
        try {
            received.clear();
            int count = channel.read(received);
            while (count == 0) {
                if (deadline.isOver()) {
                    throw new HandoverException(Kind.SILENT, "it has not responded for " + limit.toSeconds() + " s");
                }
                selector.select(deadline.nextWaitMillis());
                selector.selectedKeys().clear();
                count = channel.read(received);
            }
            if (count < 0) {
                throw new HandoverException(Kind.GONE, "it has exited");
            }
        } catch (IOException e) {
            throw gone(e);
        } finally {
            received.flip();
        }
    }

    private static HandoverException gone(IOException cause) {
        return new HandoverException(Kind.GONE, "it has exited: " + IoErrorText.text(cause));
    }

    @Override
    public void close() {
        try {
            selector.close();
            channel.close();
        } catch (IOException e) {
            log.debug("cannot close a connection: {}", IoErrorText.text(e));
        }
    }
}
