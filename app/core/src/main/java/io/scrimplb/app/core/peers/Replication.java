package io.scrimplb.app.core.peers;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Which load balancers have stored a change.
 *
 * @param on names of those that have it on disk
 * @param missing names of the others, each with a reason such as {@code is away}. They get it later
 * @param isProvisional whether a majority may exist that does not know the change, and may accept a competing one
 */
public record Replication(
        Set<String> on,
        Map<String, String> missing,
        @JsonProperty(required = true) boolean isProvisional) {
    public Replication {
        on = Set.copyOf(on);
        missing = Map.copyOf(missing);
    }

    /** Provisional unless more than half have it. */
    public Replication(Set<String> on, Map<String, String> missing) {
        this(on, missing, on.size() <= missing.size());
    }

    /** As in {@code provisional: saved on 1 of 2: lb-b is away}. */
    public String message() {
        String reasons = missing.entrySet().stream()
                .map(one -> one.getKey() + " " + one.getValue())
                .sorted()
                .collect(Collectors.joining(", "));
        return (isProvisional ? "provisional: " : "") + "saved on " + on.size() + " of " + (on.size() + missing.size())
                + (reasons.isEmpty() ? "" : ": " + reasons);
    }
}
