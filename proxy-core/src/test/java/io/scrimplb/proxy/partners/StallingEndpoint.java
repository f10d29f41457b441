package io.scrimplb.proxy.partners;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Takes every request and never responds. */
public final class StallingEndpoint implements AutoCloseable {
    private final AtomicInteger requests = new AtomicInteger();
    private final AcceptingSocket accepting = AcceptingSocket.start("StallingEndpoint", (socket, number) -> {
        WireReader reader = new WireReader(socket.getInputStream());
        for (Optional<MessageHead> head = reader.head(); head.isPresent(); head = reader.head()) {
            requests.addAndGet(head.get().isCheck() ? 0 : 1);
            ReceivedBody.ofRequest(head.get(), reader).readAllBytes();
        }
    });

    private StallingEndpoint() {}

    public static StallingEndpoint withoutAnswer() {
        return new StallingEndpoint();
    }

    public InetSocketAddress address() {
        return accepting.address();
    }

    /** Number of request heads received. */
    public int requests() {
        return requests.get();
    }

    @Override
    public void close() throws IOException {
        accepting.close();
    }
}
