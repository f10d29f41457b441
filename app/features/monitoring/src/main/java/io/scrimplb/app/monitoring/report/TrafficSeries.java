package io.scrimplb.app.monitoring.report;

import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The data points of one traffic chart, stored in a ring buffer. The chart's {@link HistorySpan} is divided into equal
 * steps, and each point is the average over one step. Not thread-safe.
 */
final class TrafficSeries {
    /** The number of values in each point. {@link #add} expects them in the order of {@link Points}. */
    private static final int FIELDS = 4;

    /**
     * Estimated heap size of one series: the arrays that hold the chart points, plus the latency histogram of the
     * newest point.
     */
    static final int BYTES = HistorySpan.POINTS * (4 + 2 + 4 * FIELDS + LatencySketch.BYTES)
            + LatencyDistribution.BUCKETS * 8
            + 4 * 16
            + 48;

    /**
     * The points that a load balancer sends to another, oldest first. A step without samples is empty.
     *
     * @param last the time of the last point, in steps since the epoch
     * @param observedSeconds the sampled time in each step. The first step and the current step are only partly sampled
     * @param latencies a {@link LatencySketch} for each step
     */
    record Points(
            int last,
            List<Optional<Double>> requestsPerSecond,
            List<Optional<Double>> errorsPerSecond,
            List<Optional<Double>> bytesPerSecond,
            List<Optional<Double>> inFlight,
            List<Integer> observedSeconds,
            byte[] latencies) {
        Points {
            if (Stream.of(requestsPerSecond, errorsPerSecond, bytesPerSecond, inFlight, observedSeconds)
                    .anyMatch(values -> values.size() != HistorySpan.POINTS)) {
                throw new IllegalArgumentException("wrong number of points");
            }
        }

        /** Returns the position of a time step in the lists, or -1 if the step is out of range. */
        int indexOf(int step) {
            int index = step - (last - HistorySpan.POINTS + 1);
            return index < 0 || index >= HistorySpan.POINTS ? -1 : index;
        }
    }

    private static final int NONE = -1;

    private final HistorySpan span;

    /** Records which time step is stored in each slot of the ring buffer. */
    private final int[] steps = new int[HistorySpan.POINTS];

    private final short[] samples = new short[HistorySpan.POINTS];
    private final float[] means = new float[HistorySpan.POINTS * FIELDS];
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

    /** @param last the number of the last time step to return */
    Points points(int last) {
        List<Integer> observed = new ArrayList<>();
        byte[] ordered = new byte[sketches.length];
        int first = last - HistorySpan.POINTS + 1;
        for (int i = 0; i < HistorySpan.POINTS; i++) {
            int slot = slot(first + i);
            boolean sampled = steps[slot] == first + i;
            observed.add(sampled ? samples[slot] * HistorySpan.QUARTER.stepSeconds() : 0);
            if (sampled) {
                System.arraycopy(
                        sketches, slot * LatencySketch.BYTES, ordered, i * LatencySketch.BYTES, LatencySketch.BYTES);
            }
        }
        return new Points(last, means(0, first), means(1, first), means(2, first), means(3, first), observed, ordered);
    }

    private List<Optional<Double>> means(int field, int first) {
        return IntStream.range(first, first + HistorySpan.POINTS)
                .mapToObj(step -> steps[slot(step)] == step
                        ? Optional.of(rounded(means[slot(step) * FIELDS + field]))
                        : Optional.<Double>empty())
                .toList();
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
        double requests =
                (double) means[slot(current) * FIELDS] * samples[slot(current)] * HistorySpan.QUARTER.stepSeconds();
        LatencySketch.addTo(latencies, sketches, slot(current) * LatencySketch.BYTES, requests / 100);
    }
}
