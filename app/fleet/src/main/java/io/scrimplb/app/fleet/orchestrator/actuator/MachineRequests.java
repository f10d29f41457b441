package io.scrimplb.app.fleet.orchestrator.actuator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.dnsprovider.JsonApi;
import io.scrimplb.app.fleet.orchestrator.actuator.Actuator.OrderRejectedException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import javax.net.ssl.SSLHandshakeException;

/** What the statuses of HTTP mean for a machine, at all providers. */
final class MachineRequests {
    /** Tag or label of the machines that the orchestrator makes. It removes none without it, whatever its name. */
    static final String MARK = "scrimp-orchestrator";

    private MachineRequests() {}

    /**
     * @throws OrderRejectedException without a connection, and after a status 4xx, except for a timeout and a conflict, after which the machine
     *     may exist
     */
    static void create(JsonApi api, String path, JsonNode body) throws IOException {
        try {
            api.send("POST", path, body);
        } catch (JsonApi.StatusException e) {
            if (e.status() / 100 == 4 && e.status() != 408 && e.status() != 409) {
                throw new OrderRejectedException(e);
            }
            throw e;
        } catch (IOException e) {
            // The client of the JDK never sends a POST twice, so no earlier attempt has arrived.
            Throwable cause = e.getCause();
            boolean unsent = cause instanceof ConnectException
                    || cause instanceof HttpConnectTimeoutException
                    || cause instanceof SSLHandshakeException;
            throw unsent ? new OrderRejectedException(e) : e;
        }
    }

    /** @param machine from the provider's list. It may be gone by now */
    static void delete(JsonApi api, String collection, JsonNode machine) throws IOException {
        if (!machine.path("id").isIntegralNumber()) {
            throw new IOException("a machine in " + collection + " has no id; check the url");
        }
        try {
            api.send("DELETE", collection + "/" + machine.path("id").asLong(), null);
        } catch (JsonApi.StatusException e) {
            if (e.status() != 404) {
                throw e;
            }
        }
    }

    /** The APIs take ids as numbers, and names as texts. */
    static JsonNode idOrName(String text) {
        return text.matches("[0-9]{1,18}")
                ? JsonNodeFactory.instance.numberNode(Long.parseLong(text))
                : JsonNodeFactory.instance.textNode(text);
    }
}
