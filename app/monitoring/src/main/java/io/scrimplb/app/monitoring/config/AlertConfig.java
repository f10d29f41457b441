package io.scrimplb.app.monitoring.config;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The receivers of alerts.
 *
 * @param after how long something has to be wrong before it is an incident, at least 1 s. An incident ends after half of this time without it
 * @param webhooks empty for no alerts
 */
public record AlertConfig(Duration after, List<Webhook> webhooks) {
    public AlertConfig {
        webhooks = List.copyOf(webhooks);
    }

    /**
     * Gets each message by HTTP POST.
     *
     * @param url may contain a secret, so it must not be logged
     * @param token for the header {@code Authorization: Bearer}
     */
    public record Webhook(URI url, Format format, Optional<String> token) {}

    /** What a webhook understands. */
    public enum Format {
        /** A JSON object. */
        JSON,
        /** The text and headers of ntfy. */
        NTFY
    }
}
