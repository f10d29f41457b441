package io.scrimplb.app.monitoring.accesslog;

import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;

/**
 * Formats timestamps in UTC. The date is cached for a day, because formatting it takes longer than all other fields of
 * a line together. Not thread-safe.
 */
final class TimestampFormat {
    private static final long DAY_MILLIS = 86_400_000;
    private static final int HOUR_MILLIS = 3_600_000;
    private static final int MINUTE_MILLIS = 60_000;
    private static final int SECOND_MILLIS = 1_000;

    private final DateTimeFormatter dateFormat;
    private long day = Long.MIN_VALUE;
    private byte[] date = {};

    /** @param dateFormat formats the part before the hour; must produce only ASCII characters */
    TimestampFormat(DateTimeFormatter dateFormat) {
        this.dateFormat = dateFormat;
    }

    /**
     * Writes the date and {@code HH:mm:ss}.
     *
     * @param epochMillis milliseconds since the epoch
     */
    void write(long epochMillis, LineBuffer line) {
        long today = Math.floorDiv(epochMillis, DAY_MILLIS);
        if (today != day) {
            date = dateFormat.format(LocalDate.ofEpochDay(today)).getBytes(StandardCharsets.US_ASCII);
            day = today;
        }
        int millis = (int) (epochMillis - today * DAY_MILLIS);
        line.put(date);
        line.putDigits(millis / HOUR_MILLIS, 2);
        line.put(':');
        line.putDigits(millis % HOUR_MILLIS / MINUTE_MILLIS, 2);
        line.put(':');
        line.putDigits(millis % MINUTE_MILLIS / SECOND_MILLIS, 2);
    }
}
