package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Claims;
import java.util.Comparator;

/**
 * An application that is competing for a route. The highest rank wins; for example, the operator beats a tenant. Within
 * a rank, it is first come, first served.
 *
 * @param sequence the application's place in line; lower is earlier
 * @param rights the permissions in the backends' join token; unlimited for the operator's machines
 * @param promotedFrom normally 0. An application defined in a file may jump ahead of a container; this is then its
 *     original place in line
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
         * A placeholder for an operator's application that restricted access and is now gone. The placeholder answers
         * 503, so that requests for {@code /admin} cannot reach a public application at {@code /}. See {@link
         * ClosedPaths}.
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
         * A placeholder for a tenant's application that restricted access and is now gone. The placeholder answers 503,
         * so that requests for {@code /admin} cannot reach a public application at {@code /}. See {@link ClosedPaths}.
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
         * Returns whether an application keeps its place in line for a route when its rank changes to {@code other}.
         * For example, a tenant's application does not lose its place by restarting.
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
