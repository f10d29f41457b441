package io.scrimplb.app.platform.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Map;

/**
 * The {@link ClusterSettings} in the configuration of one load balancer.
 *
 * @param values the value of each setting, by its name
 */
public record MachineSettings(String machine, Author author, Map<String, JsonNode> values) {
    /** What that load balancer is to this one. */
    public enum Author {
        SELF,
        PEER,
        /** It is neither present nor expected back. */
        FORMER
    }

    /** Omits the values, which may be secret. */
    @Override
    public String toString() {
        return "settings of " + machine;
    }
}
