package io.scrimplb.app.monitoring.config;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The alert settings.
 *
 * @param after how long a problem must persist to become an incident; at least 1 s. The incident ends once the problem
 *     has been absent for half this time
 * @param webhooks the receivers; empty to disable alerts
 */
public record AlertConfig(Duration after, List<Webhook> webhooks) {
    public AlertConfig {
        webhooks = List.copyOf(webhooks);
    }

    /**
     * An endpoint that receives each alert as an HTTP POST.
     *
     * @param url may contain a secret, so it must not be logged
     * @param token the token for the {@code Authorization: Bearer} header
     */
    public record Webhook(URI url, Format format, Optional<String> token) {}

    /** The message format of a webhook. */
    public enum Format {
        /** A JSON object. */
        JSON,
        /** Plain text with the headers that ntfy expects. */
        NTFY
    }
}
