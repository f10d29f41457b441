package io.scrimplb.app.routing.planner;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.io.KebabCase;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The status of a cluster member.
 *
 * @param id the member's internal identifier, which changes with each restart
 * @param handle a human-readable counterpart of the ID, likewise unique and changing with each restart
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
        InetSocketAddress address,
        Condition condition,
        boolean self,
        @Nullable Claims claims) {
    public enum Condition {
        /** A load balancer. */
        PRESENT,
        /** A backend that has not announced its applications yet. */
        ASKED,
        /** A backend that has announced its applications. */
        CONFIRMED,
        /** A member that does not answer. */
        SUSPECTED,
        /**
         * A member that has left the cluster. Its applications may still be running, so their endpoints are kept as a
         * fallback for applications that have no other backend.
         */
        AWAY;

        public String label() {
            return KebabCase.of(this);
        }
    }

    /** Returns whether this is a load balancer that has not left the cluster. */
    public boolean isJoinedLoadBalancer() {
        return role == Role.LOAD_BALANCER && condition != Condition.AWAY;
    }

    public MemberStatus withAddress(InetSocketAddress current) {
        return new MemberStatus(id, handle, host, role, current, condition, self, claims);
    }

    /**
     * Returns the healthy backend on the same machine as this load balancer, so that both can be displayed together.
     * Returns empty unless they are the only two members on that machine.
     */
    public Optional<MemberStatus> backendBeside(List<MemberStatus> members) {
        if (!isJoinedLoadBalancer()) {
            return Optional.empty();
        }
        List<MemberStatus> others = members.stream()
                .filter(other -> !other.id.equals(id) && other.host.equals(host))
                .toList();
        if (others.size() != 1) {
            return Optional.empty();
        }
        // Compare the IP addresses too, because two different machines may have the same name.
        return Optional.of(others.get(0))
                .filter(other -> other.role == Role.BACKEND
                        && other.condition == Condition.CONFIRMED
                        && (AddressText.host(other.address).equals(AddressText.host(address))
                                || AddressText.host(other.address).equals("127.0.0.1")));
    }

    /** Returns the reminder for a user who changes an application on a backend that the operator has drained. */
    public static String operatorDrainReminder(String application, String backend) {
        return application
                + " is drained or disabled on this machine, and receives no requests here until the operator runs"
                + " 'scrimp drain --backend " + QuotedText.forShell(backend) + " --undo' on a load balancer";
    }
}
