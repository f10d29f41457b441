package io.scrimplb.proxy;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.health.EjectionReason;
import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * An endpoint that the proxy has taken out of use (ejected) after failures. It is probed in the background until it
 * recovers.
 *
 * @param application the name of the endpoint's upstream
 */
public record FailingEndpoint(String application, InetSocketAddress socketAddress, EjectionReason reason) {
    /** Describes the endpoint's failure, or returns empty if no failure is known. */
    static Optional<FailingEndpoint> of(Endpoint endpoint) {
        return endpoint.state()
                .health()
                .ejection()
                .ejection()
                .map(ejection -> new FailingEndpoint(endpoint.key().upstream(), endpoint.address(), ejection.reason()));
    }

    /** Returns the address as shown in metrics, such as {@code 10.0.0.5:3000}. */
    public String address() {
        return Endpoint.label(socketAddress);
    }
}
