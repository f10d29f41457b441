package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.io.Json;
import io.scrimplb.io.UntrustedText;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Builds the HTTP requests for the supported webhook formats. Stateless. */
final class WebhookRequests {
    private record Body(
            String id,
            String kind,
            String state,
            String object,
            String severity,
            String summary,
            String code,
            String hint,
            String text,
            Instant began,
            Optional<Instant> ended,
            String loadBalancer) {}

    /** ntfy turns a message of 4,096 bytes or more into an attachment. */
    private static final int MAX_NTFY_BYTES = 4_095;

    private WebhookRequests() {}

    /**
     * @param sender name of this machine
     * @param timeout how long to wait for the head of the response
     */
    static HttpRequest of(Webhook webhook, AlertMessage message, String sender, Duration timeout) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(webhook.url()).timeout(timeout).header("User-Agent", "scrimp-lb");
        webhook.token().ifPresent(token -> request.header("Authorization", "Bearer " + token));
        return switch (webhook.format()) {
            case JSON -> json(request, message, sender);
            case NTFY -> ntfy(request, message);
            case DISCORD -> post(request, ChatMessages.forDiscord(message.text()));
            case SLACK -> post(request, ChatMessages.forSlack(message.text()));
        };
    }

    private static HttpRequest json(HttpRequest.Builder request, AlertMessage message, String sender) {
        Problem problem = message.tracked().problem();
        var body = new Body(
                message.tracked().key(),
                message.tracked().kind().label(),
                message.ended().isPresent() ? "ended" : "began",
                problem.object(),
                problem.severity().label(),
                problem.summary(),
                problem.code().id(),
                problem.hint(),
                message.text(),
                message.began(),
                message.ended().map(time -> time.truncatedTo(ChronoUnit.MILLIS)),
                sender);
        return post(request, body);
    }

    private static HttpRequest post(HttpRequest.Builder request, Object body) {
        return request.header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(Json.text(body)))
                .build();
    }

    /** See https://docs.ntfy.sh/publish/. */
    private static HttpRequest ntfy(HttpRequest.Builder request, AlertMessage message) {
        boolean over = message.ended().isPresent();
        return request.header("Title", UntrustedText.ascii(message.title()))
                .header(
                        "Priority",
                        over || message.tracked().problem().severity() == Problem.Severity.WARNING ? "default" : "high")
                .header(
                        "Tags",
                        switch (message.outcome()) {
                            case UNKNOWN, CHANGED -> "grey_question";
                            case SOLVED, MAINTENANCE -> over ? "white_check_mark" : "rotating_light";
                        })
                .POST(BodyPublishers.ofString(fittingNtfy(message.text())))
                .build();
    }

    private static String fittingNtfy(String text) {
        String fitting = UntrustedText.shorten(text, MAX_NTFY_BYTES);
        while (fitting.getBytes(StandardCharsets.UTF_8).length > MAX_NTFY_BYTES) {
            fitting = UntrustedText.shorten(fitting, fitting.length() - 1);
        }
        return fitting;
    }
}
