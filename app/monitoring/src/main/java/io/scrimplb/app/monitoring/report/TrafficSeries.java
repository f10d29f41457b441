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
 * The traffic of one application or load balancer in one {@link HistorySpan}: a ring with a point for each step. The point of the current
 * step is the mean of the samples so far. Not thread-safe.
 */
final class TrafficSeries {
    /** The numbers of a point, in the order in which {@link #add} takes them. */
    static final List<String> FIELDS =
            List.of(TrafficHistory.REQUESTS, "errors-per-second", "bytes-per-second", "in-flight");

    /** Memory for one series: its step, its samples, the numbers and a sketch for each point, and the distribution of the current step. */
    static final int BYTES = HistorySpan.POINTS * (4 + 2 + 4 * FIELDS.size() + LatencySketch.BYTES)
            + LatencyDistribution.BUCKETS * 8
            + 4 * 16
            + 48;

    /** The series that tells for how long each step was observed. It is less than the step for the first one and the running one. */
    static final String OBSERVED = "observed-seconds";

    private static final int NONE = -1;

    private final HistorySpan span;

    /** The number of the step for which each point is valid. */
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

    /** Adds a sample for the step that contains a moment. */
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

    /** Precise enough to show one request in the longest step. */
    static double rounded(double value) {
        double precision = value < 1 ? 1e6 : value < 1_000 ? 1e3 : 1;
        return Math.round(value * precision) / precision;
    }

    /**
     * Writes all points for another load balancer, {@code null} for steps without samples.
     *
     * @param last the last step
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
        // As distances, most steps are equal and take no room.
        for (int slot = 0; slot < steps.length; slot++) {
            out.writeInt(steps[slot] == NONE ? NONE : steps[slot] - slot);
        }
        for (float mean : means) {
            out.writeFloat(mean);
        }
        out.write(sketches);
    }

    /** Reads what {@link #write} wrote. */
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
        // Each request is in about ten samples, and a sketch adds a thousand for each unit of weight.
        double requests = (double) means[slot(current) * FIELDS.size()]
                * samples[slot(current)]
                * HistorySpan.QUARTER.stepSeconds();
        LatencySketch.addTo(latencies, sketches, slot(current) * LatencySketch.BYTES, requests / 100);
    }
}
