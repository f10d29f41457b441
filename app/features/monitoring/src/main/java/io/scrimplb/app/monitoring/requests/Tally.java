package io.scrimplb.app.monitoring.requests;

import io.scrimplb.proxy.telemetry.LatencyDistribution;
import io.scrimplb.proxy.telemetry.RequestSeverity;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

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

    // The selected requests of the current block.
    private final int[] marks = new int[Block.MAX_REQUESTS];
    private final int[] weights = new int[Block.MAX_REQUESTS];
    private final int[] failures = new int[Block.MAX_REQUESTS];
    private final float[] seconds = new float[Block.MAX_REQUESTS];

    // The distinct texts of one field in those requests. Each is looked up in its top values only once for the block.
    private final int[] positions = new int[Block.MAX_REQUESTS];
    private final long[] textWeights = new long[Block.MAX_REQUESTS];
    private final long[] textFailures = new long[Block.MAX_REQUESTS];
    private final double[] textSeconds = new double[Block.MAX_REQUESTS];

    /** For the position of each distinct text, its index. Other elements are left over from earlier blocks. */
    private final char[] indexes = new char[Block.BYTES];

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
                select(block, count++);
            }
        }
        for (int field = 0; field < fields.size(); field++) {
            int texts = sumByText(block, count, fields.get(field));
            addTexts(block, texts, tops.get(field));
        }
    }

    private void select(Block at, int index) {
        int step = (int) ((at.endMillis() - firstMillis) / stepMillis);
        int weight = at.weight();
        marks[index] = at.mark();
        weights[index] = weight;
        failures[index] = at.kind().severity() == RequestSeverity.FAILED ? weight : 0;
        // A raw connection has no response time.
        seconds[index] = 0;
        if (at.isHttp()) {
            float response = at.responseSeconds();
            seconds[index] = weight * response;
            latencies[step].add(LatencyDistribution.bucket((long) (response * NANOS_PER_SECOND)), weight);
        }
        requests[step] += weight;
        errors[step] += failures[index];
        estimated |= weight > 1 && at.kind().listed();
    }

    /** Returns the number of distinct texts. */
    private int sumByText(Block block, int count, Field field) {
        int texts = 0;
        for (int i = 0; i < count; i++) {
            int position = block.position(marks[i], field);
            int index = indexes[position];
            if (index >= texts || positions[index] != position) {
                index = texts++;
                indexes[position] = (char) index;
                positions[index] = position;
                textWeights[index] = 0;
                textFailures[index] = 0;
                textSeconds[index] = 0;
            }
            textWeights[index] += weights[i];
            textFailures[index] += failures[i];
            textSeconds[index] += seconds[i];
        }
        return texts;
    }

    private void addTexts(Block block, int texts, TopValues top) {
        for (int i = 0; i < texts; i++) {
            int position = positions[i];
            if (position > 0) {
                top.add(
                        block.bytes(),
                        position + 1,
                        position + 1 + block.length(position),
                        textWeights[i],
                        textFailures[i],
                        textSeconds[i]);
            }
        }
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

    /** Returns the most frequent values of each field that the caller may see, without the cache if it is unused. */
    public Map<Field, List<TopValues.Value>> top(int limit) {
        Map<Field, List<TopValues.Value>> top = new EnumMap<>(Field.class);
        for (int field = 0; field < fields.size(); field++) {
            top.put(fields.get(field), tops.get(field).top(limit));
        }
        top.remove(Field.CACHE, List.of());
        return top;
    }

    /** Returns whether the counts of the values are estimates, because requests were sampled or the values are too many. */
    public boolean isEstimated() {
        return estimated || tops.stream().anyMatch(TopValues::hasOverflowed);
    }
}
