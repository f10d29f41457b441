package io.scrimplb.app.monitoring.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;

/**
 * The difference between the clock of this load balancer and that of one that asks it something. The times in a question are
 * translated to the own clock, and those in the answer to the clock of the other one. So events and series of all load balancers
 * fit together.
 *
 * @param aheadSeconds how far the own clock is ahead; negative if it is late
 */
record ClockSkew(long aheadSeconds) {
    static final ClockSkew NONE = new ClockSkew(0);

    /** Smaller differences do no harm. A question may also be on its way for a moment. */
    private static final Duration TOLERANCE = Duration.ofSeconds(5);

    /** Fields with times that a load balancer has read from its clock. */
    private static final List<String> TIMES =
            List.of("time", "since", "forgotten-at", "published", "changed", "last-request");

    /** Characters of a time up to its seconds. */
    private static final int SECONDS_END = "2026-01-01T00:00:00".length();

    /**
     * The difference after a new comparison. It stays the same unless it has clearly changed, because an event must not get
     * another time with each answer.
     *
     * @param own time in milliseconds since the epoch
     * @param other the same moment on the other clock
     */
    ClockSkew next(long own, long other) {
        Duration ahead = Duration.ofMillis(own - other);
        // Not the same limit as for the begin, for a difference near the limit.
        if (ahead.abs().compareTo(aheadSeconds == 0 ? TOLERANCE : TOLERANCE.dividedBy(2)) < 0) {
            return NONE;
        }
        return ahead.minusSeconds(aheadSeconds).abs().compareTo(TOLERANCE) < 0
                ? this
                : new ClockSkew(Math.round(ahead.toMillis() / 1e3));
    }

    /** The argument of a question, with its time on the own clock. */
    String translateRequest(FleetPart part, String argument) {
        return part == FleetPart.EVENTS && aheadSeconds != 0
                ? EventQuery.parse(argument)
                        .shifted(Duration.ofSeconds(aheadSeconds))
                        .text()
                : argument;
    }

    /** Changes the times in an answer to those of the clock of the one who asks. */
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

    /** Keeps the fraction as it is written, because times are sorted as texts. */
    private String translate(String time) {
        try {
            String seconds = Instant.parse(time.substring(0, SECONDS_END) + "Z")
                    .minusSeconds(aheadSeconds)
                    .toString();
            return seconds.substring(0, SECONDS_END) + time.substring(SECONDS_END);
        } catch (DateTimeParseException | IndexOutOfBoundsException e) {
            // Not a time.
            return time;
        }
    }
}
