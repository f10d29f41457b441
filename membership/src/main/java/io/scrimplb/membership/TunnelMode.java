package io.scrimplb.membership;

/** Whether load balancers reach the applications of a backend through connections that the backend makes. */
public enum TunnelMode {
    /** Never: they connect to the applications. */
    OFF,
    /** Always. */
    ON,
    /** Each load balancer measures both ways, and chooses. */
    AUTO
}
