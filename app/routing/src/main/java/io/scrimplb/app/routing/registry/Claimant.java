package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Comparator;

/**
 * An application that claims routes, together with its priority. If several claim the same route, the one that sorts
 * first wins. Claimants sort by rank, then oldest first.
 *
 * <p>A claimant can be promoted to sort directly ahead of another one. It then takes over that claimant's sequence
 * number.
 *
 * @param sequence a counter that orders claims by age; lower is older
 * @param rights what the join token of the application's members allows; unlimited for the operator's machines
 * @param promotedFrom the original sequence number of a promoted claimant; otherwise 0
 */
record Claimant(Rank rank, long sequence, String application, Claims rights, long promotedFrom)
        implements Comparable<Claimant> {
    private static final Comparator<Claimant> ORDER = Comparator.comparing(Claimant::rank)
            .thenComparingLong(Claimant::position)
            .thenComparingLong(Claimant::promotedFrom)
            .thenComparing(Claimant::application);

    /** The origin of a claim, from highest to lowest priority. A higher rank wins even against an older claim. */
    enum Rank {
        /** The load balancer's own configuration file. */
        STATIC,
        /** The operator's machines: members with the cluster secret, or with a token without limits. */
        TRUSTED,
        /**
         * An operator's application whose machines are gone. Its routes return 503 until another trusted application
         * claims them. Tenants cannot take them over, for example during a restart.
         */
        TRUSTED_REMEMBERED,
        /**
         * The rank of a placeholder that blocks the routes of an operator's application while that application does not
         * serve them; see {@link ClosedPaths}. It never expires.
         */
        TRUSTED_CLOSED,
        /** A tenant's application. */
        LIMITED,
        /**
         * A tenant's application whose backends have all left. It keeps its routes for a while, but any running
         * application outranks it.
         */
        LIMITED_REMEMBERED,
        /**
         * The rank of a placeholder that blocks the routes of a tenant's application while that application does not
         * serve them; see {@link ClosedPaths}.
         */
        LIMITED_CLOSED;

        boolean limited() {
            return this == LIMITED || this == LIMITED_REMEMBERED || this == LIMITED_CLOSED;
        }

        boolean closed() {
            return this == TRUSTED_CLOSED || this == LIMITED_CLOSED;
        }

        /** Returns whether this rank is for applications that have no endpoints left. */
        boolean remembered() {
            return this == TRUSTED_REMEMBERED || this == LIMITED_REMEMBERED || closed();
        }

        /**
         * Returns whether a route claim keeps its age when it changes from this rank to {@code other}. Age matters
         * because the oldest claim within a rank wins the route.
         */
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
