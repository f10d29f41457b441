package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * The data points of one traffic chart, stored in a ring buffer. The chart's {@link HistorySpan} is divided into equal
 * steps, and each point is the average over one step. Not thread-safe.
 */
final class TrafficSeries {
    /** The names of the values in each point, in the order that {@link #add} expects. */
    static final List<String> FIELDS =
            List.of(TrafficHistory.REQUESTS, "errors-per-second", "bytes-per-second", "in-flight");

    /**
     * Estimated heap size of one series: the arrays that hold the chart points, plus the latency histogram of the
     * newest point.
     */
    static final int BYTES = HistorySpan.POINTS * (4 + 2 + 4 * FIELDS.size() + LatencySketch.BYTES)
            + LatencyDistribution.BUCKETS * 8
            + 4 * 16
            + 48;

    /**
     * The JSON field that lists the number of sampled seconds in each time step. The first step and the current step
     * are only partly sampled.
     */
    static final String OBSERVED = "observed-seconds";

    private static final int NONE = -1;

    private final HistorySpan span;

    /** Records which time step is stored in each slot of the ring buffer. */
    private final int[] steps = new int[HistorySpan.POINTS];

    private final short[] samples = new short[HistorySpan.POINTS];
    private final float[] means = new float[HistorySpan.POINTS * FIELDS.size()];
    private final byte[] sketches = new byte[HistorySpan.POINTS * LatencySketch.BYTES];
    private int current = NONE;
    private LatencyDistribution latencies = new LatencyDistribution();

    TrafficSeries(HistorySpan span) {
        this.span = span;
        Arrays.fill(steps, NONE);
    }

    /** Adds a sample to the step that contains the given time. */
    void add(long epochSecond, double[] numbers, LatencyDistribution recent) {
        int step = span.stepAt(epochSecond);
        int slot = slot(step);
        if (step != current) {
            current = step;
            samples[slot] = 0;
            steps[slot] = step;
            Arrays.fill(means, slot * numbers.length, (slot + 1) * numbers.length, 0);
            latencies = new LatencyDistribution();
        }
        samples[slot] = (short) Math.min(Short.MAX_VALUE, samples[slot] + 1);
        for (int field = 0; field < numbers.length; field++) {
            int at = slot * numbers.length + field;
            means[at] += (float) ((numbers[field] - means[at]) / samples[slot]);
        }
        latencies.add(recent);
        LatencySketch.write(latencies, sketches, slot * LatencySketch.BYTES);
    }

    private static int slot(int step) {
        return Math.floorMod(step, HistorySpan.POINTS);
    }

    /**
     * Rounds a per-second rate. Small rates keep six decimals, so that a single request in several hours does not round
     * to zero.
     */
    static double rounded(double value) {
        double precision = value < 1 ? 1e6 : value < 1_000 ? 1e3 : 1;
        return Math.round(value * precision) / precision;
    }

    /**
     * Writes all points as JSON, to be sent to another load balancer. Time steps without samples are written as {@code
     * null}.
     *
     * @param last the number of the last time step to write
     */
    void writeTo(ObjectNode entry, int last) {
        List<ArrayNode> lists = FIELDS.stream().map(entry::putArray).toList();
        ArrayNode observed = entry.putArray(OBSERVED);
        byte[] ordered = new byte[sketches.length];
        int first = last - HistorySpan.POINTS + 1;
        for (int i = 0; i < HistorySpan.POINTS; i++) {
            int slot = slot(first + i);
            observed.add(steps[slot] == first + i ? samples[slot] * HistorySpan.QUARTER.stepSeconds() : 0);
            if (steps[slot] != first + i) {
                lists.forEach(ArrayNode::addNull);
                continue;
            }
            for (int field = 0; field < lists.size(); field++) {
                lists.get(field).add(rounded(means[slot * lists.size() + field]));
            }
            System.arraycopy(
                    sketches, slot * LatencySketch.BYTES, ordered, i * LatencySketch.BYTES, LatencySketch.BYTES);
        }
        entry.put(TrafficHistory.LATENCIES, Base64.getEncoder().encodeToString(ordered));
    }

    void write(DataOutputStream out) throws IOException {
        out.writeInt(current);
        for (short taken : samples) {
            out.writeShort(taken);
        }
        // Consecutive slots usually hold consecutive step numbers. Writing each number minus its slot index therefore
        // gives runs of equal values, which compress well.
        for (int slot = 0; slot < steps.length; slot++) {
            out.writeInt(steps[slot] == NONE ? NONE : steps[slot] - slot);
        }
        for (float mean : means) {
            out.writeFloat(mean);
        }
        out.write(sketches);
    }

    /** Restores the state saved by {@link #write}. */
    void read(DataInputStream in) throws IOException {
        current = in.readInt();
        for (int slot = 0; slot < samples.length; slot++) {
            samples[slot] = in.readShort();
        }
        for (int slot = 0; slot < steps.length; slot++) {
            int distance = in.readInt();
            steps[slot] = distance == NONE ? NONE : distance + slot;
        }
        for (int i = 0; i < means.length; i++) {
            means[i] = in.readFloat();
        }
        in.readFully(sketches);
        // Rebuild the latency histogram from the saved percentiles, giving each request a weight of 10. Since addTo()
        // multiplies its argument by 1,000, we pass requests / 100.
        double requests = (double) means[slot(current) * FIELDS.size()]
                * samples[slot(current)]
                * HistorySpan.QUARTER.stepSeconds();
        LatencySketch.addTo(latencies, sketches, slot(current) * LatencySketch.BYTES, requests / 100);
    }
}
