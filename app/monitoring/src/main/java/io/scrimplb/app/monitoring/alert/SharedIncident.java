package io.scrimplb.app.monitoring.alert;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.core.peers.Codec;
import io.scrimplb.app.core.process.Problem;
import io.scrimplb.seed.io.JsonBinding;
import io.scrimplb.seed.io.JsonBindingException;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * The state of an incident, as load balancers exchange it.
 *
 * @param finding its message is dropped
 * @param seen whether that load balancer sees it now
 * @param since when it began
 * @param over the beginning of the last such incident whose end was reported; {@link Instant#EPOCH} if there is none
 */
record SharedIncident(@JsonUnwrapped Finding finding, State state, boolean seen, Instant since, Instant over) {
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

    SharedIncident {
        finding = finding.with("");
    }

    /** See {@link Finding#from}. */
    SharedIncident from(String member) {
        return new SharedIncident(finding.from(member), state, seen, since, over);
    }

    /** Writes a message: one JSON object a line. */
    static String write(Collection<SharedIncident> incidents) {
        StringBuilder message = new StringBuilder();
        for (SharedIncident incident : incidents) {
            String line = BINDING.toText(incident);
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
                SharedIncident incident = BINDING.fromText(line, SharedIncident.class);
                incidents.put(incident.finding().key(), incident);
            } catch (JsonBindingException e) {
                if (!e.field().equals("kind")) {
                    throw e;
                }
            }
        }
        return incidents;
    }
}
