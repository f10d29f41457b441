package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Comparator;

/**
 * An application's position in the queue for a route. The application that sorts first gets the route. Rank is compared
 * first, and within a rank the earliest request wins.
 *
 * <p>An application can be <em>promoted</em> to just ahead of another, whose sequence number it then adopts. This is
 * how application files overtake containers.
 *
 * @param sequence a counter that says when the route was requested; lower is earlier
 * @param rights what the join token of the application's backends allows; unlimited for the operator's machines
 * @param promotedFrom the sequence number before the promotion, or 0 if there was none
 */
record Claimant(Rank rank, long sequence, String application, Claims rights, long promotedFrom)
        implements Comparable<Claimant> {
    private static final Comparator<Claimant> ORDER = Comparator.comparing(Claimant::rank)
            .thenComparingLong(Claimant::position)
            .thenComparingLong(Claimant::promotedFrom)
            .thenComparing(Claimant::application);

    /** Who is requesting a route, from highest to lowest priority. A higher rank wins no matter who asked first. */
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
         * A placeholder that keeps the routes of an operator's application blocked while the application is gone. It
         * never expires. See {@link ClosedPaths}.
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
         * A placeholder that keeps the routes of a tenant's application blocked while the application is gone. See
         * {@link ClosedPaths}.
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
         * Returns whether an application keeps its seniority for a route when its rank changes to {@code other}. If
         * not, it is treated as having just requested the route.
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

    Claimant withRights(Claims next) {
        return new Claimant(rank, sequence, application, next, promotedFrom);
    }

    Claimant withRank(Rank next) {
        return next == rank ? this : new Claimant(next, sequence, application, rights, promotedFrom);
    }

    @Override
    public int compareTo(Claimant other) {
        return ORDER.compare(this, other);
    }
}
