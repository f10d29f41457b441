package io.scrimplb.app.agent.deploy;

import java.util.List;
import java.util.Locale;

/**
 * How far a deploy has come.
 *
 * @param id tells it from other deploys of the application
 * @param lines what has happened, for people. The last one of a deploy that has ended is its result
 * @param detail what it waits for at the moment; may be empty
 */
public record DeployStatus(String id, State state, List<String> lines, String detail) {
    /** Begins a line that a person should not overlook. */
    static final String WARNING = "warning: ";

    public List<String> warnings() {
        return lines.stream().filter(line -> line.startsWith(WARNING)).toList();
    }

    public enum State {
        WORKING,
        /** The requests are held, so the command may run. */
        HOLDING,
        DONE,
        FAILED;

        /** Name in the admin API. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
