package io.scrimplb.proxy.behaviour;

/** The backend at the end of a tunnel chooses its source address as the load balancer would. */
class SourceAddressThroughTunnelTest extends SourceAddressTest {
    SourceAddressThroughTunnelTest() {
        proxy.throughTunnel();
    }
}
