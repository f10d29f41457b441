package io.scrimplb.proxy.behaviour;

/** The tests of UDP, with all endpoints behind a tunnel. */
class UdpThroughTunnelTest extends UdpTest {
    UdpThroughTunnelTest() {
        proxy.throughTunnel();
    }
}
