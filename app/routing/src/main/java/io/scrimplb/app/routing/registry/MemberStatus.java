package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import org.jspecify.annotations.Nullable;

/**
 * The status of a cluster member.
 *
 * @param id identifies this run of the member's process
 * @param handle a unique, readable name that changes with each restart
 * @param host the machine's name, which is stable but may be shared by several members
 * @param address the member's cluster address
 * @param self whether the member is this process
 * @param claims the rights granted by the member's certificate, or null if unknown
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
        /**
         * A backend that has left the cluster. Its endpoints are still used for applications that no other member
         * offers.
         */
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
