package io.scrimplb.proxy.telemetry;

import java.util.Locale;

/** A reason to avoid an endpoint. Several may apply at once. */
public enum EndpointFact {
    /** The cluster suspects that the member that runs the endpoint has failed. */
    SUSPECTED,
    /** The endpoint's member is about to leave the cluster. */
    LEAVING,
    /** An operator is draining the endpoint, so it receives no new requests. */
    DRAINING,
    /** An operator has disabled the endpoint, so it receives no requests or health checks. */
    DISABLED,
    /** The endpoint's backend has asked us to hold its requests briefly, for example during a deploy. */
    HELD,
    /** The application was stopped because it was idle, and will be started when the next request arrives. */
    SLEEPING,
    /** The proxy has taken the endpoint out of use after failed requests or connection attempts. */
    EJECTED,
    /** The endpoint is failing its health checks. */
    UNHEALTHY,
    /** The endpoint is new or has changed, and has not passed a health check yet. */
    UNCHECKED,
    /** The endpoint's application version is on standby. Another version receives the traffic. */
    WAITING;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** Returns the lower-case name that appears in metrics and in the status. */
    public String label() {
        return label;
    }
}
