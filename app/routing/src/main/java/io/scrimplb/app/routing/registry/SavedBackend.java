package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A backend as it is saved for the next run of this load balancer.
 *
 * @param lastSeen when it was last in the cluster; null if it still is
 */
public record SavedBackend(
        Member member,
        Announcement announcement,
        MemberFacts facts,
        @Nullable Instant lastSeen) {}
