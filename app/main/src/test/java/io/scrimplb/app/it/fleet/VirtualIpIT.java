package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Dig;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Knot;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Two load balancers that answer DNS behind a virtual IP, and a client with Knot, each on a host of its own. */
@Tag(Part.NETWORK)
class VirtualIpIT {
    private static final String ZONE = "lb.example.com";
    private static final String VIRTUAL = Fabric.PRIVATE + "100";
    private static final String VIRTUAL6 = Fabric.address6(100);
    private static final List<String> BOTH = List.of(VIRTUAL, VIRTUAL6);
    private static final List<String> HOSTS = List.of("lb1", "lb2");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final Map<String, Scrimp> processes = new HashMap<>();
    private final Knot knot = new Knot(Fabric.PRIVATE + "50", 53);
    private Fabric fabric;
    private Dig dig;
    private String settings = """
            "dns": {"zone": "%s", "address": "0.0.0.0:53", %s},
            "virtual-ip": {"address": ["%s/24", "%s/64"], "interface": "eth0"}
            """.formatted(ZONE, knot.update(Knot.SECRET), VIRTUAL, VIRTUAL6);

    @BeforeEach
    void lay() throws Exception {
        Rig.find("arping", "iputils-arping");
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb1", 1);
        fabric.host("lb2", 2);
        fabric.host("client", 50);
        dig = new Dig(fabric.on("client"), VIRTUAL, 53);
    }

    @Test
    void oneHostHasTheAddressWhateverHappensToTheOther() throws Exception {
        Dig elsewhere = knot.start(rig, fabric.on("client"), directory);
        start("lb1");
        start("lb2");
        awaitBothHandedOut();
        new Dig(fabric.on("client"), VIRTUAL6, 53).await(ZONE, address("lb1"), address("lb2"));
        Waiting.until("by TCP", () -> dig.ask("+tcp", "+short", "ns." + ZONE).equals(VIRTUAL));

        String frozen = awaitOneHolder();
        fail(frozen, "is frozen", () -> processes.get(frozen).signal("STOP"));
        processes.get(frozen).signal("CONT");
        awaitBothHandedOut();

        String holder = awaitOneHolder();
        fabric.isolate(other(holder));
        Waiting.until("both hold it", () -> fabric.has("lb1", VIRTUAL) && fabric.has("lb2", VIRTUAL));
        fabric.reconnect(other(holder));
        long healed = System.nanoTime();
        assertThat(awaitOneHolder())
                .as("the holder after the standby has returned")
                .isEqualTo(holder);
        Figures.tell("one holder of the virtual IP after a partition", Figures.since(healed));
        awaitBothHandedOut();

        replace(awaitOneHolder());
        awaitBothHandedOut();

        String killed = awaitOneHolder();
        fail(killed, "is killed", () -> processes.get(killed).kill());
        // Also shows that the jar has all the classes for signed updates.
        elsewhere.await(ZONE, address(other(killed)));
    }

    @Test
    void theHolderNeverLosesAnIpv6AddressWhileAnnouncingIt() throws Exception {
        Set<String> interfaces = new HashSet<>();
        List<String> changes = ipv6ChangesDuringTakeover();
        assertThat(changes).isNotEmpty();
        for (String change : changes) {
            String[] words = change.split(" +", -1);
            if (words[0].equals("Deleted")) {
                interfaces.remove(words[2]);
            } else {
                interfaces.add(words[1]);
            }
            assertThat(interfaces)
                    .as("interfaces with the address after %s", change)
                    .isNotEmpty();
        }
    }

    @Test
    void anIpv6AddressThatIsConfiguredOnTheLoopbackInterfaceIsNotCopied() throws Exception {
        settings = """
            "virtual-ip": {"address": "%s/64", "interface": "lo"}
            """.formatted(VIRTUAL6);

        assertThat(ipv6ChangesDuringTakeover()).isNotEmpty().allMatch(change -> change.contains(VIRTUAL6 + "/64"));
    }

    /** Starts a load balancer, and returns the kernel's reports about the virtual IPv6 address. */
    private List<String> ipv6ChangesDuringTakeover() throws Exception {
        List<String> command = new ArrayList<>(fabric.on("lb1"));
        command.addAll(List.of("ip", "-6", "-oneline", "monitor", "address"));
        Path events = directory.resolve("address-events");
        Process monitor =
                new ProcessBuilder(command).redirectOutput(events.toFile()).start();
        try {
            start("lb1");
            Waiting.until(
                    "both announcements of a takeover",
                    () -> Files.readString(events).split("Deleted", -1).length > 2);
        } finally {
            monitor.destroy();
        }

        return Files.readAllLines(events).stream()
                .filter(line -> line.contains(VIRTUAL6 + "/"))
                .toList();
    }

    static Stream<String> clientNetworks() {
        return Stream.of("198.18.0.%d/24", "fd00:18::%d/64").limit(TestSize.of(1, 2));
    }

