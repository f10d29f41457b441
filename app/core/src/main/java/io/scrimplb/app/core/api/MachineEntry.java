package io.scrimplb.app.core.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.membership.wire.ClaimsJson;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A machine of the cluster, as {@code /api/v1/machines} and {@code scrimp members} show it.
 *
 * @param label the name to show to people
 * @param id the credential by which it is revoked; empty if that is not known
 * @param state {@link #UP}, {@link #OLD_SECRET} or {@link #AWAY}
 * @param service whether an operator has taken it out of service
 * @param shownWith for a backend on the machine of a load balancer, the member name of that load balancer
 * @param lastSeen when it left the cluster, if it is away
 */
public record MachineEntry(
        String name,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) String label,
        String role,
        String id,
        String joinedBy,
        String state,
        Optional<String> address,
        Optional<String> ipAddress,
        ClaimsJson.Texts limits,
        boolean tenant,
        String host,
        boolean self,
        String service,
        @JsonUnwrapped Optional<Activity> activity,
        Optional<String> shownWith,
        Optional<Instant> lastSeen) {
    public static final String UP = "up";
    /** The machine is connected but has not yet received the current cluster secret. */
    public static final String OLD_SECRET = "old-secret";

    public static final String AWAY = "away";

    /** The response to {@code GET /api/v1/machines}. */
    public record Listing(List<MachineEntry> machines) {}

    /**
     * The current activity of a connected machine.
     *
     * @param applications the names of its first few applications
     * @param path how requests reach the machine: {@code tunnel}, {@code local} or {@code direct}
     * @param cpu the CPU utilization, from 0 to 1
     * @param memory the memory utilization, from 0 to 1
     */
    public record Activity(
            String member,
            int applicationCount,
            List<String> applications,
            Optional<String> path,
            Optional<String> version,
            Optional<Double> cpu,
            Optional<Double> memory,
            int inFlight) {}
}
