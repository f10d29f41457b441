package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Comparator;

/**
 * An application that competes for a route. The highest rank wins. Within a rank, the earliest claim wins.
 *
 * <p>As an exception, an application defined in a file takes priority over an earlier one defined by a container. It is
 * <em>promoted</em>: it takes its competitor's sequence number, and a promoted claimant wins the resulting tie.
 *
 * @param sequence the order in which claims were made; lower is earlier
 * @param rights the rights granted by the backends' join token; unlimited for the operator's machines
 * @param promotedFrom the original sequence number, or 0 if the claimant was not promoted
 */
record Claimant(Rank rank, long sequence, String application, Claims rights, long promotedFrom)
        implements Comparable<Claimant> {
    private static final Comparator<Claimant> ORDER = Comparator.comparing(Claimant::rank)
            .thenComparingLong(Claimant::position)
            .thenComparingLong(Claimant::promotedFrom)
            .thenComparing(Claimant::application);

    /**
     * The priority of a claim to a route. The constants are listed from highest to lowest. A higher rank always wins,
     * even against an earlier claim.
     */
    enum Rank {
        /** The load balancer's own configuration file. */
        STATIC,
        /** The operator's machines: members with the cluster secret, or with a token without limits. */
        TRUSTED,
        /**
         * An operator's application that has lost all its backends, for example during a restart. It keeps its routes,
         * which return 503, so that no tenant can claim them. A running application of the operator ranks higher and
         * can take them over.
         */
        TRUSTED_REMEMBERED,
        /**
         * An operator's access-protected application that is gone. Its routes return 503, so that their requests cannot
         * fall through to an unprotected application. This lasts until the application is replaced or explicitly
         * removed; see {@link ClosedPaths}.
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
         * A tenant's access-protected application that is gone. Its routes return 503, so that their requests cannot
         * fall through to an unprotected application; see {@link ClosedPaths}.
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
         * Returns whether an application's route claims keep their age when its rank changes from this one to {@code
         * other}. If not, they count as newly made. Age matters because the older claim wins when ranks are equal.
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
