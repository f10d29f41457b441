package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.dnsprovider.TxtStore;
import java.net.InetAddress;
import java.util.List;

/**
 * Gives access to the DNS servers built into this cluster's load balancers. This interface is implemented by a load
 * balancer feature.
 */
public interface OwnNameServers {
    /** Returns the store for ACME challenge records. Must not be called before the load balancer has started. */
    TxtStore challenges();

    /**
     * Answers the queries for ACME challenges on port 53, unless this load balancer is a name server anyway. May be
     * called at any time.
     *
     * @param listenAddresses the addresses on which the load balancer serves clients; empty to close the port
     */
    void answerChallengesAt(List<InetAddress> listenAddresses);

    /** Returns whether challenges cannot be answered, because an application listens on port 53. Does not block. */
    boolean isDisplacedByApplication();
}
