package io.scrimplb.app.platform.feature;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.MemberFacts;
import io.scrimplb.membership.MembershipEvents;

/** A listener for cluster events that also receives the parsed announcements. */
public interface AnnouncementEvents extends MembershipEvents {
    /**
     * Called when another member's applications, permissions or address have changed; see {@link #documentChanged}.
     *
     * @param announcement valid applications, whose routes and addresses have not been checked against {@code facts}
     */
    void announced(Member member, Announcement announcement, MemberFacts facts);
}
