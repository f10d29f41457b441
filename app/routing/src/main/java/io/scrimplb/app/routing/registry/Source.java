package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where the load balancer learns about applications: from its configuration, from a cluster member, or from a lease (a
 * server registered through the admin API). Immutable.
 */
sealed interface Source permits Source.Configuration, Source.Announcer {

    /** Returns the unique name under which the source appears in the spec and in the status. */
    String handle();

    /**
     * The static backends from the configuration file and the shared configuration. They are not subject to permission
     * checks.
     *
     * @param complete whether {@code backends} is known to be the full list. If false, a backend missing from it is not
     *     treated as deleted, and its routes stay reserved
     * @param unreadable {@linkplain Application#closed placeholders} that block the routes of backends whose
     *     configuration cannot be read
     */
    record Configuration(List<StaticBackend> backends, boolean complete, List<Application> unreadable)
            implements Source {
        static final Configuration EMPTY = new Configuration(List.of(), true, List.of());

        @Override
        public String handle() {
            return Offer.STATIC;
        }

        /**
         * Returns the key under which {@link ClosedPaths} tracks one static backend. Each has its own key, so that it
         * can be updated without the others.
         */
        static String handleOf(String backend) {
            return Offer.STATIC + '/' + backend;
        }
    }

    /**
     * A cluster member or a lease. Unlike static backends, its applications are checked against its token, the
     * operator's policy and the quotas.
     */
    sealed interface Announcer extends Source permits Lease, MemberSource {
        /** Returns the address that the member or lease reports for itself, which has not been verified. */
        @Nullable
        InetAddress address();

        /** Returns the latest announcement, or null if there has been none. */
        @Nullable
        Announcement announcement();

        /**
         * Returns the verified token rights and address of the member or lease, or null before its first announcement.
         */
        @Nullable
        MemberFacts facts();

        /** Returns whether this is a backend that has left the cluster, so that its announcement may be out of date. */
        default boolean isAway() {
            return false;
        }
    }

    record Lease(LeasedEndpoint endpoint) implements Announcer {
        @Override
        public String handle() {
            return endpoint.id();
        }

        @Override
        public InetAddress address() {
            return endpoint.address();
        }

        @Override
        public Announcement announcement() {
            return new Announcement(0, address().getHostAddress(), List.of(endpoint.application()));
        }

        @Override
        public MemberFacts facts() {
            return endpoint.facts();
        }
    }
}
