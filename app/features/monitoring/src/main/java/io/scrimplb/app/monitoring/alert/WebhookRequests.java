package io.scrimplb.app.monitoring.alert;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.io.Json;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.time.temporal.ChronoUnit;

/** Builds the HTTP requests for the supported webhook formats. Stateless. */
final class WebhookRequests {
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private WebhookRequests() {}

    /** @param sender name of this load balancer */
    static HttpRequest of(Webhook webhook, AlertMessage message, String sender) {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(webhook.url()).timeout(TIMEOUT).header("User-Agent", "scrimp-lb");
        webhook.token().ifPresent(token -> request.header("Authorization", "Bearer " + token));
        return switch (webhook.format()) {
            case JSON -> json(request, message, sender);
            case NTFY -> ntfy(request, message);
        };
    }

    private static HttpRequest json(HttpRequest.Builder request, AlertMessage message, String sender) {
        ObjectNode body = Json.object();
        body.put("id", message.tracked().key());
        body.put("kind", message.tracked().kind().label());
        body.put("state", message.ended().isPresent() ? "ended" : "began");
        body.put("object", message.tracked().problem().object());
        body.put("severity", message.tracked().problem().severity().label());
        body.put("summary", message.tracked().problem().summary());
        body.put("code", message.tracked().problem().code().id());
        body.put("hint", message.tracked().problem().hint());
        body.put("text", message.text());
        body.put("began", message.began().toString());
        message.ended()
                .ifPresent(time ->
                        body.put("ended", time.truncatedTo(ChronoUnit.MILLIS).toString()));
        body.put("load-balancer", sender);
        return request.header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body.toString()))
                .build();
    }

    /** See https://docs.ntfy.sh/publish/. */
    private static HttpRequest ntfy(HttpRequest.Builder request, AlertMessage message) {
        boolean over = message.ended().isPresent();
        return request.header("Title", ascii(message.title()))
                .header(
                        "Priority",
                        over || message.tracked().problem().severity() == Problem.Severity.WARNING ? "default" : "high")
                .header(
                        "Tags",
                        switch (message.outcome()) {
                            case UNKNOWN, CHANGED -> "grey_question";
                            case SOLVED, MAINTENANCE -> over ? "white_check_mark" : "rotating_light";
                        })
                .POST(BodyPublishers.ofString(message.text()))
                .build();
    }

    /**
     * Replaces characters that are not allowed in a header. Member names are untrusted and may contain such characters.
     */
    private static String ascii(String text) {
        return text.replaceAll("[^ -~]", "?");
    }
}
