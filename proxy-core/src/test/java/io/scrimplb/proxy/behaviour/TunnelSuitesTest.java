package io.scrimplb.proxy.behaviour;

import io.scrimplb.testing.Slow;
import org.junit.jupiter.api.Nested;

/** Runs behaviour tests with all endpoints behind a tunnel. */
class TunnelSuitesTest {
    @Nested
    class WebSockets extends WebSocketTest {
        {
            proxy.throughTunnel();
        }
    }

    @Nested
    @Slow
    class Grpc extends GrpcTest {
        {
            proxy.throughTunnel();
        }
    }

    @Nested
    class HalfCloses extends HalfCloseTest {
        {
            proxy.throughTunnel();
        }
    }

    @Nested
    @Slow
    class EarlyAnswers extends EarlyAnswerTest {
        {
            proxy.throughTunnel();
        }
    }
}
