package io.scrimplb.app.monitoring.alert;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.ProblemCode;
import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonBindingException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * One load balancer's report to the others about an incident. An incident is a single occurrence of a problem.
 *
 * @param tracked the problem, without its message text
 * @param seen whether the sender currently sees the problem
 * @param since when the incident began
 * @param over all occurrences that began up to this time are resolved, so late reports about them can be ignored.
 *     {@link Instant#EPOCH} if no occurrence has been resolved
 */
record SharedIncident(TrackedProblem tracked, State state, boolean seen, Instant since, Instant over) {
    /**
     * Maximum size of the incident list sent to other load balancers. Incidents that do not fit are omitted, which can
     * lead to duplicate alerts for them.
     */
    private static final int MAX_MESSAGE_CHARS = 60_000;

    /** Writes enum constants in upper case, which is the format of the saved incident file. */
    private static final JsonBinding BINDING = JsonBinding.STANDARD
            .with(IncidentKind.class, String.class, IncidentKind::name, IncidentKind::valueOf)
            .with(Problem.Severity.class, String.class, Problem.Severity::name, Problem.Severity::valueOf)
            .with(State.class, String.class, State::name, State::valueOf);

    static final Codec<Collection<SharedIncident>> CODEC =
            new Codec<>(SharedIncident::write, text -> read(text).values());

    enum State {
        /** No incident is open. Either there has been none, or the last one has been reported as ended. */
        NONE,
        /** The problem has not lasted long enough to be reported. */
        PENDING,
        /** A load balancer is trying to deliver the alert. */
        TELLING,
        /** A webhook has accepted the alert. */
        TOLD
    }

    /**
     * The JSON form of one incident. It is written as one line, both in messages between load balancers and in the file
     * of open incidents.
     */
    private record Line(
            IncidentKind kind,
            String subject,
            String object,
            Problem.Severity severity,
            String summary,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String code,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) String reporter,
            State state,
            boolean seen,
            Instant since,
            Instant over) {
        static Line of(SharedIncident incident) {
            TrackedProblem tracked = incident.tracked();
            Problem problem = tracked.problem();
            return new Line(
                    tracked.kind(),
                    tracked.subject(),
                    problem.object(),
                    problem.severity(),
                    problem.summary(),
                    problem.code().id(),
                    problem.reporter(),
                    incident.state(),
                    incident.seen(),
                    incident.since(),
                    incident.over());
        }

        SharedIncident toIncident() {
            Problem problem = new ProblemCode.Received(code, severity, object, "")
                    .of(summary, "", "")
                    .withReporter(reporter);
            return new SharedIncident(new TrackedProblem(kind, subject, problem), state, seen, since, over);
        }
    }

    SharedIncident {
        tracked = tracked.withTexts("", "");
    }

    /**
     * Returns a copy with {@code member} as the reporter of the problem. An existing reporter is not overwritten. See
     * {@link TrackedProblem#from}.
     */
    SharedIncident from(String member) {
        return new SharedIncident(tracked.from(member), state, seen, since, over);
    }

    /** Encodes incidents as a message with one JSON object per line. */
    static String write(Collection<SharedIncident> incidents) {
        StringBuilder message = new StringBuilder();
        for (SharedIncident incident : incidents) {
            String line = BINDING.toText(Line.of(incident));
            if (message.length() + line.length() < MAX_MESSAGE_CHARS) {
                message.append(line).append('\n');
            }
        }
        return message.toString();
    }

    /**
     * Parses a message, skipping incident kinds that this version does not know.
     *
     * @return the incidents, keyed by the identity of their problem
     * @throws IllegalArgumentException if the message is invalid
     */
    static Map<String, SharedIncident> read(String message) {
        Map<String, SharedIncident> incidents = new HashMap<>();
        for (String line : message.lines().toList()) {
            try {
                SharedIncident incident = BINDING.fromText(line, Line.class).toIncident();
                incidents.put(incident.tracked().key(), incident);
            } catch (JsonBindingException e) {
                if (!e.field().equals("kind")) {
                    throw e;
                }
            }
        }
        return incidents;
    }
}
