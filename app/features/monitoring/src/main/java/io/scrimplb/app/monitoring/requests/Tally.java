package io.scrimplb.app.monitoring.requests;

import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Adds up the requests of a period: by time step, and by the values of their fields. Not thread-safe. */
public final class Tally implements Collector {
    private static final double NANOS_PER_SECOND = 1e9;

    private final long firstMillis;
    private final long stepMillis;
    private final long[] requests;
    private final long[] errors;
    private final LatencyDistribution[] latencies;
    private final List<Field> fields;
    private final List<TopValues> tops;

    /** The count of the text at each position of the current block. This saves decoding most texts. */
    private final TopValues.@Nullable Count[] byPosition = new TopValues.Count[Block.BYTES];

    /** The positions of the selected requests in the current block. */
    private final int[] selected = new int[Block.BYTES / Block.REQUEST_BYTES];

    private boolean estimated;

    Tally(LogQuery query) {
        this.firstMillis = query.period().firstStepMillis();
        this.stepMillis = query.period().stepMillis();
        this.requests = new long[query.period().steps()];
        this.errors = new long[requests.length];
        this.latencies =
                Stream.generate(LatencyDistribution::new).limit(requests.length).toArray(LatencyDistribution[]::new);
        this.fields = Field.RANKED.stream()
                .filter(field -> query.clients() || !field.identifiesClient())
                .toList();
        this.tops = fields.stream().map(field -> new TopValues()).toList();
    }

    @Override
    public void add(Block block, Selection selection) {
        int count = 0;
        while (block.next()) {
            if (selection.matches(block)) {
                addToStep(block);
                selected[count++] = block.mark();
            }
        }
        for (int field = 0; field < fields.size(); field++) {
            addValues(block, count, fields.get(field), tops.get(field));
            estimated |= tops.get(field).prune();
        }
    }

    private void addToStep(Block at) {
        int step = (int) ((at.endMillis() - firstMillis) / stepMillis);
        requests[step] += at.weight();
        errors[step] += failures(at);
        estimated |= at.weight() > 1 && at.kind().listed();
        if (at.isHttp()) {
            latencies[step].add(
                    LatencyDistribution.bucket((long) (at.responseSeconds() * NANOS_PER_SECOND)), at.weight());
        }
    }

    private void addValues(Block block, int count, Field field, TopValues top) {
        for (int i = 0; i < count; i++) {
            block.returnTo(selected[i]);
            int position = block.position(field);
            if (position > 0) {
                TopValues.Count sums = byPosition[position];
                if (sums == null) {
                    sums = top.of(block.text(field));
                    byPosition[position] = sums;
                }
                // A raw connection has no response time.
                double seconds = block.isHttp() ? (double) block.weight() * block.responseSeconds() : 0;
                sums.add(block.weight(), failures(block), seconds);
            }
        }
        for (int i = 0; i < count; i++) {
            block.returnTo(selected[i]);
            byPosition[block.position(field)] = null;
        }
    }

    private static long failures(Block at) {
        return at.kind().severity() == RequestSeverity.FAILED ? at.weight() : 0;
    }

    /** Returns the number of requests in each step. */
    public List<Long> requests() {
        return Arrays.stream(requests).boxed().toList();
    }

    public List<Long> errors() {
        return Arrays.stream(errors).boxed().toList();
    }

    public List<LatencyDistribution> latencies() {
        return List.of(latencies);
    }

    /** Returns the most frequent values of each field that the caller may see. */
    public Map<Field, List<TopValues.Value>> top(int limit) {
        Map<Field, List<TopValues.Value>> top = new EnumMap<>(Field.class);
        for (int field = 0; field < fields.size(); field++) {
            top.put(fields.get(field), tops.get(field).top(limit));
        }
        return top;
    }

    /** Returns whether the counts of the values are estimates, because requests were sampled or the values are too many. */
    public boolean isEstimated() {
        return estimated;
    }
}
