package io.scrimplb.app.fleet.orchestrator.actuator;

import io.scrimplb.app.fleet.config.OrchestratorConfig;
import io.scrimplb.app.platform.dnsprovider.JsonApi;
import io.scrimplb.io.BoundedHttpClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.function.Supplier;

/**
 * Creates and removes machines at a provider. All calls block, subject to a timeout. Exception messages are a single
 * line.
 */
public interface Actuator {
    /**
     * Orders a machine, without necessarily waiting for it to start. Called at most once per machine name.
     *
     * @throws OrderRejectedException if the machine was definitely not created
     * @throws IOException if the machine may or may not have been created
     */
    void add(MachineOrder order) throws IOException;

    /**
     * Removes the named machine. Must succeed if the machine does not exist, because the orchestrator repeats every
     * removal as a precaution.
     *
     * @param term a number that increases with each new master orchestrator, so that the provider can reject late calls
     *     from a former master
     */
    void remove(String name, long term) throws IOException;

    /**
     * @param directory where machines that run as local processes keep their state
     * @param http creates the client for a provider that has an HTTP API
     */
    static Actuator of(OrchestratorConfig.Provider config, Path directory, Supplier<BoundedHttpClient> http) {
        return switch (config.type()) {
            case COMMAND -> new CommandActuator(config.command().orElseThrow());
            case WEBHOOK -> new WebhookActuator(new JsonApi(config.url().orElseThrow(), config.token(), http.get()));
            case PROCESS -> new ProcessActuator(directory);
            case DIGITALOCEAN ->
                new DigitalOceanActuator(api(config, "https://api.digitalocean.com/v2", http.get()), config.server());
            case HETZNER ->
                new HetznerActuator(api(config, "https://api.hetzner.cloud/v1", http.get()), config.server());
        };
    }

    private static JsonApi api(OrchestratorConfig.Provider config, String usual, BoundedHttpClient http) {
        return new JsonApi(config.url().orElse(URI.create(usual)), config.token(), http);
    }

    /** Thrown when the provider did not accept an order, so that no machine was created. */
    final class OrderRejectedException extends IOException {
        private static final long serialVersionUID = 1;

        OrderRejectedException(IOException cause) {
            this(cause, "");
        }

        OrderRejectedException(IOException cause, String advice) {
            super(cause.getMessage() + advice, cause);
        }
    }
}
