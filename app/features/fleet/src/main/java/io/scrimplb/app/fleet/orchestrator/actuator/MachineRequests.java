package io.scrimplb.app.fleet.orchestrator.actuator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.fleet.orchestrator.actuator.Actuator.OrderRejectedException;
import io.scrimplb.app.platform.dnsprovider.JsonApi;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import javax.net.ssl.SSLHandshakeException;

/** Sends create and delete requests to provider APIs and interprets their HTTP status codes. */
final class MachineRequests {
    /**
     * The tag or label on machines created by the orchestrator. A machine without it is never removed, regardless of
     * its name.
     */
    static final String MARK = "scrimp-orchestrator";

    private MachineRequests() {}

    /**
     * Asks the provider to create a machine.
     *
     * @throws OrderRejectedException if the machine was definitely not created. This is the case after a failure to
     *     connect, and after any 4xx status except 408 and 409
     */
    static void create(JsonApi api, String path, Record body) throws IOException {
        try {
            api.send("POST", path, body);
        } catch (JsonApi.StatusException e) {
            if (e.status() / 100 == 4 && e.status() != 408 && e.status() != 409) {
                throw new OrderRejectedException(e);
            }
            throw e;
        } catch (IOException e) {
            // If connecting failed, the request never reached the provider, so it is certain that no machine was
            // created. This relies on the JDK's HTTP client never retrying a POST.
            Throwable cause = e.getCause();
            boolean unsent = cause instanceof ConnectException
                    || cause instanceof HttpConnectTimeoutException
                    || cause instanceof SSLHandshakeException;
            throw unsent ? new OrderRejectedException(e) : e;
        }
    }

    /** Asks the provider to delete a machine. Succeeds if the machine is already gone. */
    static void delete(JsonApi api, String path) throws IOException {
        try {
            api.send("DELETE", path, null);
        } catch (JsonApi.StatusException e) {
            if (e.status() != 404) {
                throw e;
            }
        }
    }

    /** Encodes a numeric ID as a JSON number and a name as a JSON string, as the provider APIs expect. */
    static JsonNode idOrName(String text) {
        return text.matches("[0-9]{1,18}")
                ? JsonNodeFactory.instance.numberNode(Long.parseLong(text))
                : JsonNodeFactory.instance.textNode(text);
    }
}
