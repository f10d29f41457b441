package io.scrimplb.app.model.application;

import java.time.Duration;
import java.util.Optional;

/**
 * When and how an idle application is stopped. Only its own machine knows this.
 *
 * @param after time without requests and connections
 * @param unit name of its systemd service, with {@code .service}; empty for a container
 */
public record SleepConfig(Duration after, Optional<String> unit) {}
