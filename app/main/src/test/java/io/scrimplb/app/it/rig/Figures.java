package io.scrimplb.app.it.rig;

import java.time.Duration;
import java.util.List;

/** Measured values, one line each, so that a log of a build tells them. */
public final class Figures {
    private Figures() {}

    public static void tell(String name, String value) {
        System.out.println("FIGURE " + name + ": " + value);
    }

    public static void tell(String name, Duration value) {
        tell(name, value.toMillis() + " ms");
    }

    public static void tell(String name, List<Duration> values) {
        tell(
                name,
                "median " + median(values).toMillis() + " ms of "
                        + values.stream().map(Duration::toMillis).toList());
    }

    public static Duration median(List<Duration> values) {
        return values.stream().sorted().toList().get(values.size() / 2);
    }

    public static Duration since(long startNanos) {
        return Duration.ofNanos(System.nanoTime() - startNanos);
    }
}
