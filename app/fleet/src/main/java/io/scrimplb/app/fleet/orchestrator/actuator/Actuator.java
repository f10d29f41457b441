package io.scrimplb.app.fleet.orchestrator.actuator;

import io.scrimplb.app.core.dnsprovider.JsonApi;
import io.scrimplb.app.fleet.config.OrchestratorConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;

/** Makes and removes machines at one provider. All calls block, for a limited time. Messages of exceptions are one line. */
public interface Actuator {
    /**
     * Orders a machine, and need not wait until it runs. Is called at most once for a name.
     *
     * @throws OrderRejectedException if it is certain that nothing was made
     * @throws IOException if the machine may or may not have been made
     */
    void add(MachineOrder order) throws IOException;

    /**
     * Removes the machine of this name. Succeeds if there is none, because it is called at least twice.
     *
     * @param term fencing term of the master
     */
    void remove(String name, long term) throws IOException;

    /** @param directory for the files of local processes */
    static Actuator of(OrchestratorConfig.Provider config, Path directory) {
        return switch (config.type()) {
            case COMMAND -> new CommandActuator(config.command().orElseThrow());
            case WEBHOOK -> new WebhookActuator(new JsonApi(config.url().orElseThrow(), config.token()));
            case PROCESS -> new ProcessActuator(directory);
            case DIGITALOCEAN ->
                new DigitalOceanActuator(api(config, "https://api.digitalocean.com/v2"), config.server());
            case HETZNER -> new HetznerActuator(api(config, "https://api.hetzner.cloud/v1"), config.server());
        };
    }

    private static JsonApi api(OrchestratorConfig.Provider config, String usual) {
        return new JsonApi(config.url().orElse(URI.create(usual)), config.token());
    }

    /** A provider has not taken an order, so no machine was made. */
    final class OrderRejectedException extends IOException {
        private static final long serialVersionUID = 1;

        OrderRejectedException(IOException cause) {
            super(cause.getMessage(), cause);
        }
    }
}
