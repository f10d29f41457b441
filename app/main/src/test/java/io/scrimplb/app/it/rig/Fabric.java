package io.scrimplb.app.it.rig;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelOption;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A network of namespaces: hosts on one switch, and a second, private wire between one of them and a place where the
 * applications can be reached too. When that host is unplugged from the switch its route to the hosts' addresses falls back
 * to the private wire, where the applications answer at the same addresses and nothing ever answers for the cluster: so a
 * load balancer loses its cluster and keeps its applications, as when only the network between members fails.
 */
public final class Fabric implements AutoCloseable {
    /** Gives a loopback socket the segment size of a real network. */
    public static final ChannelOption<Integer> TCP_MAXSEG = new IntegerUnixChannelOption("TCP_MAXSEG", 6, 2);

    /** Where members may stand without a secret. */
    public static final String PRIVATE = "10.77.0.";
    /** For documentation (RFC 5737), so as public as an address gets without being anybody's. */
    public static final String PUBLIC = "198.51.100.";
    /** The same for IPv6 (RFC 3849). */
    private static final String PUBLIC6 = "2001:db8::";

    private static final String WIRE = "10.78.0.";
    /** Ports at which the members talk. */
    private static final String CLUSTER_PORTS = "9999-10009";

    private final String prefix = "s" + Long.toString(ProcessHandle.current().pid() % 60_466_176, 36);
    private final List<String> namespaces = new ArrayList<>();
    private final String network;

    private Fabric(String network) {
        this.network = network;
    }

