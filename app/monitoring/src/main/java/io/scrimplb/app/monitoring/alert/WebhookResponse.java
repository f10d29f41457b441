package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.seed.io.BoundedHttpClient;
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
 * What a webhook answered to a message.
 *
 * @param retryAfter how long it wants to be left alone; empty if it did not say. May be long, but is not negative
 * @param text the begin of the body; may contain anything
 */
record WebhookResponse(int status, Optional<Duration> retryAfter, String text) {
    /** Timeout, too early, too many requests: the only client errors that are about the moment and not about the message. */
    private static final Set<Integer> TEMPORARY = Set.of(408, 425, 429);

    private static final int MAX_CHARS = 200;
    /** Shorter parts of an address are words such as {@code api}. */
    private static final int SHORTEST_SECRET = 6;

    private static final int MAX_BODY_BYTES = 2_000;

    /** How much of a body to read. Nothing after a success: an endless body must not make the message look lost. */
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

    /** Whether the same message would be refused again, however often it is sent. */
    boolean isFinal() {
        return status / 100 == 4 && !TEMPORARY.contains(status);
    }

    /** Reads seconds or a date (RFC 9110, section 10.2.3). Ignores anything else. */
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
     * The begin of an answer in one line and in quotation marks, after a space; empty if there is nothing to quote. Many receivers repeat the path of the
     * request, which may contain a secret. So its parts are left out, and so is the token.
     */
    static String quote(String answer, Webhook webhook) {
        String text = answer;
        for (String secret : secrets(webhook).toList()) {
            text = text.replace(secret, "…");
        }
        text = text.replaceAll("<[^>]*>", " ")
                .replaceAll("[\\p{C}\\p{Z}\\s]+", " ")
                .strip();
        if (text.isEmpty()) {
            return "";
        }
        return " \"" + (text.length() > MAX_CHARS ? text.substring(0, MAX_CHARS) + "…" : text) + '"';
    }

    private static Stream<String> secrets(Webhook webhook) {
        URI url = webhook.url();
        Stream<String> parts = Stream.of(url.getRawUserInfo(), url.getRawPath(), url.getRawQuery())
                .filter(part -> part != null)
                .flatMap(part -> Stream.of(part.split("[/?&=:;]")))
                .flatMap(part -> Stream.of(part, URLDecoder.decode(part, StandardCharsets.UTF_8)));
        // The longest first, because one may be the begin of another.
        return Stream.concat(parts, webhook.token().stream())
                .filter(part -> part.length() >= SHORTEST_SECRET)
                .sorted(Comparator.comparingInt(String::length).reversed());
    }
}
