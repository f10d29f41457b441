package io.scrimplb.app.platform.peers;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reports which load balancers have stored a change.
 *
 * @param on the names of the load balancers that have the change on disk
 * @param missing maps the name of each remaining load balancer to a reason, such as "is away"
 * @param isProvisional whether the change may not have reached a majority, so that a conflicting change is still
 *     possible
 */
public record Replication(
        Set<String> on,
        Map<String, String> missing,
        @JsonProperty(required = true) boolean isProvisional) {
    public Replication {
        on = Set.copyOf(on);
        missing = Map.copyOf(missing);
    }

    /**
     * Creates a result from the load balancers that have saved the change ({@code on}) and those that have not ({@code
     * missing}). Sets {@code isProvisional} unless more than half have saved it.
     */
    public Replication(Set<String> on, Map<String, String> missing) {
        this(on, missing, on.size() <= missing.size());
    }

    /** Returns whether the change exists only in memory, because no disk and no database has confirmed it. */
    public boolean isUnsaved() {
        return isProvisional && on.isEmpty();
    }

    /** Returns a summary such as {@code provisional: saved on 1 of 2: lb-b is away}. */
    public String message() {
        if (on.size() == 1 && missing.isEmpty() && !isProvisional) {
            return "saved";
        }
        String reasons = missing.entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .sorted()
                .collect(Collectors.joining(", "));
        return (isProvisional ? "provisional: " : "") + "saved on " + on.size() + " of " + (on.size() + missing.size())
                + (reasons.isEmpty() ? "" : ": " + reasons);
    }
}
