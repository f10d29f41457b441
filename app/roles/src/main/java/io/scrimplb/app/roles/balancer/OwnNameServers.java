package io.scrimplb.app.roles.balancer;

import io.scrimplb.app.platform.dnsprovider.TxtStore;

/**
 * Gives access to the DNS servers built into this cluster's load balancers. This interface is implemented by a load
 * balancer feature.
 */
public interface OwnNameServers {
    /** Returns the store for ACME challenge records. Must not be called before the load balancer has started. */
    TxtStore challenges();
}