    /** The clients have a network of their own, in which the load balancers have no other address. */
    @ParameterizedTest
    @MethodSource("clientNetworks")
    void aStandbyThatReachesOnlyTheClientsTakesTheAddressOnlyWhenTheHolderDies(String network) throws Exception {
        String virtual = network.formatted(100).split("/", -1)[0];
        fabric.secondSwitch("lb1", "lb2", "client");
        fabric.output("client", "ip", "address", "add", network.formatted(50), "dev", "eth1");
        if (virtual.contains(":")) {
            // Neighbour discovery needs a sender.
            fabric.output("lb2", "ip", "address", "add", "fe80::2/64", "dev", "eth1", "nodad");
        }
        settings = """
                "dns": {"zone": "%s", "address": "0.0.0.0:53"}, "virtual-ip": {"address": "%s", "interface": "eth1"}
                """.formatted(ZONE, network.formatted(100));
        Dig client = new Dig(fabric.on("client"), virtual, 53);
        Scrimp holder = start("lb1");
        holder.awaitLog("taking the virtual IP");
        Scrimp standby = start("lb2");
        client.await(ZONE, address("lb1"), address("lb2"));

        fabric.isolate("lb2");
        assertThat(standby.awaitLog("virtual IP"))
                .contains("is already in use on eth1. It is held either by an unrelated host");

        holder.kill();
        long killed = System.nanoTime();
        client.await(ZONE, address("lb2"));
        Figures.tell("a standby that is cut off answers after the holder is killed", Figures.since(killed));

        fabric.output("lb2", "ip", "link", "set", "eth1", "down");
        standby.awaitLog("eth1 is down or has no carrier");
    }

    /** The client sends nothing meanwhile, so only an announcement can change what it knows. */
    private void fail(String holder, String how, Runnable failure) throws Exception {
        String next = other(holder);
        for (String address : BOTH) {
            fabric.output(
                    "client", "ip", "neigh", "replace", address, "lladdr", mac(holder), "dev", "eth0", "nud", "stale");
        }
        String mac = mac(next);
        failure.run();
        long start = System.nanoTime();
        for (String address : BOTH) {
            Waiting.until(
                    address + " is announced",
                    () -> fabric.output("client", "ip", "neigh", "show", address)
                            .contains(mac));
        }
        Figures.tell("the client learns of the new holder after the old one " + how, Figures.since(start));
        Waiting.until("the old host loses it", () -> !fabric.has(holder, VIRTUAL) && !fabric.has(holder, VIRTUAL6));
        Figures.tell("the virtual IP leaves the host whose load balancer " + how, Figures.since(start));
        dig.await(ZONE, address(next));
        Figures.tell("DNS leaves out a load balancer that " + how, Figures.since(start));
    }

    private void replace(String holder) throws Exception {
        Scrimp before = processes.get(holder);
        Scrimp next = start(holder, "--replace");
        assertThat(before.awaitExit()).isZero();
        // Log lines begin with their time.
        assertThat(next.awaitLog("for DNS").split(" ", 2)[0])
                .isLessThanOrEqualTo(before.awaitLog("has taken over").split(" ", 2)[0]);
        // On a busy machine it may have lost the address in the meantime.
        boolean held = before.stderr().stream()
                .filter(line -> line.contains("virtual IP"))
                .reduce((earlier, later) -> later)
                .orElseThrow()
                .contains("taking");
        if (held) {
            next.awaitLog("keeping the virtual IP");
        }
    }

    private void awaitBothHandedOut() {
        dig.await(ZONE, address("lb1"), address("lb2"));
    }

    private String awaitOneHolder() {
        AtomicReference<String> holder = new AtomicReference<>();
        Waiting.until("exactly one holder", () -> {
            boolean first = fabric.has("lb1", VIRTUAL);
            holder.set(first ? "lb1" : "lb2");
            return first != fabric.has("lb2", VIRTUAL);
        });
        return holder.get();
    }

    private String mac(String host) throws Exception {
        return fabric.output(host, "cat", "/sys/class/net/eth0/address").strip();
    }

    private String address(String host) {
        return fabric.address(HOSTS.indexOf(host) + 1);
    }

    private static String other(String host) {
        return HOSTS.get(1 - HOSTS.indexOf(host));
    }

    private Scrimp start(String host, String... more) throws Exception {
        Path file = Files.writeString(directory.resolve(host + ".json"), """
            {"open-cluster": true, "provider": "manual", "provider-config": {"addresses": ["%s:9999", "%s:9999"]},
             "load-balancer-config": {"state-dir": "%s", %s}}
            """.formatted(
                        address("lb1"), address("lb2"), directory.resolve(host), settings));
        List<String> arguments = new ArrayList<>(List.of("lb", "-c", file.toString()));
        arguments.addAll(List.of(more));
        Scrimp process = rig.scrimp(arguments.toArray(String[]::new))
                .under(fabric.on(host))
                .start();
        processes.put(host, process);
        return process;
    }
}
