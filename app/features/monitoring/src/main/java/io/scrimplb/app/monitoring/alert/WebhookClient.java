package io.scrimplb.app.monitoring.alert;

import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.io.BoundedHttpClient;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Calls webhooks. Thread-safe. */
public final class WebhookClient {
    private final Duration timeout;
    private final Executor calls;
    private @Nullable BoundedHttpClient http;

    /**
     * @param timeout the time limit for the head of a response; the whole response may take twice as long
     * @param calls runs the calls, which block
     */
    public WebhookClient(Duration timeout, Executor calls) {
        this.timeout = timeout;
        this.calls = calls;
    }

    /** @param sender the name of this machine */
    CompletableFuture<BoundedHttpClient.Reply> send(Webhook webhook, AlertMessage message, String sender) {
        CompletableFuture<BoundedHttpClient.Reply> reply = new CompletableFuture<>();
        calls.execute(() -> {
            try {
                reply.complete(http().send(
                                WebhookRequests.of(webhook, message, sender, timeout), WebhookResponse::limitBytes));
            } catch (IOException | RuntimeException | Error e) {
                reply.completeExceptionally(e);
            }
        });
        return reply;
    }

    /** Returns the HTTP client, which is created lazily because most processes never send an alert. */
    private synchronized BoundedHttpClient http() {
        if (http == null) {
            http = BoundedHttpClient.remote(timeout, timeout.multipliedBy(2));
        }
        return http;
    }
}
