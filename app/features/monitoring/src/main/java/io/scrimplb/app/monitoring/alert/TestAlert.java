package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.monitoring.catalogue.MonitoringProblem;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.io.IoErrorText;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Sends one alert that belongs to no incident, without retries. Stateless. */
public final class TestAlert {
    /** The response of {@code POST /api/v1/test-alert}. */
    public record Result(List<Delivery> webhooks) {}

    /**
     * What one webhook did with the alert.
     *
     * @param host the host of its URL, whose other parts may be secret
     * @param error empty if the webhook accepted the alert
     */
    public record Delivery(String host, Optional<String> error) {}

    private TestAlert() {}

    /** @param sender the name of this machine */
    public static CompletableFuture<Result> send(
            List<Webhook> webhooks, WebhookClient client, String sender, Instant now) {
        var message = new AlertMessage(
                new TrackedProblem(IncidentKind.TEST, sender, MonitoringProblem.TEST_ALERT.about(sender)),
                now.truncatedTo(ChronoUnit.MILLIS),
                Optional.empty());
        List<CompletableFuture<Delivery>> deliveries = webhooks.stream()
                .distinct()
                .map(webhook -> client.send(webhook, message, sender)
                        .handle((reply, failure) -> new Delivery(
                                webhook.url().getHost(),
                                reply == null ? Optional.of(IoErrorText.text(failure)) : refusal(webhook, reply, now))))
                .toList();
        return CompletableFuture.allOf(deliveries.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> new Result(
                        deliveries.stream().map(CompletableFuture::join).toList()));
    }

    private static Optional<String> refusal(Webhook webhook, BoundedHttpClient.Reply reply, Instant now) {
        WebhookResponse response = WebhookResponse.of(reply, now);
        return response.accepted()
                ? Optional.empty()
                : Optional.of("status " + response.status() + WebhookResponse.quote(response.text(), webhook));
    }
}
