package io.scrimplb.app.routing.balancer;

import io.scrimplb.app.core.dnsprovider.TxtStore;

/** The name servers that the load balancers of this cluster run themselves. A feature of the load balancer implements it. */
public interface OwnNameServers {
    /** Where to put the records of ACME challenges. Must not be called before the load balancer has started. */
    TxtStore challenges();
}
