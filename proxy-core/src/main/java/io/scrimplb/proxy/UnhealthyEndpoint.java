package io.scrimplb.proxy;

/**
 * An endpoint that is failing its health checks.
 *
 * @param application the name of the endpoint's upstream
 * @param address the address as shown in metrics, such as {@code 10.0.0.5:3000}
 * @param reason why the latest check failed
 * @param used whether it still receives requests because all endpoints of the application are unhealthy
 */
public record UnhealthyEndpoint(String application, String address, String reason, boolean used) {}
