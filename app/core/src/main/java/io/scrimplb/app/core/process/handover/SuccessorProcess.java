package io.scrimplb.app.core.process.handover;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.process.state.StateDirectory;
import io.scrimplb.proxy.WakeProgress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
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

    private final Path socket;

    public SuccessorProcess(StateDirectory state) {
        this.socket = state.below(HandoverServer.DIRECTORY).path().resolve(HandoverServer.SOCKET);
    }

    @Override
    public Optional<WakeProgress> wake(String member, String application) {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
                HandoverConnection connection = new HandoverConnection(channel)) {
            connection.send(connection
                    .message(HandoverConnection.WAKE)
                    .put("member", member)
                    .put("application", application));
            JsonNode answer = connection.receive(HandoverConnection.WAKE, ANSWER);
            Map<InetSocketAddress, String> endpoints = new HashMap<>();
            for (JsonNode endpoint : answer.path("endpoints")) {
                endpoints.put(
                        HandoverState.address(endpoint), endpoint.path("name").asText());
            }
            return Optional.of(new WakeProgress(answer.path("starting").asBoolean(), endpoints));
        } catch (HandoverException | IOException e) {
            log.debug("the new process cannot wake {}: {}", application, e.getMessage());
            return Optional.empty();
        }
    }

    /** Answers a request from {@link #wake}. Runs in the new process. */
    static void answer(HandoverConnection connection, JsonNode request, Successor self) throws HandoverException {
        WakeProgress progress = self.wake(
                        request.path("member").asText(),
                        request.path("application").asText())
                .orElse(null);
        if (progress == null) {
            connection.abort("the state of the application is not known");
            return;
        }
        ObjectNode answer = connection.message(HandoverConnection.WAKE).put("starting", progress.starting());
        ArrayNode endpoints = answer.putArray("endpoints");
        progress.endpoints()
                .forEach((address, name) ->
                        HandoverState.address(endpoints.addObject(), address).put("name", name));
        connection.send(answer);
    }
}
