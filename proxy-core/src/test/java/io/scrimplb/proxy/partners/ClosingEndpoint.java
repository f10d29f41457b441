package io.scrimplb.proxy.partners;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Responds to a number of requests on each connection with 200 and keep-alive, then closes it without notice. With 0 it closes
 * after reading a request.
 */
public final class ClosingEndpoint implements AutoCloseable {
    private final int answers;
    private final List<String> targets = new CopyOnWriteArrayList<>();
    private final AcceptingSocket accepting;

    private ClosingEndpoint(int answers) {
        this.answers = answers;
        this.accepting = AcceptingSocket.start("ClosingEndpoint", this::serve);
    }

    public static ClosingEndpoint withoutAnswer() {
        return new ClosingEndpoint(0);
    }

    public static ClosingEndpoint afterAnswers(int answers) {
        return new ClosingEndpoint(answers);
    }

    public InetSocketAddress address() {
        return accepting.address();
    }

    /** Targets of all complete requests, with or without a response. */
    public List<String> targets() {
        return List.copyOf(targets);
    }

    private void serve(Socket socket, int connection) throws IOException {
        WireReader reader = new WireReader(socket.getInputStream());
        for (int answered = 0; answered < Math.max(1, answers); answered++) {
            Optional<MessageHead> head = reader.head();
            if (head.isEmpty()) {
                return;
            }
            ReceivedBody body = ReceivedBody.ofRequest(head.get(), reader);
            body.readAllBytes();
            if (!head.get().isCheck()) {
                targets.add(head.get().target());
            }
            if (answers > 0) {
                new EndpointExchange(socket, head.get(), body, connection, answered).send(200, "ok");
            }
        }
    }

    @Override
    public void close() {
        accepting.close();
    }
}
