package io.scrimplb.app.monitoring.report;

import java.util.Arrays;
import java.util.Optional;

/** How far a history reaches back. A longer one has longer steps, so that each has the same number of points. */
public enum HistorySpan {
    QUARTER("15m", 4, 24),
    HOUR("1h", 16, 24),
    DAY("24h", 384, 24),
    MONTH("30d", 11_520, 30);

    /** 15 minutes in steps of 4 s. More than a chart has room for on a phone, and enough for a large screen. */
    static final int POINTS = 225;

    private final String label;
    private final int stepSeconds;
    private final int usageSteps;

    HistorySpan(String label, int stepSeconds, int usageSteps) {
        this.usageSteps = usageSteps;
        this.label = label;
        this.stepSeconds = stepSeconds;
    }

    /** Its name in requests. */
    String label() {
        return label;
    }

    int stepSeconds() {
        return stepSeconds;
    }

    /** Number of the step that contains a moment. All load balancers count from the epoch, so their steps agree. */
    int stepAt(long epochSecond) {
        return (int) (epochSecond / stepSeconds);
    }

    /** Number of the steps in which the {@link UsageLedger} counts. They are longer than those of the charts; those of a month are the days of UTC. */
    int usageSteps() {
        return usageSteps;
    }

    long usageStepMillis() {
        return 1_000L * POINTS * stepSeconds / usageSteps;
    }

    long usageStepAt(long epochMillis) {
        return epochMillis / usageStepMillis();
    }

    /** @param label such as {@code 24h} */
    public static Optional<HistorySpan> of(String label) {
        return Arrays.stream(values()).filter(span -> span.label.equals(label)).findFirst();
    }
}
