package io.scrimplb.app.monitoring.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The incidents that this load balancer or another one knows. Free of I/O. Not thread-safe. */
final class IncidentTable {
    private final Map<String, Incident> incidents = new TreeMap<>();

    /**
     * Takes what is known now.
     *
     * @param self id of this load balancer
     * @param found what this load balancer sees
     * @param others what the others said last, by their ids and by {@link TrackedProblem#key}
     * @param after see {@link Incident#update}
     * @return what this load balancer has to report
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

    /** Whether the summary of a solved incident is still true. */
    private static boolean goesOn(AlertMessage message, List<TrackedProblem> found) {
        return message.ended().isPresent()
                && message.outcome() == AlertMessage.Outcome.SOLVED
                && found.stream()
                        .anyMatch(other -> other.problem()
                                .summary()
                                .equals(message.tracked().problem().summary()));
    }

    /** The begin of each open incident for which this load balancer speaks. */
    List<AlertMessage> open() {
        return incidents.values().stream()
                .flatMap(incident -> incident.begin().stream())
                .toList();
    }

    /** A webhook has accepted a message. */
    void delivered(AlertMessage message) {
        Incident incident = incidents.get(message.tracked().key());
        if (incident != null) {
            incident.delivered(message);
        }
    }

    /** What the others should know. */
    List<SharedIncident> shared() {
        return incidents.values().stream().map(Incident::shared).toList();
    }
}
