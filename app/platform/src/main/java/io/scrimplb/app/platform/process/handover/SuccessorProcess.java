package io.scrimplb.app.platform.process.handover;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.platform.process.handover.HandoverMessages.Address;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.proxy.WakeProgress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The process that now listens on the handover socket. Each request uses a new connection, because that process may be
 * replaced in turn.
 */
public final class SuccessorProcess implements Successor {
    private static final Duration ANSWER = Duration.ofSeconds(2);
    private static final Logger log = LoggerFactory.getLogger(SuccessorProcess.class);

    private record Request(String member, String application) {}

    private record Answer(boolean starting, List<Endpoint> endpoints) {}

    private record Endpoint(@JsonUnwrapped Address at, String name) {}

    private final Path socket;

    public SuccessorProcess(StateDirectory state) {
        this.socket = state.below(HandoverServer.DIRECTORY).path().resolve(HandoverServer.SOCKET);
    }

    @Override
    public Optional<WakeProgress> wake(String member, String application) {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
                HandoverConnection connection = new HandoverConnection(channel)) {
            connection.send(HandoverConnection.WAKE, new Request(member, application));
            Answer answer = connection.receive(HandoverConnection.WAKE, Answer.class, ANSWER);
            Map<InetSocketAddress, String> endpoints = new HashMap<>();
            answer.endpoints().forEach(endpoint -> endpoints.put(endpoint.at().toSocketAddress(), endpoint.name()));
            return Optional.of(new WakeProgress(answer.starting(), endpoints));
        } catch (HandoverException | IOException e) {
            log.debug("the new process cannot wake {}: {}", application, e.getMessage());
            return Optional.empty();
        }
    }

    /** Answers a request from {@link #wake}. Runs in the new process. */
    static void answer(HandoverConnection connection, JsonNode message, Successor self) throws HandoverException {
        Request request = HandoverConnection.bind(message, Request.class);
        WakeProgress progress =
                self.wake(request.member(), request.application()).orElse(null);
        if (progress == null) {
            connection.abort("the state of the application is not known");
            return;
        }
        List<Endpoint> endpoints = new ArrayList<>();
        progress.endpoints().forEach((address, name) -> endpoints.add(new Endpoint(Address.of(address), name)));
        connection.send(HandoverConnection.WAKE, new Answer(progress.starting(), endpoints));
    }
}
