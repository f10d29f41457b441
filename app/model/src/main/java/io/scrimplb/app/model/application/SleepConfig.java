package io.scrimplb.app.model.application;

import java.time.Duration;
import java.util.Optional;

/**
 * The settings for stopping an idle application. They are known only to the machine that runs the application.
 *
 * @param after how long the application must have had no requests or connections
 * @param unit the name of the application's systemd unit, including {@code .service}; empty for a container
 */
public record SleepConfig(Duration after, Optional<String> unit) {}
