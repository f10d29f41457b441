package io.scrimplb.app.platform.feature;

import java.util.List;

/**
 * Names the features whose position matters, and gives the order in which a load balancer and a backend open, start,
 * leave and stop them. A feature that can go anywhere needs no group.
 */
public enum FeatureGroup {
    /** Stands for all features that are in none of the other groups of a list. */
    OTHERS,
    ACCESS_LOG,
    ACME,
    ADMIN,
    /** Announces a backend's applications, and drains them when it leaves. */
    ANNOUNCEMENT,
    CLUSTER,
    /** The credentials and the configuration file. */
    CONFIGURATION,
    CONSOLE,
    DNS,
    /** Waits until resolvers have forgotten our address. */
    DNS_EXPIRY,
    /** Tells the other load balancers that this machine's applications are going away. */
    GOODBYE,
    /** Opens the client ports of a load balancer that is not alone. */
    LATE_LISTENING,
    LOCAL_ENDPOINTS,
    LOGINS,
    METRICS,
    ORCHESTRATOR,
    OWN_APPLICATIONS,
    /** The directories and sockets of this machine's applications. */
    OWN_ENDPOINTS,
    PARENTS,
    /** Tells backends at which URLs their applications are served. */
    PLACEMENTS,
    PROXY,
    READINESS,
    /** Applies the first routes, and opens the client ports of a lone load balancer. */
    ROUTING,
    /** Publishes our address with the seed provider. */
    SEED,
    /** Health, leases, guards, roll-outs and the other state from which the routes are planned. */
    SHARED_STATE,
    STATE_FILES,
    /** The status and the common resources of the admin API. */
    STATUS,
    STORE,
    TUNNELS,
    VIRTUAL_IP,
    WARM_UP;

    /**
     * The order of each step of the life cycle. Each list contains {@link #OTHERS}.
     *
     * @param opening also the order in which features list their problems and receive cluster events
     * @param stopping the order for releasing and closing
     */
    public record Order(
            List<FeatureGroup> opening,
            List<FeatureGroup> starting,
            List<FeatureGroup> leaving,
            List<FeatureGroup> stopping) {}

    public static final Order BALANCER_ORDER = new Order(
            // Opening. When a member joins or leaves, TUNNELS updates the routes, which needs the new peers and
            // readiness. OWN_APPLICATIONS must see such an event before PLACEMENTS does.
            List.of(
                    STATE_FILES,
                    CLUSTER,
                    CONFIGURATION,
                    STORE,
                    READINESS,
                    LOCAL_ENDPOINTS,
                    TUNNELS,
                    PARENTS,
                    SHARED_STATE,
                    OWN_APPLICATIONS,
                    PLACEMENTS,
                    OTHERS,
                    ROUTING,
                    ACME,
                    STATUS,
                    ADMIN),
            // Starting. The admin and cluster ports come first, so that no client is accepted if either is in use.
            // The client ports wait until the other features have loaded their state.
            List.of(ADMIN, CLUSTER, OTHERS, ROUTING, SEED, ORCHESTRATOR, WARM_UP, LATE_LISTENING, READINESS),
            // Leaving.
            List.of(
                    ORCHESTRATOR,
                    GOODBYE,
                    DNS,
                    READINESS, // New clients go elsewhere from here on.
                    VIRTUAL_IP,
                    DNS_EXPIRY,
                    PARENTS,
                    ACME, // Hands its orders over while we can still answer the CA's validation requests.
                    OTHERS, // Freezes the routes, or leaving the cluster would remove all backends from them.
                    CLUSTER,
                    TUNNELS), // With the cluster port closed, backends cannot reconnect.
            // Stopping.
            List.of(
                    ORCHESTRATOR,
                    DNS, // The DNS entry and the virtual IP go to a replacement process while we are still ready.
                    VIRTUAL_IP,
                    READINESS,
                    OTHERS,
                    CLUSTER,
                    TUNNELS,
                    ADMIN,
                    STORE,
                    STATE_FILES, // After every feature that may still write to them.
                    PROXY, // Needs the features below until its last client has disconnected.
                    ACCESS_LOG,
                    CONSOLE,
                    LOGINS,
                    OWN_ENDPOINTS,
                    LOCAL_ENDPOINTS,
                    METRICS));

    public static final Order BACKEND_ORDER = new Order(
            // Opening.
            List.of(CLUSTER, OTHERS, ADMIN),
            // Starting. The cluster is joined in the background. ANNOUNCEMENT connects the tunnels, which must know the
            // admin address in order to refuse traffic to it.
            List.of(CLUSTER, TUNNELS, OTHERS, ANNOUNCEMENT),
            // Leaving.
            List.of(OTHERS, ANNOUNCEMENT, CLUSTER),
            // Stopping.
            List.of(OTHERS, CLUSTER, ADMIN, STATE_FILES, METRICS));
}
