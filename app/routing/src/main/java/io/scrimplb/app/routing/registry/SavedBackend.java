package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import java.time.Instant;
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
        @Nullable Instant lastSeen) {}
