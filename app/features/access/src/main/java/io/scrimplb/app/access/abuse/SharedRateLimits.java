package io.scrimplb.app.access.abuse;

import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Topic;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.ClientRates.Usage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges rate limit counters with the other load balancers; see {@link ClientRates}. Lost messages are not resent.
 * Reporting runs only if there is a rate limit and at least one other load balancer. Thread-safe.
 */
public final class SharedRateLimits implements Feature {
    private static final int USAGE_BYTES = 2 * Long.BYTES + Integer.BYTES;

    private final ClientRates rates;
    private final Peers peers;
    private final Topic<List<Usage>> topic;
    private final Worker worker;
    private final LongSupplier nanoTime;

    /** The periodic reporting task, or null while reporting is off. Accessed only on the worker thread. */
    private Worker.@Nullable Scheduled reporting;

    /**
     * @param secret the cluster secret. Messages identify clients by a hash, and the secret keeps eavesdroppers from
     *     computing that hash
     * @param nanoTime a time source equivalent to {@link System#nanoTime}
     */
    public SharedRateLimits(
            ClientRates rates, Optional<ClusterSecret> secret, Peers peers, Worker worker, LongSupplier nanoTime) {
        this.rates = rates;
        this.peers = peers;
        this.topic = peers.topic("rate-limits", new Codec<>(SharedRateLimits::encode, SharedRateLimits::decode));
        this.worker = worker;
        this.nanoTime = nanoTime;
        byte[] key = secret.map(clusterSecret -> clusterSecret.deriveKey("rate limits"))
                .orElse(new byte[2 * Long.BYTES]);
        rates.share(key, () -> worker.execute(this::plan));
    }

    @Override
    public void open(FeatureContext context) {
        // Handle reports on the receiving thread. Applying them is fast and lock-free, and queueing would delay them.
        topic.subscribe(Runnable::run, (from, report) -> rates.charge(report, nanoTime.getAsLong()));
        peers.watch(Runnable::run, view -> {
            rates.setPeerCount(view.others().size());
            if (rates.hasLimits()) {
                worker.execute(this::plan);
            }
        });
    }

    private void plan() {
        boolean needed = rates.hasLimits() && !peers.otherIds().isEmpty();
        if (needed && reporting == null) {
            reporting = worker.repeat(ClientRates.REPORT_PERIOD, this::report);
        } else if (!needed && reporting != null) {
            reporting.cancel();
            reporting = null;
        }
    }

    private void report() {
        List<Usage> report = rates.report();
        if (!report.isEmpty()) {
            topic.broadcast(report);
        }
    }

    private static String encode(List<Usage> report) {
        ByteBuffer bytes = ByteBuffer.allocate(report.size() * USAGE_BYTES);
        report.forEach(
                usage -> bytes.putLong(usage.limit()).putLong(usage.client()).putInt(usage.requests()));
        return Base64.getEncoder().encodeToString(bytes.array());
    }

    private static List<Usage> decode(String text) {
        ByteBuffer bytes = ByteBuffer.wrap(Base64.getDecoder().decode(text));
        List<Usage> report = new ArrayList<>();
        while (bytes.hasRemaining()) {
            report.add(new Usage(bytes.getLong(), bytes.getLong(), bytes.getInt()));
        }
        return report;
    }

    @Override
    public void close() {
        worker.close();
    }
}
