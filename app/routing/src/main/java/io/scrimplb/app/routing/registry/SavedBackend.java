package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The information about a backend that survives a load balancer restart. Other load balancers are saved in the same way
 * if they have applications of their own.
 *
 * @param lastSeen when the backend was last in the cluster; null if the backend has not left
 */
public record SavedBackend(
        Member member,
        Announcement announcement,
        MemberFacts facts,
        @Nullable Instant lastSeen) {
    /**
     * Returns a copy for another load balancer. A loopback address is removed, because the recipient would take the
     * backend for a local one and let it publish the recipient's loopback ports.
     */
    SavedBackend forOtherHosts() {
        boolean onlyHere =
                facts.address().filter(InetAddress::isLoopbackAddress).isPresent()
                        && !member.address().getAddress().isLoopbackAddress();
        return onlyHere ? new SavedBackend(member, announcement, facts.at(Optional.empty()), lastSeen) : this;
    }
}
