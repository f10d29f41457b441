package io.scrimplb.app.monitoring.alert;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.app.core.process.ProblemCode;
import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonBindingException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * The state of an incident, as load balancers exchange it.
 *
 * @param tracked its message is dropped
 * @param seen whether that load balancer sees it now
 * @param since when it began
 * @param over the beginning of the last such incident whose end was reported; {@link Instant#EPOCH} if there is none
 */
record SharedIncident(TrackedProblem tracked, State state, boolean seen, Instant since, Instant over) {
    /** Further incidents are left out, and may then be reported by several load balancers. */
    private static final int MAX_MESSAGE_CHARS = 60_000;

    /** The file of open incidents has the names of the constants in upper case. */
    private static final JsonBinding BINDING = JsonBinding.STANDARD
            .with(IncidentKind.class, String.class, IncidentKind::name, IncidentKind::valueOf)
            .with(Problem.Severity.class, String.class, Problem.Severity::name, Problem.Severity::valueOf)
            .with(State.class, String.class, State::name, State::valueOf);

    static final Codec<Collection<SharedIncident>> CODEC =
            new Codec<>(SharedIncident::write, text -> read(text).values());

    enum State {
        /** Not there, or its end was reported. */
        NONE,
        /** Not there for long enough to be reported. */
        PENDING,
        /** A load balancer tries to report it. */
        TELLING,
        /** A webhook has accepted it. */
        TOLD
    }

    /** A line of a message or of the file of open incidents. */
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

    /** See {@link TrackedProblem#from}. */
    SharedIncident from(String member) {
        return new SharedIncident(tracked.from(member), state, seen, since, over);
    }

    /** Writes a message: one JSON object a line. */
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
     * Reads a message. Leaves out kinds of incidents that this version does not know.
     *
     * @return by key
     * @throws IllegalArgumentException if it is not valid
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
