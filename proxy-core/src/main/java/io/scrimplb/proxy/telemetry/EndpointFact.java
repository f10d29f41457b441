package io.scrimplb.proxy.telemetry;

import java.util.Locale;

/** A reason to avoid an endpoint. Several may apply at once. */
public enum EndpointFact {
    /** The cluster suspects that the endpoint's member has failed. */
    SUSPECTED,
    /** The endpoint's member is about to leave the cluster. */
    LEAVING,
    /** An operator is draining the endpoint, so it receives no new requests. */
    DRAINING,
    /** An operator has disabled the endpoint, so it receives no requests or health checks. */
    DISABLED,
    /** The member has briefly paused traffic to the endpoint, for example during a deploy. */
    HELD,
    /** The member has stopped the idle application and will start it on the next request. */
    SLEEPING,
    /** The endpoint was ejected after failures. */
    EJECTED,
    /** The endpoint is failing its health checks. */
    UNHEALTHY,
    /** The endpoint is new or has changed, and has not passed a health check yet. */
    UNCHECKED,
    /** The endpoint's version must not serve alongside the current version. */
    WAITING;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** Name in metrics and in the status. */
    public String label() {
        return label;
    }
}
