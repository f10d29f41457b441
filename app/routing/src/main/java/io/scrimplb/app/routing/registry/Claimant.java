package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Comparator;

/**
 * An application that claims routes, and its priority. Of several claimants of a route the smallest one gets it: the best
 * rank first, then the earliest.
 *
 * @param sequence position in time; grows with each change of an application's claims
 * @param rights what the join token of the members behind the application allows; unlimited for the operator's machines
 * @param promotedFrom the claimant's own position if {@code sequence} is borrowed from another claimant, directly in front of
 *     which this one stands; otherwise 0
 */
record Claimant(Rank rank, long sequence, String application, Claims rights, long promotedFrom)
        implements Comparable<Claimant> {
    private static final Comparator<Claimant> ORDER = Comparator.comparing(Claimant::rank)
            .thenComparingLong(Claimant::position)
            .thenComparingLong(Claimant::promotedFrom)
            .thenComparing(Claimant::application);

    /** Who stands behind a claim. A better rank wins, even if it came later. */
    enum Rank {
        /** The load balancer's own configuration file. */
        STATIC,
        /** The operator's machines: members with the cluster secret, or with a token without limits. */
        TRUSTED,
        /**
         * The same, gone. The application answers 503 until another trusted one claims the route.
         * Tenants do not get it meanwhile, so waiting for a restart gains them nothing.
         */
        TRUSTED_REMEMBERED,
        /** The operator's {@link ClosedPaths}. They answer 503, and are never forgotten. */
        TRUSTED_CLOSED,
        /** Tenants. */
        LIMITED,
        /** Tenants that are gone. */
        LIMITED_REMEMBERED,
        /** The {@link ClosedPaths} of tenants. */
        LIMITED_CLOSED;

        boolean limited() {
            return this == LIMITED || this == LIMITED_REMEMBERED || this == LIMITED_CLOSED;
        }

        boolean closed() {
            return this == TRUSTED_CLOSED || this == LIMITED_CLOSED;
        }

        /** Whether the application has no endpoint left. */
        boolean remembered() {
            return this == TRUSTED_REMEMBERED || this == LIMITED_REMEMBERED || closed();
        }

        /** Whether a claim keeps its position in time when it changes to the other rank. */
        boolean isLike(Rank other) {
            return this == other || (limited() && other.limited() && !closed() && !other.closed());
        }

        Rank whenGone() {
            return limited() ? LIMITED_REMEMBERED : TRUSTED_REMEMBERED;
        }
    }

    Claimant(Rank rank, long sequence, String application, Claims rights) {
        this(rank, sequence, application, rights, 0);
    }

    Claimant inFrontOf(Claimant other) {
        return new Claimant(rank, other.sequence, application, rights, promoted() ? promotedFrom : sequence);
    }

    boolean promoted() {
        return promotedFrom != 0;
    }

    private long position() {
        return 2 * sequence - (promoted() ? 1 : 0);
    }

    Claimant withRank(Rank next) {
        return next == rank ? this : new Claimant(next, sequence, application, rights, promotedFrom);
    }

    @Override
    public int compareTo(Claimant other) {
        return ORDER.compare(this, other);
    }
}
