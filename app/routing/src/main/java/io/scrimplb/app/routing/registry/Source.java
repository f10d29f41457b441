package io.scrimplb.app.routing.registry;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Something that offers applications: the configuration, a lease, or a member of the cluster. Immutable. */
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
         * Returns the source name that {@link ClosedPaths} uses for one static backend. Each static backend is a
         * separate source there, so that it can be updated without the others.
         */
        static String handleOf(String backend) {
            return Offer.STATIC + '/' + backend;
        }
    }

    /** A source whose applications are checked against its rights, the operator's policy and the quotas. */
    sealed interface Announcer extends Source permits Lease, MemberSource {
        /** Returns the address that the source reports for itself, which has not been verified. */
        @Nullable
        InetAddress address();

        /** Returns the latest announcement, or null if there has been none. */
        @Nullable
        Announcement announcement();

        /** Returns the source's verified rights and address, or null before its first announcement. */
        @Nullable
        MemberFacts facts();

        /** Returns whether the source has left the cluster, so that its announcement may be out of date. */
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
