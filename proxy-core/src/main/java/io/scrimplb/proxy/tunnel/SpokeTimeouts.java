package io.scrimplb.proxy.tunnel;

import java.time.Duration;

/**
 * How long a backend waits for its connections.
 *
 * @param connect for a TCP connection to a load balancer
 * @param open for the load balancer's first bytes. This includes time for our announcement to reach the load balancer,
 *     which stays silent until then
 * @param application for a connection to each of an application's addresses
 */
record SpokeTimeouts(Duration connect, Duration open, Duration application) {
    /**
     * The connect timeout is deliberately short, allowing only one SYN retransmission. TCP waits longer before each
     * further retransmission, so giving up and starting again reconnects sooner after an outage.
     */
    static final SpokeTimeouts DEFAULT =
            new SpokeTimeouts(Duration.ofSeconds(2), Duration.ofSeconds(10), Duration.ofSeconds(3));
}
