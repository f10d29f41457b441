package io.scrimplb.membership;

/**
 * Whether load balancers reach a backend's applications through a tunnel. The backend opens the tunnel, so it works
 * even from behind NAT.
 */
public enum TunnelMode {
    /** Load balancers always connect to the applications directly. */
    OFF,
    /** Load balancers always use the tunnel. */
    ON,
    /** Each load balancer probes whether it can connect directly, and uses the tunnel if it cannot. */
    AUTO
}
