package io.scrimplb.app.platform.cli;

import java.util.List;
import java.util.Locale;

/** Formats numbers for display in about five characters. Stateless. */
public final class FigureText {
    private static final List<String> SIZE_UNITS = List.of("B", "kB", "MB", "GB");

    private FigureText() {}

    /** Formats a per-second rate. */
    public static String rate(double perSecond) {
        if (perSecond >= 10_000) {
            return String.format(Locale.ROOT, "%.0fk", perSecond / 1_000);
        }
        return perSecond == 0 ? "0" : String.format(Locale.ROOT, perSecond < 9.95 ? "%.1f" : "%.0f", perSecond);
    }

    /** Formats a size in powers of 1,000, as the console does, for example as {@code 512 B} or {@code 1.5 MB}. */
    public static String bytes(long bytes) {
        double size = bytes;
        int power = 0;
        for (; size >= 999.5 && power < SIZE_UNITS.size() - 1; power++) {
            size /= 1_000;
        }
        return String.format(
                Locale.ROOT, power > 0 && size < 9.95 ? "%.1f %s" : "%.0f %s", size, SIZE_UNITS.get(power));
    }

    /** Formats a duration, for example as {@code 0.4ms}, {@code 12ms} or {@code 1.5s}. NaN is shown as a dash. */
    public static String time(double seconds) {
        double millis = seconds * 1_000;
        if (Double.isNaN(seconds)) {
            return "-";
        }
        return millis >= 999.5
                ? String.format(Locale.ROOT, seconds < 99.5 ? "%.1fs" : "%.0fs", seconds)
                : String.format(Locale.ROOT, millis < 9.95 ? "%.1fms" : "%.0fms", millis);
    }
}
