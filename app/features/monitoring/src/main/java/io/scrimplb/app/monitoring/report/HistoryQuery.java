package io.scrimplb.app.monitoring.report;

import java.util.Locale;
import java.util.Optional;

/**
 * A query for traffic history.
 *
 * @param name the name of the application or load balancer; empty for the fleet scope
 */
public record HistoryQuery(HistorySpan span, Scope scope, String name) {
    /** The traffic that a query covers. */
    public enum Scope {
        /** All traffic of all load balancers. */
        FLEET,
        APPLICATION,
        LOAD_BALANCER
    }

    /**
     * @param span {@code 15m}, {@code 1h}, {@code 24h} or {@code 30d}
     * @return empty if there is no such span
     */
    public static Optional<HistoryQuery> of(String span, Scope scope, String name) {
        return HistorySpan.of(span).map(found -> new HistoryQuery(found, scope, name));
    }

    /** Encodes this query as the argument of {@link FleetPart#HISTORY}. */
    public String text() {
        return span.label() + ' ' + scope.name().toLowerCase(Locale.ROOT) + ' ' + name;
    }

    /** @throws IllegalArgumentException if the text is not in the format of {@link #text()} */
    static HistoryQuery parse(String text) {
        String[] words = text.split(" ", 3);
        if (words.length < 2) {
            throw new IllegalArgumentException("not a query: " + text);
        }
        return of(words[0], Scope.valueOf(words[1].toUpperCase(Locale.ROOT)), words.length < 3 ? "" : words[2])
                .orElseThrow(() -> new IllegalArgumentException("not a span: " + words[0]));
    }
}
