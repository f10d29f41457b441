package io.scrimplb.proxy.behaviour;

/** The tests of UDP, with all endpoints behind a tunnel. */
class UdpThroughTunnelTest extends UdpTest {
    UdpThroughTunnelTest() {
        proxy.throughTunnel();
    }

    /** The load balancer does not know the address that an endpoint has behind its tunnel. */
    @Override
    void aSenderCannotPassForTheEndpoint() {}
}
