package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A source of application definitions: the configuration, a cluster member or a lease. A lease represents a server that
 * was registered through the admin API. Immutable.
 */
sealed interface Source permits Source.Configuration, Source.Announcer {

    /** Returns the unique name under which the source appears in the spec and in the status. */
    String handle();

    /**
     * The static backends from the configuration file and the shared configuration. They are exempt from permission
     * checks.
     *
     * @param complete false if some backends may be missing from the list. A missing backend then keeps its routes
     * @param unreadable {@linkplain Application#closed placeholders} that block the URLs of backends with unreadable
     *     settings, so that no other application gets those requests
     */
    record Configuration(List<StaticBackend> backends, boolean complete, List<Application> unreadable)
            implements Source {
        static final Configuration EMPTY = new Configuration(List.of(), true, List.of());

        @Override
        public String handle() {
            return Offer.STATIC;
        }

        /**
         * Returns a static backend's key in {@link ClosedPaths}. Separate keys let each backend be updated
         * independently.
         */
        static String handleOf(String backend) {
            return Offer.STATIC + '/' + backend;
        }
    }

    /**
     * A source that announces applications: a cluster member or a lease. Announced applications are checked against the
     * source's token, the operator's policy and the quotas.
     */
    sealed interface Announcer extends Source permits Lease, MemberSource {
        /** Returns the address that the member or lease reports for itself, which has not been verified. */
        @Nullable
        InetAddress address();

        /** Returns the latest announcement, or null if there has been none. */
        @Nullable
        Announcement announcement();

        /** Returns this source's verified rights and address, or null if it has not announced anything yet. */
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
