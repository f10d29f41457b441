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
     * Updates all incidents and returns the alerts that this load balancer must send.
     *
     * @param self the ID of this load balancer
     * @param found the current local problems
     * @param others the latest incidents of each peer. The outer key is the member ID, and the inner key is {@link
     *     TrackedProblem#key}
     * @param after the alert delay; see {@link Incident#update}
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
     * Returns whether a "solved" alert would be misleading, because another problem with the same summary exists. For
     * example, a file may still be invalid because fixing one error revealed the next.
     *
     * @param found the current problems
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
     * Returns the alerts that tell a newly added webhook about ongoing incidents. An incident is omitted if another
     * load balancer is responsible for reporting it.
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
