package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static io.scrimplb.app.hosting.containers.ScriptedEngine.sharingNetwork;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.AddressText;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A container's address is used only while that container, or the one whose network it shares, holds it. */
final class AddressHolderTest {
    private static final String DOMAIN = "scrimp.domains=a.test";
    private static final InetAddress HOST = IpLiteral.parse("172.17.0.1").orElseThrow();
    private static final ContainerTarget PICKED = new ContainerTarget("picked", "web", 80, false);

    private final ContainerTable table = new ContainerTable(ScriptedEngine.reading(), new TraefikConfirmation());
    private final ObjectNode vpn = container("vpn", "172.17.0.2", 1);
    private final ObjectNode web = sharingNetwork("web", "vpn", 80, DOMAIN);
    private Instant now = Instant.EPOCH;
    private boolean isolated;

    @ParameterizedTest
    @ValueSource(strings = {"stops", "dies", "is deleted", "restarts", "is re-created", "disconnects"})
    void aSharedAddressEndsWhenItsOwner(String event) {
        start(vpn, web);
        assertThat(address()).contains("172.17.0.2:80");

        switch (event) {
            case "stops" -> setState(vpn, "exited");
            case "dies" -> table.interrupted("vpn");
            case "is deleted" -> table.remove("vpn", now);
            case "restarts" -> start(vpn);
            case "is re-created" -> {
                table.remove("vpn", now);
                start(vpn.put("Id", "successor"));
            }
            default -> report(vpn.deepCopy().without("NetworkSettings"));
        }

        assertThat(address()).isEmpty();
        if (!event.equals("dies")) {
            // The reason is known only after the inspection that follows the event.
            assertThat(table.result(now, true).problems()).isNotEmpty();
        }
        start(vpn, web);
        assertThat(address()).contains("172.17.0.2:80");
        assertThat(table.result(now, true).problems()).isEmpty();
    }

    @Test
    void aSharedAddressFollowsItsOwnerIntoAnotherNetwork() {
        start(vpn, web);
        assertThat(address()).contains("172.17.0.2:80");

        vpn.putObject("NetworkSettings").withObject("/Networks/other").put("IPAddress", "172.17.0.9");
        report(vpn);

        assertThat(address()).contains("172.17.0.9:80");
    }

    @Test
    void aPausedOwnerKeepsItsAddress() {
        start(vpn, web);
        setState(vpn, "paused");

        assertThat(address()).contains("172.17.0.2:80");
    }

    @Test
    void aChainOfSharedNetworksLeadsToItsLastContainer() {
        start(vpn);
        for (int link = 0; link < 20; link++) {
            start(sharingNetwork("link" + link, link == 0 ? "vpn" : "link" + (link - 1), 1));
        }
        start(sharingNetwork("web", "link19", 80, DOMAIN));
        assertThat(address()).contains("172.17.0.2:80");

        setState(vpn, "exited");

        assertThat(address()).isEmpty();
    }

    @Test
    void aCircleOfSharedNetworksHasNoAddress() {
        report(web);
        report(sharingNetwork("vpn", "web", 1));

        assertThat(address()).isEmpty();
    }

    @Test
    void theAddressThatPodmanRepeatsForAMemberOfAPodDoesNotOutlastThePod() {
        web.set("NetworkSettings", vpn.get("NetworkSettings"));
        start(vpn, web);
        assertThat(address()).contains("172.17.0.2:80");

        table.remove("vpn", now);

        assertThat(address()).isEmpty();
    }

    @Test
    void theNetworkOfTheHostOutlastsTheContainerThroughWhichItWasJoined() {
        vpn.putObject("HostConfig").put("NetworkMode", "host");
        start(vpn, web);
        setState(vpn, "exited");
        assertThat(address()).contains("127.0.0.1:80");

        start(vpn);
        assertThat(address()).contains("127.0.0.1:80");
    }

    @Test
    void aPublishedPortIsUsedOnlyWhileTheOwnerPublishesIt() {
        isolated = true;
        publish("80/tcp", 8001);
        start(vpn, web);
        assertThat(address()).contains("127.0.0.1:8001");

        publish("80/tcp", 8002);
        publish("81/tcp", 8001);
        report(vpn);

        assertThat(address()).contains("127.0.0.1:8002");
    }

    @Test
    void aUdpPortDoesNotBorrowThePublishedPortOfTcp() {
        isolated = true;
        publish("80/tcp", 8001);
        publish("80/udp", 8002);
        start(vpn, web);
        assertThat(address()).contains("127.0.0.1:8001");

        assertThat(addressOf(new ContainerTarget("game", "web", 80, true))).contains("127.0.0.1:8002");
    }

    @ParameterizedTest
    @ValueSource(strings = {"80/tcp", "80/udp"})
    void aPublishedPortThatAnotherContainerHasGotCastsDoubtOnItsFormerOwner(String port) {
        publish(port, 8001);
        start(vpn);
        ObjectNode next = container("next", "172.17.0.3", 80);
        assertThat(table.contradictedBy(Container.of(next, Set.of()))).isEmpty();

        next.withObject("/NetworkSettings").set("Ports", vpn.at("/NetworkSettings/Ports"));

        assertThat(table.contradictedBy(Container.of(next, Set.of()))).containsExactly("vpn");
    }

    private void publish(String port, int onHost) {
        vpn.withObject("/NetworkSettings/Ports").putArray(port).addObject().put("HostPort", "" + onHost);
    }

    private void start(ObjectNode... containers) {
        for (ObjectNode container : containers) {
            now = now.plusSeconds(1);
            container.withObject("/State").put("StartedAt", now.toString());
            setState(container, "running");
        }
    }

    private void setState(ObjectNode container, String status) {
        container.withObject("/State").put("Status", status);
        report(container);
    }

    private void report(ObjectNode container) {
        table.put(Container.of(container, Set.of()), Image.NONE, now);
    }

    /** Returns the address of {@code web}, and checks that it makes no difference whether it is picked or labelled. */
    private Optional<String> address() {
        Optional<String> picked = addressOf(PICKED);
        assertThat(table.result(now, true).applications())
                .extracting(Application::hasPort)
                .containsExactly(picked.isPresent());
        return picked;
    }

    /** Something answers at every address. */
    private Optional<String> addressOf(ContainerTarget target) {
        table.setTargets(Set.of(target));
        var networks = new ContainerNetworks(Map.of(HOST, new AddressRange(HOST, 16)), isolated, true);
        for (ContainerTable.Port port : table.unreached()) {
            var paths = networks.to(port.container(), port.number(), port.udp(), table.containers());
            table.searched(port, paths, paths.stream().findFirst());
        }
        return Optional.ofNullable(table.targetAddresses().get(target))
                .map(place -> AddressText.of(place.networkPath().address()));
    }
}
