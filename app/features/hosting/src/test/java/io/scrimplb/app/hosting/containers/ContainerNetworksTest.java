package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.AddressText;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ContainerNetworksTest {
    private static final List<String> HOST = List.of("127.0.0.1/8", "203.0.113.5/24", "172.18.0.1/16", "172.19.0.1/16");

    private final ObjectNode web = container("web", "172.18.0.2", 80);
    private final List<ObjectNode> others = new ArrayList<>();
    private boolean isolated;
    private boolean udp;
    private boolean tunnels = true;

    private List<String> networkPaths(List<String> interfaces) {
        Map<InetAddress, AddressRange> own = new LinkedHashMap<>();
        interfaces.forEach(text -> own.put(
                IpLiteral.parse(text.split("/", -1)[0]).orElseThrow(),
                NetworkTypes.network(text).orElseThrow()));
        List<Container> all = Stream.concat(Stream.of(web), others.stream())
                .map(json -> Container.of(json, Set.of()))
                .toList();
        return new ContainerNetworks(own, isolated, tunnels)
                .to(all.get(0), 80, udp, all).stream()
                        .map(networkPath -> networkPath.plain()
                                ? "port " + networkPath.address().getPort()
                                : AddressText.of(networkPath.address()))
                        .distinct()
                        .toList();
    }

    private void publish(String host) {
        web.withObject("/NetworkSettings/Ports")
                .putArray("80/tcp")
                .addObject()
                .put("HostIp", host)
                .put("HostPort", "8080");
    }

    /** Returns its interfaces. */
    private List<String> backendInAContainer() {
        ObjectNode backend = container("backend", "172.19.0.9", 9999);
        backend.withObject("/NetworkSettings/Networks/bridge").put("Gateway", "172.19.0.1");
        others.add(backend);
        return List.of("127.0.0.1/8", "172.19.0.9/16");
    }

    @Test
    void ourOwnContainerIsTheOneWithOurAddress() {
        var address = IpLiteral.parse("172.18.0.2").orElseThrow();
        var networks = new ContainerNetworks(Map.of(address, new AddressRange(address, 16)), false, true);

        assertThat(networks.isOwn(Container.of(web, Set.of()))).isTrue();
        assertThat(networks.isOwn(Container.of(container("db", "172.18.0.3", 80), Set.of())))
                .isFalse();
    }

    @Test
    void aContainerInAnotherNetworkIsReachedOnlyThroughAPortThatIsPublishedBeyondLoopback() {
        backendInAContainer();
        assertThat(isReachedFrom("172.18.0.1")).isTrue();
        assertThat(isReachedFrom("172.19.0.9")).isFalse();

        publish("127.0.0.1");
        assertThat(isReachedFrom("172.19.0.9")).isFalse();

        publish("0.0.0.0");
        assertThat(isReachedFrom("172.19.0.9")).isTrue();
    }

    private boolean isReachedFrom(String ownAddress) {
        var address = IpLiteral.parse(ownAddress).orElseThrow();
        return new ContainerNetworks(Map.of(address, new AddressRange(address, 16)), false, true)
                .reaches(Container.of(web, Set.of()), List.of(Container.of(others.get(0), Set.of())));
    }

    @Test
    void theHostTriesEachOfItsNetworksAndThenThePublishedPort() {
        web.withObject("/NetworkSettings/Networks/front").put("IPAddress", "172.19.0.2");
        web.withObject("/NetworkSettings/Networks/overlay").put("IPAddress", "10.0.1.2");
        publish("0.0.0.0");

        assertThat(networkPaths(HOST)).containsExactly("172.18.0.2:80", "172.19.0.2:80", "127.0.0.1:8080");
    }

    @Test
    void aPublishedPortLeadsOnlyToItsOwnProtocol() {
        isolated = true;
        udp = true;
        publish("127.0.0.1");
        assertThat(networkPaths(HOST)).isEmpty();

        web.withObject("/NetworkSettings/Ports").putArray("80/udp").addObject().put("HostPort", "8081");
        assertThat(networkPaths(HOST)).containsExactly("127.0.0.1:8081");
    }

    @Test
    void theHostOfAnIsolatedEngineUsesOnlyPublishedPorts() {
        isolated = true;
        assertThat(networkPaths(HOST)).isEmpty();

        publish("127.0.0.1");
        assertThat(networkPaths(HOST)).containsExactly("127.0.0.1:8080");
    }

    @Test
    void aBackendInAContainerUsesTheNetworkThatItSharesOrElseItsGateway() {
        isolated = true;
        List<String> interfaces = backendInAContainer();
        publish("127.0.0.1");
        assertThat(networkPaths(interfaces)).isEmpty();

        publish("0.0.0.0");
        web.withObject("/NetworkSettings/Networks/front").put("IPAddress", "172.19.0.2");
        assertThat(networkPaths(interfaces)).containsExactly("172.19.0.2:80", "172.19.0.1:8080");
    }

    @Test
    void theNetworkOfTheHostIsThatOfTheBackendOrBehindItsGateway() {
        web.putObject("HostConfig").put("NetworkMode", "host");
        web.remove("NetworkSettings");

        assertThat(networkPaths(HOST)).containsExactly("port 80");
        assertThat(networkPaths(backendInAContainer())).containsExactly("172.19.0.1:80");
    }

    @Test
    void aContainerInThePodOfAnotherHasItsAddress() {
        web.putObject("HostConfig").put("NetworkMode", "container:pod");
        web.remove("NetworkSettings");
        others.add(container("pod", "172.18.0.7", 1));

        assertThat(networkPaths(HOST)).containsExactly("172.18.0.7:80");
    }

    @Test
    void withoutTunnelsAPortThatOtherMachinesReachIsPreferred() {
        tunnels = false;
        assertThat(networkPaths(HOST)).containsExactly("172.18.0.2:80");

        publish("0.0.0.0");
        assertThat(networkPaths(HOST)).containsExactly("port 8080");
    }
}
