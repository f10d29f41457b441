package io.scrimplb.app.monitoring.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.scrimplb.app.monitoring.config.AlertConfig.Format;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class WebhookResponseTest {
    private static final Instant NOW = Instant.parse("2026-05-01T12:00:00Z");

    @Test
    void retryAfterIsANumberOfSecondsOrADate() {
        Map<String, Long> seconds = new LinkedHashMap<>();
        for (String value : new String[] {
            "30",
            " 0 ",
            "Fri, 01 May 2026 12:01:00 GMT",
            "Fri, 01 May 2026 11:00:00 GMT",
            "-5",
            "soon",
            "",
            "99999999999"
        }) {
            seconds.put(
                    value,
                    WebhookResponse.retryAfter(value, NOW)
                            .map(Duration::toSeconds)
                            .orElse(-1L));
        }
        assertThat(seconds)
                .containsExactly(
                        entry("30", 30L),
                        entry(" 0 ", 0L),
                        entry("Fri, 01 May 2026 12:01:00 GMT", 60L),
                        entry("Fri, 01 May 2026 11:00:00 GMT", -1L),
                        entry("-5", -1L),
                        entry("soon", -1L),
                        entry("", -1L),
                        entry("99999999999", -1L));
    }

    @Test
    void aQuoteHidesASecretThatBeginsLikeAnother() {
        Webhook webhook = new Webhook(
                URI.create("https://hooks.example/secret?key=secret-of-the-team"),
                Format.JSON,
                Optional.of("secret-of"));
        assertThat(WebhookResponse.quote("not found: /secret?key=secret-of-the-team", webhook))
                .isEqualTo(" \"not found: /…?key=…\"");
    }
}
