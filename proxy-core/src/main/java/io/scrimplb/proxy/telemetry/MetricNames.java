package io.scrimplb.proxy.telemetry;

/** Names of the Prometheus metrics of the traffic. */
public final class MetricNames {
    public static final String REQUESTS = "scrimp_requests_total";
    public static final String REQUEST_DURATION = "scrimp_request_duration_seconds";
    public static final String BACKEND_REQUESTS = "scrimp_backend_requests_total";
    public static final String BACKEND_RESPONSE = "scrimp_backend_response_seconds";
    public static final String BACKEND_IN_FLIGHT = "scrimp_backend_inflight";
    public static final String BACKEND_STATE = "scrimp_backend_state";
    public static final String WAITING = "scrimp_requests_waiting";
    public static final String RETRIES = "scrimp_retries_total";
    public static final String ERRORS = "scrimp_errors_total";
    public static final String CONNECTIONS = "scrimp_connections";
    public static final String BYTES = "scrimp_bytes_total";
    public static final String TLS_HANDSHAKES = "scrimp_tls_handshakes_total";
    public static final String DATAGRAMS_DROPPED = "scrimp_datagrams_dropped_total";
    public static final String ROUTES = "scrimp_routes";
    public static final String ROUTING_SWAPS = "scrimp_routing_swaps_total";

    private MetricNames() {}
}
