package io.scrimplb.app.agent.deploy;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;

/**
 * How far a deploy has come. The admin API returns it in this form.
 *
 * @param id tells it from other deploys of the application
 * @param lines what has happened, for people. The last one of a deploy that has ended is its result
 * @param detail what it waits for at the moment; may be empty
 * @param warnings the lines that must not be overlooked
 */
public record DeployStatus(
        String id,
        State state,
        String detail,
        List<String> lines,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> warnings) {

    public enum State {
        WORKING,
        /** The requests are held, so the command may run. */
        HOLDING,
        DONE,
        FAILED
    }
}
