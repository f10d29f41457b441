package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import org.jspecify.annotations.Nullable;

/**
 * A member as the status shows it.
 *
 * @param id identity of this run of the process
 * @param handle readable and unique name; another one after each restart
 * @param host name of its machine, which stays the same. Several members can have the same
 * @param address address in the cluster
 * @param self whether it is this process
 * @param claims what its certificate allows; null if this process does not know
 */
public record MemberStatus(
        String id,
        String handle,
        String host,
        Role role,
        String address,
        Condition condition,
        boolean self,
        @Nullable Claims claims) {
    public enum Condition {
        /** A load balancer. */
        PRESENT("present"),
        /** A backend that has not announced its applications yet. */
        ASKED("asked"),
        /** A backend that has announced its applications. */
        CONFIRMED("confirmed"),
        /** A member that does not answer. */
        SUSPECTED("suspected"),
        /** A backend that left the cluster. Its endpoints serve applications that nobody else offers. */
        AWAY("away");

        private final String label;

        Condition(String label) {
            this.label = label;
        }

        public String label() {
            return label;
        }
    }
}
