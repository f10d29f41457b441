package io.scrimplb.app.hosting.deploy;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;

/**
 * The progress of a deploy, as returned by the admin API.
 *
 * @param id distinguishes this deploy from other deploys of the application
 * @param lines progress messages for the user. Once the deploy has ended, the last line states the result
 * @param detail what the deploy is currently waiting for; may be empty
 * @param warnings the subset of {@code lines} that are warnings
 */
public record DeployStatus(
        String id,
        State state,
        String detail,
        List<String> lines,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) List<String> warnings) {
    public enum State {
        WORKING,
        /** The load balancers are queueing new requests instead of forwarding them, so the restart command may run. */
        HOLDING,
        /** The old containers keep serving, and the command that creates the new ones may run. */
        READY,
        DONE,
        FAILED
    }
}
