package io.scrimplb.proxy.behaviour;

import io.scrimplb.testing.Part;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs behaviour tests with all endpoints behind a tunnel. */
class TunnelSuitesTest {
    @Nested
    class CleanConnections extends CleanConnectionTest {
        {
            proxy.throughTunnel();
        }
    }

    @Nested
    class WebSockets extends WebSocketTest {
        {
            proxy.throughTunnel();
        }
    }

    @Nested
    @Tag(Part.TIMING)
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
    @Tag(Part.SCENARIOS)
    class EarlyAnswers extends EarlyAnswerTest {
        {
            proxy.throughTunnel();
        }
    }
}
