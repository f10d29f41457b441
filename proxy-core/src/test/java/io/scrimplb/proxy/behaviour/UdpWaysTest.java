package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.TcpEchoEndpoint;
import io.scrimplb.proxy.partners.UdpClient;
import io.scrimplb.proxy.partners.UdpEndpoint;
import io.scrimplb.proxy.spec.AdminState;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.ChildSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.UdpListenerSpec;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.proxy.transport.port.DatagramState;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.tunnel.Destination;
import io.scrimplb.proxy.tunnel.TestTunnel;
import io.scrimplb.proxy.tunnel.TunnelTarget;
import io.scrimplb.testing.Part;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** UDP flows whose way changes or has several parts: another process, another tunnel, a child in a tree. */
class UdpWaysTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final UdpEndpoint application = proxy.with(new UdpEndpoint());

    /** A proxy that is closed before the fixture looks for flows in flight. */
    private ProxyEngine engine() {
        return proxy.with(ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1), proxy::nanoTime));
    }

    private static InetSocketAddress serve(ProxyEngine engine, SpecBuilder spec) {
        assertThat(engine.apply(spec.build())).isEmpty();
        return Objects.requireNonNull(engine.boundListeners().get("udp"));
    }

    private static ListenerCounters counters(ProxyEngine engine) {
        return engine.traffic().listeners().iterator().next();
    }

    @Test
    void theApplicationSeesTheSameSourceAfterItsTunnelWasLost() throws Exception {
        ProxyEngine engine = engine();
        TestTunnel tunnel = proxy.with(TestTunnel.open(engine.tunnels()));
        UdpClient client =
                proxy.with(new UdpClient(serve(engine, SpecBuilder.udpTo(tunnel.announce(application.address())))));
        client.ask("before");
        UdpTest.until("all connections are there", () -> tunnel.ready() == 3);

        tunnel.cut();
        UdpTest.until("there is a new one", () -> tunnel.made() > 3);

        UdpTest.until("the application reaches its quiet client", () -> {
            application.push("pushed", "before");
            return client.receivesSoon("pushed");
        });
        client.insist("after");
        assertThat(application.senderOf("after")).isEqualTo(application.senderOf("before"));
    }

    @Test
    void aBackendTriesTheNextAddressOfItsApplication() throws Exception {
        ProxyEngine engine = engine();
        TestTunnel tunnel = proxy.with(TestTunnel.open(engine.tunnels()));
        InetSocketAddress closed =
                new InetSocketAddress("127.51.255.1", application.address().getPort());

        InetSocketAddress port = serve(engine, SpecBuilder.udpTo(tunnel.announce(closed, application.address())));

        assertThat(proxy.with(new UdpClient(port)).ask("once")).isEqualTo("once");
    }

    @Test
    @Tag(Part.FLOODS)
    void aFloodLeavesABackendItsFlowInUseRoomForNewClientsAndStreamsForTcp() throws Exception {
        proxy.inRealTime();
        ProxyEngine engine = engine();
        TestTunnel tunnel = proxy.with(new TestTunnel(engine.tunnels()));
        tunnel.bind();
        tunnel.startBackend(1_200, tunnel.port());
        tunnel.awaitOpen();
        InetSocketAddress echo =
                tunnel.announce(proxy.with(new TcpEchoEndpoint()).address());
        InetSocketAddress port = serve(
                engine,
                SpecBuilder.udpTo(tunnel.announce(application.address()))
                        .upstream("tcp", echo)
                        .tcp("raw", "tcp"));
        UdpClient inUse = proxy.with(new UdpClient(port));
        inUse.ask("before");

        for (int i = 0; i < 1_300; i++) {
            try (UdpClient stranger = new UdpClient("127.0.1." + (1 + i % 250), port)) {
                stranger.send("flood");
            }
            if (i % 50 == 0) {
                inUse.insist("during " + i);
            }
        }

        proxy.with(new UdpClient(port)).insist("new");
        inUse.insist("after");
        assertThat(application.senderOf("after")).isEqualTo(application.senderOf("before"));
        RawClient tcp = proxy.with(
                RawClient.connect(Objects.requireNonNull(engine.boundListeners().get("raw"))));
        tcp.send("hello");
        assertThat(tcp.exactText(5)).isEqualTo("hello");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aChildJudgesTheClientOfItsParentAndRefusesStrangers(boolean tunnelled) throws Exception {
        // A tunnel names a port for parents by the number in its spec.
        UdpEndpoint free = new UdpEndpoint();
        free.close();
        ProxyEngine child = engine();
        InetSocketAddress below = serve(
                child,
                SpecBuilder.bare()
                        .upstream("app", application.address())
                        .filters(new AllowSpec(List.of("127.0.0.2")))
                        .listener(new UdpListenerSpec("udp", free.address(), "app", Optional.of(""))));
        proxy.with(new UdpClient("127.0.0.2", below)).send("stranger");
        UdpTest.until("the stranger is refused", () -> counters(child).dropped(DropReason.REFUSED) == 1);
        ProxyEngine parent = engine();
        if (tunnelled) {
            TestTunnel tunnel = proxy.with(new TestTunnel(parent.tunnels()));
            tunnel.bind();
            tunnel.startBackend(child::fromParent);
            tunnel.awaitOpen();
        } else {
            child.admitParents(NetworkSet.ALL);
        }
        InetSocketAddress way = tunnelled ? new InetSocketAddress(TestTunnel.HOST, below.getPort()) : below;
        InetSocketAddress top = serve(
                parent,
                SpecBuilder.bare()
                        .upstream(
                                "app",
                                BalancePolicy.ROUND_ROBIN,
                                new EndpointSpec(
                                        "child",
                                        way,
                                        100,
                                        false,
                                        false,
                                        AdminState.ENABLED,
                                        "",
                                        Optional.of(new ChildSpec(1, 1, true)),
                                        Optional.empty()))
                        .udp("app"));

        UdpClient allowed = proxy.with(new UdpClient("127.0.0.2", top));
        assertThat(allowed.ask("first")).isEqualTo("first");
        assertThat(allowed.ask("second")).isEqualTo("second");
        proxy.with(new UdpClient("127.0.0.3", top)).send("other");
        UdpTest.until("the other client is refused", () -> counters(child).dropped(DropReason.REFUSED) == 2);
        assertThat(child.fromParent(new TunnelTarget(0, below.getPort())))
                .as("by TCP")
                .isEqualTo(Destination.NONE);
    }

    @Test
    void aFlowLeavesADisconnectedEndpointThatStillAnswers() throws Exception {
        ProxyEngine engine = engine();
        UdpEndpoint other = proxy.with(new UdpEndpoint());
        UdpClient client = proxy.with(new UdpClient(serve(engine, SpecBuilder.udpTo(application.address()))));
        client.ask("before");

        serve(engine, SpecBuilder.udpTo(other.address()));
        engine.disconnect(Set.of(application.address()));

        UdpTest.until("the other one has the flow", () -> {
            client.insist("after");
            return other.got("after");
        });
    }

    @Test
    void flowsGoOnIfTheNextProcessFails() throws Exception {
        ProxyEngine engine = engine();
        InetSocketAddress port = serve(engine, SpecBuilder.udpTo(application.address()));
        UdpClient client = proxy.with(new UdpClient(port));
        client.ask("before");

        assertThat(engine.handover().handOver(Set.of(ListenAddress.udp(port)))).containsKey(port);
        application.push("waits", "before");
        engine.handover().takeOver(Map.of(port, new DatagramState("udp-flows 1\nof another version", List.of())));

        assertThat(client.receive()).isEqualTo("waits");
        client.ask("after");
        assertThat(application.senderOf("after")).isEqualTo(application.senderOf("before"));
    }
}
