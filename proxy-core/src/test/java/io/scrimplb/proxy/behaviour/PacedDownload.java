package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;

import io.scrimplb.proxy.partners.BodyBytes;
import io.scrimplb.proxy.partners.MessageHead;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.ReceivedBody;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Downloads a body step by step, as the test permits. */
final class PacedDownload implements AutoCloseable {
    private final RawClient client;
    private final long step;
    private final Semaphore permitted = new Semaphore(0);
    private final CompletableFuture<String> digest = new CompletableFuture<>();
    private long allowance;

    private PacedDownload(RawClient client, long step) {
        this.client = client;
        this.step = step;
    }

    /** Requests the body and waits. Its head must arrive at once. */
    static PacedDownload start(RawClient client, String host, long step) throws IOException {
        PacedDownload download = new PacedDownload(client, step);
        client.head("GET / HTTP/1.1", "Host: " + host);
        MessageHead head = client.responseHead();
        if (head.status() != 200) {
            throw new IOException("the download was refused: " + head.startLine());
        }
        Thread reader = new Thread(() -> download.read(client.body("GET", head)), "paced download");
        reader.setDaemon(true);
        reader.start();
        return download;
    }

    /** Permits to read one more step. */
    void allowMore() {
        permitted.release();
    }

    /** The SHA-256 of the whole body. Permits all remaining steps. */
    String digest() throws Exception {
        permitted.release(1_000_000);
        return digest.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void read(ReceivedBody body) {
        try {
            digest.complete(BodyBytes.digest(body, this::pace));
        } catch (IOException | RuntimeException e) {
            digest.completeExceptionally(e);
        }
    }

    private void pace(long total) {
        try {
            while (total > allowance) {
                if (!permitted.tryAcquire(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)) {
                    throw new IllegalStateException("the test stopped pacing its download");
                }
                allowance += step;
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() throws IOException {
        permitted.release(1_000_000);
        client.close();
    }
}
