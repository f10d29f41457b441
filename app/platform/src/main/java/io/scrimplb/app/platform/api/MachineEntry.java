package io.scrimplb.app.platform.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.model.application.Launcher;
import io.scrimplb.membership.Claims;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A machine in the output of {@code /api/v1/machines} and {@code scrimp members}.
 *
 * @param id the credential ID, used to revoke access; empty if unknown
 * @param state {@link #UP}, {@link #OLD_SECRET} or {@link #AWAY}
 * @param service the service state set by an operator
 * @param applications the names of its first few applications; for an absent machine, those that it last announced
 * @param shownWith if this is a backend, the name of the load balancer on the same machine
 * @param lastSeen the departure time of an absent machine
 */
public record MachineEntry(
        String name,
        String role,
        String id,
        String joinedBy,
        String state,
        Optional<String> address,
        Optional<String> ipAddress,
        Claims limits,
        String host,
        boolean self,
        String service,
        int applicationCount,
        List<String> applications,
        @JsonUnwrapped Optional<Activity> activity,
        Optional<String> shownWith,
        Optional<Instant> lastSeen) {
    public static final String UP = "up";
    /** The machine is connected but has not yet received the current cluster secret. */
    public static final String OLD_SECRET = "old-secret";

    public static final String AWAY = "away";

    /** The response to {@code GET /api/v1/machines}. */
    public record Listing(List<MachineEntry> machines) {}

    /** What a command for a machine has to look like; see {@link Launcher}. */
    public record Commands(String prefix, Launcher.Kind kind, boolean bridged, boolean seesContainers) {
        public static Commands of(Launcher launcher) {
            return new Commands(launcher.command(), launcher.kind(), launcher.bridged(), launcher.seesContainers());
        }
    }

    /**
     * The current activity of a connected machine.
     *
     * @param path how requests reach the machine: {@code tunnel}, {@code local} or {@code direct}
     * @param commands how commands are run there, if the machine has said so
     * @param cpu the CPU utilization, from 0 to 1
     * @param memory the memory utilization, from 0 to 1
     */
    public record Activity(
            String member,
            Optional<String> path,
            Optional<String> version,
            Optional<Commands> commands,
            Optional<Double> cpu,
            Optional<Double> memory,
            int inFlight) {}
}
