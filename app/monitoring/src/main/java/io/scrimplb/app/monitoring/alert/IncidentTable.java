package io.scrimplb.app.monitoring.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Tracks the incidents known to this load balancer or its peers. Performs no I/O. Not thread-safe. */
final class IncidentTable {
    private final Map<String, Incident> incidents = new TreeMap<>();

    /**
     * Updates all incidents from the latest local and remote observations.
     *
     * @param self the ID of this load balancer
     * @param found the problems that this load balancer currently sees
     * @param others the incidents that the other load balancers last reported, keyed by member ID and then by {@link
     *     TrackedProblem#key}
     * @param after see {@link Incident#update}
     * @return the alerts that this load balancer must send
     */
    List<AlertMessage> update(
            String self,
            List<TrackedProblem> found,
            Map<String, Map<String, SharedIncident>> others,
            Reporters reporters,
            Duration after,
            Instant now) {
        Map<String, TrackedProblem> present = new HashMap<>();
        for (TrackedProblem tracked : found) {
            present.put(tracked.key(), tracked);
            incidents.computeIfAbsent(tracked.key(), key -> new Incident(self, tracked));
        }
        Map<String, Map<String, SharedIncident>> remote = new HashMap<>();
        others.forEach((id, table) -> table.forEach((key, incident) -> {
            remote.computeIfAbsent(key, first -> new HashMap<>()).put(id, incident);
            if (incident.state() == SharedIncident.State.TOLD) {
                incidents.computeIfAbsent(key, first -> new Incident(self, incident.tracked()));
            }
        }));
        List<AlertMessage> messages = new ArrayList<>();
        incidents.forEach((key, incident) -> incident.update(
                        present.get(key), remote.getOrDefault(key, Map.of()), reporters, after, now)
                .map(message -> goesOn(message, found) ? message.as(AlertMessage.Outcome.CHANGED) : message)
                .ifPresent(messages::add));
        incidents.values().removeIf(incident -> incident.isForgotten(now));
        return messages;
    }

    /**
     * Returns whether {@code message} would misleadingly say "solved" while {@code found} contains another problem with
     * the same summary. This happens, for example, when one error in a file is fixed but the file has a second error.
     */
    private static boolean goesOn(AlertMessage message, List<TrackedProblem> found) {
        return message.ended().isPresent()
                && message.outcome() == AlertMessage.Outcome.SOLVED
                && found.stream()
                        .anyMatch(other -> other.problem()
                                .summary()
                                .equals(message.tracked().problem().summary()));
    }

    /**
     * Returns the alerts that tell a newly added webhook about the ongoing incidents. Omits incidents whose alerts
     * another load balancer sends.
     */
    List<AlertMessage> open() {
        return incidents.values().stream()
                .flatMap(incident -> incident.begin().stream())
                .toList();
    }

    /** Records that a webhook has accepted a message. */
    void delivered(AlertMessage message) {
        Incident incident = incidents.get(message.tracked().key());
        if (incident != null) {
            incident.delivered(message);
        }
    }

    /** Returns the incident states to send to the peers. */
    List<SharedIncident> shared() {
        return incidents.values().stream().map(Incident::shared).toList();
    }
}
