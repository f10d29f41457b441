package io.scrimplb.proxy.strict;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.AcceptingSocket;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.ReceivedBody;
import io.scrimplb.proxy.partners.RecordedInput;
import io.scrimplb.proxy.partners.WireReader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** An endpoint that records every byte of a case and responds by a script. Between two cases it closes all connections. */
final class ScriptedEndpoint implements AutoCloseable {
    /** Target of the request that always gets the same response. */
    static final String CANARY = "/canary";

    static final String CANARY_ANSWER = "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\ncanary";

    /** A connection of the current case. */
    private static final class Connection {
        private final Socket socket;
        private final RecordedInput input;
        private volatile int heads;
        private volatile boolean servedCanary;

        private Connection(Socket socket, RecordedInput input) {
            this.socket = socket;
            this.input = input;
        }
    }

    private final AtomicLong received = new AtomicLong();
    private final List<Connection> connections = new ArrayList<>();
    private volatile Script script = Script.OK;
    private volatile CountDownLatch seen = new CountDownLatch(0);
    private final AcceptingSocket accepting = AcceptingSocket.start("ScriptedEndpoint", this::serve);

    InetSocketAddress address() {
        return accepting.address();
    }

    /** Starts a case and deletes the old recordings. */
    void begin(Script next) {
        settle();
        script = next;
        seen = new CountDownLatch(1);
        synchronized (connections) {
            connections.clear();
        }
    }

    /** The client has seen everything it should see, so the endpoint's connection may end. */
    void clientHasSeen() {
        seen.countDown();
    }

    /** Waits until a request's head has arrived. */
    void awaitHead() {
        await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(1)).until(this::hasHead);
    }

    boolean hasHead() {
        synchronized (connections) {
            return connections.stream().anyMatch(connection -> connection.heads > 0);
        }
    }

    /** Closes all connections and waits until the proxy has closed them too. After that, nothing more can arrive. */
    void settle() {
        clientHasSeen();
        synchronized (connections) {
            for (Connection connection : connections) {
                try {
                    connection.socket.shutdownOutput();
                } catch (IOException ended) {
                    // Closed already.
                }
            }
        }
        awaitAllEnded();
    }

    /** The bytes of each connection, in the order of the connections. */
    List<String> recorded() {
        synchronized (connections) {
            return connections.stream()
                    .map(connection -> connection.input.text())
                    .toList();
        }
    }

    /** Index of the connection with the canary, or -1. */
    int canaryConnection() {
        synchronized (connections) {
            for (int i = 0; i < connections.size(); i++) {
                if (connections.get(i).servedCanary) {
                    return i;
                }
            }
            return -1;
        }
    }

    /** Sends unexpected bytes on the only connection, and waits until the proxy has closed it. */
    void sendUnasked(String bytes) throws IOException {
        Connection only;
        synchronized (connections) {
            only = connections.get(0);
        }
        send(only.socket, bytes);
        awaitAllEnded();
    }

    /** Waits until the proxy has closed all connections. */
    void awaitAllEnded() {
        await("the proxy to end its connections")
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> accepting.open() == 0);
    }

    private void serve(Socket socket, int number) throws IOException {
        Connection connection = new Connection(socket, new RecordedInput(socket.getInputStream(), received));
        synchronized (connections) {
            connections.add(connection);
        }
        WireReader reader = new WireReader(connection.input);
        while (true) {
            Optional<MessageHead> head = reader.head();
            if (head.isEmpty()) {
                return;
            }
            if (head.get().isCheck()) {
                // A probe of the proxy belongs to no case.
                synchronized (connections) {
                    connections.remove(connection);
                }
                send(socket, Wire.ok("Connection: close", "Content-Length: 0"));
                return;
            }
            connection.heads++;
            if (head.get().target().equals(CANARY)) {
                connection.servedCanary = true;
                send(socket, CANARY_ANSWER);
                continue;
            }
            Script now = script;
            send(socket, now.beforeBody());
            ReceivedBody.ofRequest(head.get(), reader).readAllBytes();
            send(socket, now.answer());
            if (now.ending() == Script.Ending.CLOSE) {
                socket.shutdownOutput();
                reader.rest();
                return;
            }
            if (now.ending() == Script.Ending.RESET) {
                reset(socket);
                return;
            }
        }
    }

    private void reset(Socket socket) throws IOException {
        try {
            seen.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
        socket.setSoLinger(true, 0);
        socket.close();
    }

    private static void send(Socket socket, String text) throws IOException {
        if (!text.isEmpty()) {
            socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    @Override
    public void close() {
        accepting.close();
    }
}
