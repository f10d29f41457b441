package io.scrimplb.app.monitoring.config;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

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
    public record Webhook(URI url, Format format, Optional<String> token) {
        private static final Pattern DISCORD = Pattern.compile("([a-z]+\\.)?discord(app)?\\.com/api/.*");

        /** Slack's workflows have other paths, and take any fields as variables. */
        private static final Pattern SLACK = Pattern.compile("hooks\\.slack(-gov)?\\.com/services/.*");

        /**
         * Discord refuses the general JSON, Slack finds commands in it, and ntfy shows it raw, so their URLs imply their
         * formats. With a query, ntfy can fill a template from the JSON.
         */
        public Webhook {
            String place = (url.getHost() + url.getPath()).toLowerCase(Locale.ROOT);
            if (format == Format.JSON && DISCORD.matcher(place).matches()) {
                format = place.endsWith("/slack") ? Format.SLACK : Format.DISCORD;
            } else if (format == Format.JSON && SLACK.matcher(place).matches()) {
                format = Format.SLACK;
            } else if (format == Format.JSON && place.startsWith("ntfy.sh/") && url.getQuery() == null) {
                format = Format.NTFY;
            }
        }
    }

    /** The message format of a webhook. */
    public enum Format {
        /** A JSON object. */
        JSON,
        /** Plain text with the headers that ntfy expects. */
        NTFY,
        /** A message for a channel of Discord. */
        DISCORD,
        /** A message for a channel of Slack, or of a service that accepts Slack's webhooks. */
        SLACK
    }
}
