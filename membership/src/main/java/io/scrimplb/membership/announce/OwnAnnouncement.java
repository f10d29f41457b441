package io.scrimplb.membership.announce;

import io.scrimplb.membership.MemberDocument;
import io.scrimplb.membership.wire.WireMessage;

/** Holds this member's announcement and numbers its revisions. Not thread-safe. */
final class OwnAnnouncement {
    private MemberDocument current = MemberDocument.NONE;
    /** The highest revision that a caller has requested. Requests with a lower revision are outdated. */
    private long lastRequested;

    /** Replaces the announcement unless the request is outdated, and returns whether the load balancers must be notified. */
    boolean announce(MemberDocument requested) {
        if (requested.revision() < lastRequested) {
            return false;
        }
        lastRequested = requested.revision();
        if (requested.text().equals(current.text()) && requested.revision() <= current.revision()) {
            return false;
        }
        current = new MemberDocument(Math.max(requested.revision(), current.revision() + 1), requested.text());
        return true;
    }

    MemberDocument current() {
        return current;
    }

    /** Answers a load balancer that has the revision {@code known}. If that is the current one, the answer just says so. */
    WireMessage answer(long known) {
        return known == current.revision() ? new WireMessage.Unchanged(known) : new WireMessage.Announce(current);
    }
}
