package io.scrimplb.proxy.behaviour;

import io.scrimplb.testing.Part;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;

/**
 * Repeats tests with a time limit, because a timer that they cannot turn off could hide a bug during a long wait. Pooled
 * connections expire after 25 seconds, and UDP flows after 30 seconds or more. Holds, spot checks and the default
 * response timeout take a minute.
 */
@Tag(Part.TIMING)
@Timeout(FixedTimersTest.LIMIT_SECONDS)
final class FixedTimersTest {
    static final int LIMIT_SECONDS = 20;

    @Nested
    class Pool extends PoolTest {}

    @Nested
    class KeepAlive extends KeepAliveTest {}

    @Nested
    class ConnectionLogin extends ConnectionLoginTest {}

    @Nested
    class HttpProxyHeader extends HttpProxyHeaderTest {}

    @Nested
    class Http2Endpoint extends Http2EndpointTest {}

    @Nested
    class Http2MalformedResponse extends Http2MalformedResponseTest {}

    @Nested
    class BusyEndpoint extends BusyEndpointTest {}

    @Nested
    class Hold extends HoldTest {}

    @Nested
    class HealthCheck extends HealthCheckTest {}

    @Nested
    class FirstCheck extends FirstCheckTest {}

    @Nested
    class Subrequest extends SubrequestTest {}

    @Nested
    class Udp extends UdpTest {
        /** The limit of the class does not apply to lifecycle methods. */
        @Override
        @AfterEach
        @Timeout(LIMIT_SECONDS)
        void aStopEndsAllFlowsAtOnce() {
            super.aStopEndsAllFlowsAtOnce();
        }
    }

    @Nested
    class UdpThroughTunnel extends UdpThroughTunnelTest {}
}
