package io.scrimplb.proxy.partners;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Reads a whole request, sends the given bytes (usually none) and resets the connection (SO_LINGER 0). */
public final class ResettingEndpoint implements AutoCloseable {
    private final AtomicInteger requests = new AtomicInteger();
    private final String before;
    private final AcceptingSocket accepting;

    private ResettingEndpoint(String before) {
        this.before = before;
        this.accepting = AcceptingSocket.start("ResettingEndpoint", this::serve);
    }

    public static ResettingEndpoint start() {
        return new ResettingEndpoint("");
    }

    public InetSocketAddress address() {
        return accepting.address();
    }

    /** Number of complete requests. */
    public int requests() {
        return requests.get();
    }

    private void serve(Socket socket, int connection) throws IOException {
        WireReader reader = new WireReader(socket.getInputStream());
        Optional<MessageHead> head = reader.head();
        if (head.isPresent()) {
            ReceivedBody.ofRequest(head.get(), reader).readAllBytes();
            requests.addAndGet(head.get().isCheck() ? 0 : 1);
            socket.getOutputStream().write(before.getBytes(StandardCharsets.ISO_8859_1));
            socket.setSoLinger(true, 0);
        }
    }

    @Override
    public void close() {
        accepting.close();
    }
}