    /** Lays the switch. On failure nothing is left. */
    static Fabric create(String network) throws IOException, InterruptedException {
        Fabric fabric = new Fabric(network);
        try {
            fabric.namespace("sw");
            fabric.ip("-n", fabric.name("sw"), "link", "add", "br0", "type", "bridge");
            fabric.ip("-n", fabric.name("sw"), "link", "set", "br0", "up");
            return fabric;
        } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
            fabric.close();
            throw e;
        }
    }

    /** As the other one, with private addresses. */
    public static Fabric createOrSkip() throws InterruptedException {
        return createOrSkip(PRIVATE);
    }

    /** As {@link #create}; the test is skipped where that is not possible, but never in a build that counts. */
    public static Fabric createOrSkip(String network) throws InterruptedException {
        try {
            return create(network);
        } catch (IOException | RuntimeException | AssertionError e) {
            String reason = "they need root and iproute2, to make networks of their own\n" + e.getMessage();
            return Prerequisite.missing(reason);
        }
    }

    public String address(int host) {
        return network + host;
    }

    public static String address6(int host) {
        return PUBLIC6 + host;
    }

    /** Adds a host to the switch, at {@link #address}. */
    public void host(String host, int number) throws IOException, InterruptedException {
        namespace(host);
        ip("link", "add", "eth0", "netns", name(host), "type", "veth", "peer", "name", host, "netns", name("sw"));
        ip("-n", name("sw"), "link", "set", host, "master", "br0", "up");
        ip("-n", name(host), "addr", "add", address(number) + "/24", "dev", "eth0");
        // Without the search for duplicates, which takes a second.
        ip("-n", name(host), "addr", "add", address6(number) + "/64", "dev", "eth0", "nodad");
        ip("-n", name(host), "link", "set", "eth0", "up");
    }

    /** Connects hosts by a second switch. Their interface eth1 has no address, not even a link-local one. */
    public void secondSwitch(String... hosts) throws IOException, InterruptedException {
        ip("-n", name("sw"), "link", "add", "br1", "up", "type", "bridge");
        for (String host : hosts) {
            String port = host + "-1";
            ip("link", "add", "eth1", "netns", name(host), "type", "veth", "peer", "name", port, "netns", name("sw"));
            ip("-n", name("sw"), "link", "set", port, "master", "br1", "up");
            ip("-n", name(host), "link", "set", "eth1", "addrgenmode", "none");
            ip("-n", name(host), "link", "set", "eth1", "up");
        }
    }

    /** As {@link #host}, with the default route that a machine in the Internet has. */
    public void server(String host, int number) throws IOException, InterruptedException {
        host(host, number);
        ip("-n", name(host), "route", "add", "default", "dev", "eth0");
    }

    /** Adds a host at 192.168.1.10 behind a router, which is a host on the switch. Nothing from outside gets in. */
    public void behindNat(String host, String router) throws IOException, InterruptedException {
        namespace(host);
        ip("link", "add", "lan", "netns", name(router), "type", "veth", "peer", "name", "eth0", "netns", name(host));
        ip("-n", name(router), "addr", "add", "192.168.1.1/24", "dev", "lan");
        ip("-n", name(router), "link", "set", "lan", "up");
        ip("-n", name(host), "addr", "add", "192.168.1.10/24", "dev", "eth0");
        ip("-n", name(host), "link", "set", "eth0", "up");
        ip("-n", name(host), "route", "add", "default", "via", "192.168.1.1");
        output(router, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward");
        // With random ports, a connection that the router has forgotten cannot go on by luck.
        output(
                router,
                "nft",
                "add table nat; add chain nat out { type nat hook postrouting priority 100; };"
                        + " add rule nat out oifname eth0 masquerade random");
    }

    /** From now on a host silently drops connections from other hosts, except those to these ports. */
    public void firewall(String host, int... open) throws IOException, InterruptedException {
        StringBuilder rules = new StringBuilder(
                "add table inet wall; add chain inet wall in { type filter hook input priority 0; };");
        for (int port : open) {
            rules.append(" add rule inet wall in tcp dport " + port + " accept;");
        }
        output(host, "nft", rules + " add rule inet wall in iifname eth0 tcp flags & (syn | ack) == syn drop");
    }

    /** Makes a router forget all connections, as its restart does. Linux does so when the outer address goes. */
    public void flushNat(String router, int number) throws IOException, InterruptedException {
        ip("-n", name(router), "addr", "del", address(number) + "/24", "dev", "eth0");
        ip("-n", name(router), "addr", "add", address(number) + "/24", "dev", "eth0");
    }

    /** Adds the place at which applications of the hosts are reached by one of them alone, by a wire of their own. */
    public void applicationWire(String place, String host, List<Integer> numbers)
            throws IOException, InterruptedException {
        namespace(place);
        ip("link", "add", "wire", "netns", name(host), "type", "veth", "peer", "name", "wire", "netns", name(place));
        ip("-n", name(host), "addr", "add", WIRE + "1/24", "dev", "wire");
        ip("-n", name(host), "link", "set", "wire", "up");
        ip("-n", name(place), "addr", "add", WIRE + "2/24", "dev", "wire");
        for (int number : numbers) {
            ip("-n", name(place), "addr", "add", address(number) + "/32", "dev", "wire");
        }
        // Silence rather than a refusal, as of a host that is cut off.
        for (String side : List.of("sport", "dport")) {
            ip("-n", name(place), "rule", "add", "priority", "100", "ipproto", "tcp", side, CLUSTER_PORTS, "blackhole");
        }
        ip("-n", name(place), "link", "set", "wire", "up");
        ip("-n", name(host), "route", "add", network + "0/24", "dev", "wire", "src", WIRE + "1", "metric", "500");
    }

    /**
     * Moves hosts to a second switch, which only a program connects with the first one. That is wirefilter, or a script where this
     * machine allows no tap devices.
     *
     * @param millis delay in each direction
     */
    public void farSwitch(Rig rig, int millis, String... hosts) throws IOException, InterruptedException {
        Rig.find("wirefilter", "vde-wirefilter");
        ip("-n", name("sw"), "link", "add", "br1", "type", "bridge");
        ip("-n", name("sw"), "link", "set", "br1", "up");
        boolean taps = !Boolean.getBoolean("scrimp.test.no-taps")
                && output("sw", "sh", "-c", "ip tuntap add near mode tap && ip tuntap add far mode tap; echo $?")
                        .equals("0\n");
        for (String end : List.of("near", "far")) {
            if (!taps) {
                ip("-n", name("sw"), "link", "add", end, "type", "veth", "peer", "name", end + "-wire");
                ip("-n", name("sw"), "link", "set", end + "-wire", "up");
            }
            ip("-n", name("sw"), "link", "set", end, "master", end.equals("near") ? "br0" : "br1", "up");
        }
        for (String host : hosts) {
            ip("-n", name("sw"), "link", "set", host, "master", "br1");
        }
        String wire = taps
                ? "dpipe vde_plug tap://near = wirefilter -d " + millis + " = vde_plug tap://far"
                : Rig.find("python3", "python3") + " main/src/test/resources/delay.py near-wire far-wire " + millis;
        List<String> command = new ArrayList<>(on("sw"));
        command.addAll(List.of(wire.split(" ")));
        rig.installed("env", "coreutils", Path.of("."), Map.of(), command.toArray(String[]::new));
    }

    /** Gives a host another address, as a new lease does. */
    public void readdress(String host, int from, int to) throws IOException, InterruptedException {
        ip("-n", name(host), "addr", "del", address(from) + "/24", "dev", "eth0");
        // Else it would be reached at that one.
        ip("-n", name(host), "-6", "addr", "flush", "dev", "eth0");
        ip("-n", name(host), "addr", "add", address(to) + "/24", "dev", "eth0");
        ip("-n", name(host), "route", "replace", "default", "dev", "eth0");
    }

    /** Limits the rate at which a host receives, for example to {@code 20mbit}. */
    public void limitDownloads(String host, String rate) throws IOException, InterruptedException {
        output(
                "sw",
                "tc qdisc add dev %s root tbf rate %s burst 64k latency 100ms"
                        .formatted(host, rate)
                        .split(" "));
    }

    public void unplug(String host) throws IOException, InterruptedException {
        ip("-n", name(host), "link", "set", "eth0", "down");
    }

    public void plug(String host) throws IOException, InterruptedException {
        ip("-n", name(host), "link", "set", "eth0", "up");
    }

    /** Cuts a host off behind its cable, so that it does not notice. */
    public void isolate(String host) throws IOException, InterruptedException {
        ip("-n", name("sw"), "link", "set", host, "nomaster");
    }

    /** Undoes {@link #isolate}. */
    public void reconnect(String host) throws IOException, InterruptedException {
        ip("-n", name("sw"), "link", "set", host, "master", "br0");
    }

    /** From now on a host silently drops the packets that the host with this number sends to it. */
    public void dropFrom(String host, int sender) throws IOException, InterruptedException {
        output(
                host,
                "nft",
                "add table ip cut; add chain ip cut in { type filter hook input priority 0; };"
                        + " add rule ip cut in ip saddr " + address(sender) + " drop");
    }

    /** Undoes every {@link #dropFrom} of a host. */
    public void dropNothing(String host) throws IOException, InterruptedException {
        output(host, "nft", "add table ip cut; delete table ip cut");
    }

    /** Whether a host has an address now. */
    public boolean has(String host, String address) throws IOException, InterruptedException {
        return !output(host, "ip", "-oneline", "address", "show", "to", address).isBlank();
    }

    /** What runs a command on a host. */
    public List<String> on(String host) {
        return List.of("ip", "netns", "exec", name(host));
    }

    /** Standard output of a command on a host. */
    public String output(String host, String... command) throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(on(host));
        all.addAll(Arrays.asList(command));
        return run(all);
    }

    /** The Unix socket of the load balancer on a host, which its admin address names when it refuses a request. */
    public String adminSocket(String host) throws IOException, InterruptedException {
        return adminSocket(host, 9494);
    }

    /** Reads a path of the admin API of the load balancer on a host. */
    public String api(String host, String path) throws IOException, InterruptedException {
        return api(host, 9494, path);
    }

    /** Reads a path of the admin API through the Unix socket of the process with this admin port. */
    public String api(String host, int port, String path) throws IOException, InterruptedException {
        return output(host, "curl", "-s", "-m", "30", "--unix-socket", adminSocket(host, port), "localhost" + path);
    }

    public String adminSocket(String host, int port) throws IOException, InterruptedException {
        String refusal =
                output(host, "curl", "-si", "-m", "30", "--noproxy", "*", "127.0.0.1:" + port + "/api/v1/status");
        return URLDecoder.decode(refusal.replaceFirst("(?is).*scrimp-socket: (\\S+).*", "$1"), StandardCharsets.UTF_8);
    }

    private String name(String host) {
        return prefix + "-" + host;
    }

    private void namespace(String host) throws IOException, InterruptedException {
        ip("netns", "add", name(host));
        namespaces.add(name(host));
        ip("-n", name(host), "link", "set", "lo", "up");
    }

    private void ip(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(Arrays.asList(arguments));
        run(command);
    }

    private static String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        process.getOutputStream().close();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue())
                .as("%s: %s", String.join(" ", command), said)
                .isZero();
        return said;
    }

    @Override
    public void close() throws IOException, InterruptedException {
        for (String namespace : List.copyOf(namespaces)) {
            namespaces.remove(namespace);
            ip("netns", "del", namespace);
        }
    }
}
