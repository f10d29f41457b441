package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;

/**
 * The difference between the local clock and a peer's clock. It is used to convert timestamps when answering the peer's
 * queries, so that data from all load balancers lines up.
 *
 * @param aheadSeconds local time minus the peer's time
 */
record ClockSkew(long aheadSeconds) {
    static final ClockSkew NONE = new ClockSkew(0);

    /** Clock differences below this threshold are ignored. They are harmless and may just be network delay. */
    private static final Duration TOLERANCE = Duration.ofSeconds(5);

    /** The JSON fields that hold timestamps from a load balancer's clock. */
    private static final List<String> TIMES =
            List.of("time", "since", "forgotten-at", "published", "changed", "last-request");

    /** Length of an ISO timestamp up to and including the seconds. */
    private static final int SECONDS_END = "2026-01-01T00:00:00".length();

    /**
     * Updates the skew from a new measurement. Changes of a few seconds are ignored, so that network jitter does not
     * make event timestamps vary between responses.
     *
     * @param own the local time in epoch milliseconds
     * @param other the peer's time at the same moment
     */
    ClockSkew next(long own, long other) {
        Duration ahead = Duration.ofMillis(own - other);
        // Use hysteresis, so that a borderline skew does not toggle the correction. It turns on at TOLERANCE and turns
        // off below TOLERANCE / 2.
        if (ahead.abs().compareTo(aheadSeconds == 0 ? TOLERANCE : TOLERANCE.dividedBy(2)) < 0) {
            return NONE;
        }
        return ahead.minusSeconds(aheadSeconds).abs().compareTo(TOLERANCE) < 0
                ? this
                : new ClockSkew(Math.round(ahead.toMillis() / 1e3));
    }

    /**
     * Converts the start time of a peer's event query from the peer's clock to the local clock. For other kinds of
     * query, returns {@code argument} unchanged.
     */
    String translateRequest(FleetPart part, String argument) {
        return part == FleetPart.EVENTS && aheadSeconds != 0
                ? EventQuery.parse(argument)
                        .shifted(Duration.ofSeconds(aheadSeconds))
                        .text()
                : argument;
    }

    /** Converts the times in a response to the requester's clock, in place. */
    void translateResponse(FleetPart part, String argument, ArrayNode entries) {
        if (aheadSeconds == 0) {
            return;
        }
        if (part == FleetPart.HISTORY) {
            HistoryQuery query = HistoryQuery.parse(argument);
            long steps = Math.round((double) aheadSeconds / query.span().stepSeconds());
            for (JsonNode entry : entries) {
                ((ObjectNode) entry)
                        .put(
                                TrafficHistory.LAST,
                                entry.path(TrafficHistory.LAST).asLong() - steps);
            }
        } else {
            entries.forEach(this::translate);
        }
    }

    private void translate(JsonNode entry) {
        if (entry instanceof ObjectNode fields) {
            for (String name : TIMES) {
                JsonNode time = fields.path(name);
                if (time.isTextual()) {
                    fields.put(name, translate(time.asText()));
                }
            }
        }
    }

    /**
     * Shifts an ISO timestamp by whole seconds to match the peer's clock. The fraction of a second is copied as text.
     * Reformatting it could change the number of digits, and timestamps would then no longer sort correctly as strings.
     */
    private String translate(String time) {
        try {
            String seconds = Instant.parse(time.substring(0, SECONDS_END) + "Z")
                    .minusSeconds(aheadSeconds)
                    .toString();
            return seconds.substring(0, SECONDS_END) + time.substring(SECONDS_END);
        } catch (DateTimeParseException | IndexOutOfBoundsException e) {
            // The value is not a timestamp.
            return time;
        }
    }
}
