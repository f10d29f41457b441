package io.scrimplb.app.monitoring.report;

import java.util.Arrays;
import java.util.Optional;

/**
 * The time range of a traffic chart. Each chart point covers one interval, called a step. Longer ranges use longer
 * steps, so all charts have the same number of points.
 */
public enum HistorySpan {
    QUARTER("15m", 4, 24),
    HOUR("1h", 16, 24),
    DAY("24h", 384, 24),
    MONTH("30d", 11_520, 30);

    /**
     * Number of data points in each time span, enough for a chart on a large screen. For example, the 15-minute span
     * has a point every 4 seconds.
     */
    static final int POINTS = 225;

    private final String label;
    private final int stepSeconds;
    private final int usageSteps;

    HistorySpan(String label, int stepSeconds, int usageSteps) {
        this.usageSteps = usageSteps;
        this.label = label;
        this.stepSeconds = stepSeconds;
    }

    /** Returns the name used in requests. */
    String label() {
        return label;
    }

    int stepSeconds() {
        return stepSeconds;
    }

    /**
     * Returns the number of the step that contains the given time. Steps are counted from the epoch, so all load
     * balancers agree on them.
     */
    int stepAt(long epochSecond) {
        return (int) (epochSecond / stepSeconds);
    }

    /** Returns the number of {@link UsageLedger} intervals in this span, such as 24 for a day or 30 for a month. */
    int usageSteps() {
        return usageSteps;
    }

    long usageStepMillis() {
        return 1_000L * POINTS * stepSeconds / usageSteps;
    }

    long usageStepAt(long epochMillis) {
        return epochMillis / usageStepMillis();
    }

    /**
     * Returns the span with the given label, if there is one.
     *
     * @param label a label such as {@code 24h}
     */
    public static Optional<HistorySpan> of(String label) {
        return Arrays.stream(values()).filter(span -> span.label.equals(label)).findFirst();
    }
}
