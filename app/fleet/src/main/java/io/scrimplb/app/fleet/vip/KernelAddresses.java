package io.scrimplb.app.fleet.vip;

import io.scrimplb.app.core.process.program.Program;
import io.scrimplb.app.fleet.config.VirtualIpConfig.Address;
import io.scrimplb.seed.address.HostAddresses;
import io.scrimplb.seed.io.IpLiteral;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Assigns addresses to a Linux network interface using {@code ip} and {@code arping}. All methods block briefly. Not
 * thread-safe, except for {@link #sendArp}.
 *
 * <p>Each address has a short lifetime and is renewed continually, so the kernel removes it if this process is killed
 * or hangs.
 *
 * <p>An IPv6 address is also assigned to the loopback interface, so that the host keeps it during {@link #advertise}.
 */
final class KernelAddresses {
    private static final long LIFETIME_SECONDS = 2;
    /**
     * Scrimp never adds an address with a longer lifetime than this. If the host already has the virtual IP with a
     * longer one, it belongs to the host's own network configuration.
     */
    private static final long MAX_OWN_SECONDS = 30;

    private static final Duration LONGEST = Duration.ofSeconds(10);
    private static final Pattern LIFETIME = Pattern.compile("valid_lft (?:forever|(\\d{1,18})sec)");

    private final List<Address> addresses;
    private final String device;
    private final boolean loopbackHasIpv6 =
            IpLiteral.parse("::1").filter(HostAddresses::has).isPresent();
    /**
     * The virtual IPv6 addresses that need no route of their own, because the interface already has a regular address
     * in the same network.
     */
    private final Set<Address> routed = new HashSet<>();
    /**
     * A long-running {@code ip -batch} process that extends the addresses' lifetime. That happens twice a second, so
     * starting a new process each time would be expensive.
     */
    private @Nullable Program renewals;

    KernelAddresses(List<Address> addresses, String device) {
        this.addresses = addresses;
        this.device = device;
    }

    /**
     * Verifies that this host can take the addresses, so that problems are found before a failover. The exception
     * message explains the fix.
     */
    void check() throws IOException {
        for (Address address : addresses) {
            String shown = tool("iproute2", "ip", "-oneline", "address", "show", "to", ip(address));
            Matcher lifetime = LIFETIME.matcher(shown);
            if (lifetime.find() && (lifetime.group(1) == null || Long.parseLong(lifetime.group(1)) > MAX_OWN_SECONDS)) {
                throw new IOException("this host already has " + ip(address)
                        + ", and would lose that address when the virtual IP moves; choose a free address,"
                        + " or remove this address from the host's network configuration");
            }
            if (isIpv6(address)) {
                enableAdvertisements();
            } else {
                tool("iputils-arping", "arping", "-V");
            }
        }
        try {
            // Test for permission to add addresses by running a no-op command that needs the same privilege.
            Program.run(List.of("ip", "link", "set", "dev", device), LONGEST);
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + "; the interface must exist, and the process needs CAP_NET_ADMIN and CAP_NET_RAW",
                    e);
        }
    }

    private static String tool(String debianPackage, String... command) throws IOException {
        try {
            return Program.run(List.of(command), LONGEST);
        } catch (IOException e) {
            throw new IOException(e.getMessage() + "; install the package " + debianPackage, e);
        }
    }

    /**
     * Configures the kernel to announce an IPv6 address to the network as soon as it is added. This includes turning
     * off duplicate address detection, which takes up to 2 s and would fail while another load balancer still has the
     * virtual IP.
     */
    private void enableAdvertisements() throws IOException {
        set(device, "ndisc_notify", "1");
        set(device, "accept_dad", "0");
        set("all", "accept_dad", "0");
    }

    private static void set(String scope, String key, String value) throws IOException {
        Path setting = Path.of("/proc/sys/net/ipv6/conf", scope, key);
        // Use a buffered reader, because these /proc files return EOF after the first read.
        try (BufferedReader present = Files.newBufferedReader(setting)) {
            if (!value.equals(present.readLine())) {
                Files.writeString(setting, value);
            }
        } catch (IOException e) {
            throw new IOException(
                    "an IPv6 address cannot be announced; check the name of the interface, and set net/ipv6/conf/"
                            + scope + "/" + key + "=" + value + " with sysctl",
                    e);
        }
    }

    /** Returns whether the interface is up and has a carrier. */
    boolean hasLink() {
        try {
            NetworkInterface found = NetworkInterface.getByName(device);
            if (found != null) {
                return found.isUp();
            }
            // Fall back to sysfs, because Java does not list interfaces that have no address.
            String state = Files.readString(Path.of("/sys/class/net", device, "operstate"));
            return Set.of("up", "unknown").contains(state.strip());
        } catch (IOException e) {
            return false;
        }
    }

    void add() throws IOException {
        addFor(LIFETIME_SECONDS);
    }

    /**
     * Assigns the virtual IPs to the network interface, and waits until that is done. The kernel removes them again
     * after {@code seconds}, unless they are renewed.
     */
    void addFor(long seconds) throws IOException {
        stopRenewing();
        findRoutes();
        Program ip = batch();
        assign(ip, seconds);
        ip.finish(LONGEST);
    }

    /**
     * Finds the virtual IPv6 addresses for which the interface already has a regular address in the same network, and
     * thus a route.
     *
     * <p>Virtual IPs are added with the kernel's "deprecated" flag, so the {@code -deprecated} filter leaves only
     * regular addresses.
     */
    private void findRoutes() throws IOException {
        routed.clear();
        for (Address address : addresses) {
            String command = "ip -6 -oneline address show dev " + device + " to " + address + " -deprecated";
            if (isIpv6(address)
                    && !Program.run(List.of(command.split(" ", -1)), LONGEST).isEmpty()) {
                routed.add(address);
            }
        }
    }

    /** Extends the lifetime of the addresses. Must be called at least once per second. */
    void renew() throws IOException {
        Program ip = renewals;
        if (ip != null && !ip.isAlive()) {
            // The "ip" program exits on its first error. Call finish() to throw that error.
            renewals = null;
            ip.finish(LONGEST);
            ip = null;
        }
        if (ip == null) {
            findRoutes();
            ip = batch();
            renewals = ip;
        }
        assign(ip, LIFETIME_SECONDS);
    }

    private void assign(Program ip, long seconds) throws IOException {
        for (Address address : addresses) {
            if (hasLoopbackCopy(address)) {
                ip.say("address replace " + onLoopback(address) + " valid_lft " + seconds
                        + " preferred_lft 0 nodad noprefixroute");
            }
            ip.say(replace(address, seconds, false));
        }
    }

    /**
     * Tells the network that the virtual IPv6 addresses are on this host (RFC 4861, 7.2.6). The kernel sends such an
     * advertisement only when an address is added without the {@code nodad} flag, so each address is deleted and added
     * again that way. Meanwhile, its copy on the loopback interface keeps sending and receiving packets.
     */
    void advertise() throws IOException {
        renew();
        Program ip = renewals;
        for (Address address : addresses) {
            if (ip != null && isIpv6(address)) {
                ip.say(delete(address) + "\n" + replace(address, LIFETIME_SECONDS, true));
            }
        }
    }

    /** Sends gratuitous ARP (RFC 5227, 3). May take a second for each address. */
    void sendArp() throws IOException {
        for (Address address : addresses) {
            if (!isIpv6(address)) {
                Program.run(List.of("arping", "-q", "-U", "-c", "1", "-I", device, ip(address)), LONGEST);
            }
        }
    }

    void remove() {
        stopRenewing();
        for (Address address : addresses) {
            tryToDelete(delete(address));
            if (hasLoopbackCopy(address)) {
                tryToDelete("address delete " + onLoopback(address));
            }
        }
    }

    private static void tryToDelete(String command) {
        try {
            Program.run(List.of(("ip " + command).split(" ", -1)), LONGEST);
        } catch (IOException e) {
            // Ignore the failure. The address is no longer being renewed, so the kernel removes it within two
            // seconds anyway.
        }
    }

    /**
     * Ends the background {@code ip} process that keeps the virtual IPs from expiring. Waits for it to exit, because it
     * could otherwise add back an address that the caller is about to remove.
     */
    private void stopRenewing() {
        Program ip = renewals;
        renewals = null;
        try {
            if (ip != null) {
                ip.finish(LONGEST);
            }
        } catch (IOException e) {
            // Ignore the failure. The caller runs "ip" again next, and a lasting error will recur there.
        }
    }

    private static Program batch() throws IOException {
        return Program.start(List.of("ip", "-batch", "-"));
    }

    private String replace(Address address, long seconds, boolean advertised) {
        // For IPv6, "nodad" makes the address usable immediately, and "preferred_lft 0" keeps it from being the source
        // of outgoing connections. If the host already has a route to the network, "noprefixroute" prevents that route
        // from expiring together with the virtual IP.
        return "address replace " + address + " dev " + device + " valid_lft " + seconds
                + (isIpv6(address) ? " preferred_lft 0" + (advertised ? "" : " nodad") : " preferred_lft " + seconds)
                + (routed.contains(address) ? " noprefixroute" : "");
    }

    private String delete(Address address) {
        return "address delete " + address + " dev " + device;
    }

    private boolean hasLoopbackCopy(Address address) {
        // An interface cannot have the same IPv6 address twice, even with different prefix lengths.
        return isIpv6(address) && loopbackHasIpv6 && !device.equals("lo");
    }

    private static String onLoopback(Address address) {
        return ip(address) + "/128 dev lo";
    }

    private static String ip(Address address) {
        return address.ip().getHostAddress();
    }

    private static boolean isIpv6(Address address) {
        return address.ip() instanceof Inet6Address;
    }
}
