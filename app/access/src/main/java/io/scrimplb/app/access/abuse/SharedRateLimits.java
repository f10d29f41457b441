package io.scrimplb.app.access.abuse;

import io.scrimplb.app.core.feature.Feature;
import io.scrimplb.app.core.feature.FeatureContext;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.peers.Topic;
import io.scrimplb.app.core.process.Worker;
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
 * Sends the counts of rate limits to the other load balancers, and takes theirs; see {@link ClientRates}. A lost message is not repeated.
 * Nothing runs without a rate limit, or without another load balancer. Thread-safe.
 */
public final class SharedRateLimits implements Feature {
    private static final int USAGE_BYTES = 2 * Long.BYTES + Integer.BYTES;

    private final ClientRates rates;
    private final Peers peers;
    private final Topic<List<Usage>> topic;
    private final Worker worker;
    private final LongSupplier nanoTime;

    /** Used only by the worker; null while nothing is reported. */
    private Worker.@Nullable Scheduled reporting;

    /**
     * @param secret of the cluster, which hides the clients in messages. Without one, anybody can test a guess
     * @param nanoTime as {@link System#nanoTime}
     */
    public SharedRateLimits(
            ClientRates rates, Optional<ClusterSecret> secret, Peers peers, Worker worker, LongSupplier nanoTime) {
        this.rates = rates;
        this.peers = peers;
        this.topic = peers.topic("rate-limits", new Codec<>(SharedRateLimits::encode, SharedRateLimits::decode));
        this.worker = worker;
        this.nanoTime = nanoTime;
        byte[] key = secret.map(one -> one.deriveKey("rate limits")).orElse(new byte[2 * Long.BYTES]);
        rates.share(key, () -> worker.execute(this::plan));
    }

    @Override
    public void open(FeatureContext context) {
        // Quick and without a lock, and a queue would make the reports late.
        topic.subscribe(Runnable::run, (from, report) -> rates.charge(report, nanoTime.getAsLong()));
        peers.watch(Runnable::run, view -> {
            rates.others(view.others().size());
            if (rates.hasLimits()) {
                worker.execute(this::plan);
            }
        });
    }

    private void plan() {
        boolean needed = rates.hasLimits() && !peers.otherIds().isEmpty();
        if (needed && reporting == null) {
            reporting = worker.every(ClientRates.REPORT_PERIOD, this::report);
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
        report.forEach(one -> bytes.putLong(one.limit()).putLong(one.client()).putInt(one.requests()));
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
