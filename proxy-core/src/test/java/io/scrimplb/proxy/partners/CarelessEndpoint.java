package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * An HTTP/1.1 endpoint with the faults of simple applications. Like Python's {@code http.server}, it never reads the body of a request, and
 * closes only if the first {@code Connection} line says exactly "close". It answers {@link #FAULTY} with the bytes that a test has chosen,
 * and every other request with the request's target.
 */
public final class CarelessEndpoint implements AutoCloseable {
    public static final String FAULTY = "/faulty";

    /** A complete response that belongs to no request. */
    public static final String FORGED = "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nforged";

    /** A request that has arrived, with the number of its connection. */
    public record Request(MessageHead head, int connection) {}

    private record Answer(String atOnce, String later, CompletableFuture<OutputStream> begun) {}

    private final SSLContext tls;
    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private final AcceptingSocket accepting;
    private volatile Answer answer;
    private volatile boolean noDelay = true;

    /** @param tls null for clear text */
    public CarelessEndpoint(SSLContext tls) {
        this.tls = tls;
        this.accepting = AcceptingSocket.start("CarelessEndpoint", this::serve);
    }

    /**
     * Sets the answer to the next request for {@link #FAULTY}, and forgets the requests so far.
     *
     * @param atOnce is sent in one write
     * @param later is sent by {@link #finishAnswer}
     */
    public void answer(String atOnce, String later) {
        requests.clear();
        answer = new Answer(atOnce, later, new CompletableFuture<>());
    }

    /** Sends the rest of the answer, and returns when the kernel has all of it, or the proxy has closed the connection. */
    public void finishAnswer() {
        OutputStream out =
                answer.begun.orTimeout(PATIENCE_MILLIS, TimeUnit.MILLISECONDS).join();
        try {
            write(out, answer.later);
        } catch (IOException closedByProxy) {
            // Then these bytes can reach no client.
        }
    }

    /** On later connections, holds back a small write until the previous one is acknowledged, as sockets do by default. */
    public void useNaglesAlgorithm() {
        noDelay = false;
    }

    /** The requests of clients, in the order of their arrival. */
    public List<Request> requests() {
        return requests;
    }

    public InetSocketAddress address() {
        return accepting.address();
    }

    /** Number of connections that the proxy has not closed. */
    public int open() {
        return accepting.open();
    }

    private void serve(Socket plain, int connection) throws IOException {
        plain.setTcpNoDelay(noDelay);
        Socket socket = plain;
        if (tls != null) {
            SSLSocket secure = (SSLSocket) tls.getSocketFactory().createSocket(plain, null, plain.getPort(), true);
            secure.setUseClientMode(false);
            // Tests run without the optimising compiler, which makes the JDK's AES-GCM very slow. The records have the
            // same sizes.
            secure.setEnabledCipherSuites(new String[] {"TLS_CHACHA20_POLY1305_SHA256"});
            socket = secure;
        }
        WireReader reader = new WireReader(socket.getInputStream());
        OutputStream out = socket.getOutputStream();
        for (Optional<MessageHead> next = reader.head(); next.isPresent(); next = reader.head()) {
            MessageHead head = next.get();
            if (!head.isCheck()) {
                requests.add(new Request(head, connection));
            }
            if (head.target().equals(FAULTY)) {
                Answer chosen = answer;
                try {
                    write(out, chosen.atOnce);
                } finally {
                    chosen.begun.complete(out);
                }
            } else {
                String body = head.method().equals("HEAD") ? "" : head.target();
                write(out, "HTTP/1.1 200 OK\r\nContent-Length: " + head.target().length() + "\r\n\r\n" + body);
            }
            if (head.first("Connection").orElse("").equalsIgnoreCase("close")) {
                return;
            }
        }
    }

    private static void write(OutputStream out, String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    @Override
    public void close() {
        accepting.close();
    }
}
