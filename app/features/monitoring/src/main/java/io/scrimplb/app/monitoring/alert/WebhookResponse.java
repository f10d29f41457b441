package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.UntrustedText;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A webhook's response to a message.
 *
 * @param retryAfter the requested retry delay, if any. It may be very long but is never negative
 * @param text the start of the response body, which is untrusted
 */
record WebhookResponse(int status, Optional<Duration> retryAfter, String text) {
    /** The only 4xx statuses that are worth retrying: Request Timeout, Too Early and Too Many Requests. */
    private static final Set<Integer> TEMPORARY = Set.of(408, 425, 429);

    private static final int MAX_CHARS = 200;
    /**
     * Error messages mask URL parts of six or more characters, which could be secrets. Short parts like {@code api}
     * stay visible.
     */
    private static final int SHORTEST_SECRET = 6;

    private static final int MAX_BODY_BYTES = 2_000;

    /**
     * Returns how many body bytes to read. The body of a successful response is skipped, so that an endless body cannot
     * make the delivery appear to fail.
     */
    static int limitBytes(int status) {
        return status / 100 == 2 ? 0 : MAX_BODY_BYTES;
    }

    static WebhookResponse of(BoundedHttpClient.Reply response, Instant now) {
        return new WebhookResponse(
                response.status(),
                retryAfter(response.headers().firstValue("Retry-After").orElse(""), now),
                new String(response.body(), StandardCharsets.UTF_8));
    }

    boolean accepted() {
        return status / 100 == 2;
    }

    /** Returns whether the rejection is permanent, so that retrying is pointless. */
    boolean isFinal() {
        return status / 100 == 4 && !TEMPORARY.contains(status);
    }

    /**
     * Parses a Retry-After value given as seconds or a date (RFC 9110, section 10.2.3). Returns empty for anything
     * else.
     */
    static Optional<Duration> retryAfter(String header, Instant now) {
        String value = header.strip();
        try {
            Duration wait = value.matches("\\d{1,9}")
                    ? Duration.ofSeconds(Long.parseLong(value))
                    : Duration.between(now, ZonedDateTime.parse(value, DateTimeFormatter.RFC_1123_DATE_TIME));
            return Optional.of(wait).filter(time -> !time.isNegative());
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a quoted one-line excerpt of a response, preceded by a space. Returns an empty string if there is nothing
     * to quote.
     *
     * <p>The webhook's token and the parts of its URL are masked. The URL may contain a secret, and many servers echo
     * it in their responses.
     */
    static String quote(String answer, Webhook webhook) {
        String text = answer;
        for (String secret : secrets(webhook).toList()) {
            text = text.replace(secret, "…");
        }
        text = UntrustedText.oneLine(text.replaceAll("<[^>]*>", " "));
        if (text.isEmpty()) {
            return "";
        }
        return " \"" + UntrustedText.shorten(text, MAX_CHARS + 1) + '"';
    }

    private static Stream<String> secrets(Webhook webhook) {
        URI url = webhook.url();
        Stream<String> parts = Stream.of(url.getRawUserInfo(), url.getRawPath(), url.getRawQuery())
                .filter(part -> part != null)
                .flatMap(part -> Stream.of(part.split("[/?&=:;]")))
                .flatMap(part -> Stream.of(part, URLDecoder.decode(part, StandardCharsets.UTF_8)));
        // Sort longest first. If one secret is a prefix of another, masking the shorter one first would leave the rest
        // of the longer one visible.
        return Stream.concat(parts, webhook.token().stream())
                .filter(part -> part.length() >= SHORTEST_SECRET)
                .sorted(Comparator.comparingInt(String::length).reversed());
    }
}
