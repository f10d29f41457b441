package io.scrimplb.app.main.demo;

import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.io.BoundedHttpClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Sends a few requests per second to fill the demo's charts. Also tells the user when a backend stops or starts
 * responding.
 */
final class DemoTraffic implements AutoCloseable {
    /** The response header in which an application names its backend. */
    static final String NAME_HEADER = "X-Demo-Backend";

    private static final Duration PAUSE = Duration.ofSeconds(1);
    /**
     * The number of background requests per burst. It must be even, so that the user's own requests still alternate
     * between the two demo backends.
     */
    private static final int REQUESTS_PER_ROUND = 4;

    private final Worker worker = Worker.named("demo-traffic");
    private final BoundedHttpClient client = BoundedHttpClient.direct(BoundedHttpClient.REQUEST_TIMEOUT);
    private final HttpRequest request;
    private final Consumer<String> narrator;

    private Set<String> lastAnswering = Set.of();
    private long sent;
    private long failed;

    /** @param narrator receives messages for the user */
    DemoTraffic(URI url, Consumer<String> narrator) {
        this.request = HttpRequest.newBuilder(url).build();
        this.narrator = narrator;
        worker.repeat(PAUSE, this::sendRound);
    }

    private void sendRound() {
        Set<String> answering = new TreeSet<>();
        for (int i = 0; i < REQUESTS_PER_ROUND; i++) {
            sent++;
            try {
                client.send(request).header(NAME_HEADER).ifPresentOrElse(answering::add, () -> failed++);
            } catch (IOException e) {
                failed++;
            }
        }
        if (!answering.equals(lastAnswering) && !Thread.currentThread().isInterrupted()) {
            lastAnswering = answering;
            narrator.accept(
                    "Responses are coming from " + (answering.isEmpty() ? "nobody" : String.join(" and ", answering))
                            + ". Requests so far: " + sent + ", failed: " + failed + ".");
        }
    }

    @Override
    public void close() {
        worker.close();
    }
}
