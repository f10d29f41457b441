package io.scrimplb.membership;

/** Whether load balancers reach the applications of a backend through connections that the backend makes. */
public enum TunnelMode {
    /** Load balancers always connect to the applications directly. */
    OFF,
    /** Load balancers always use the tunnel. */
    ON,
    /** Each load balancer probes whether it can connect directly, and uses the tunnel if it cannot. */
    AUTO
}
