package io.scrimplb.app.fleet.vip;

import io.scrimplb.app.fleet.config.VirtualIpConfig.Address;
import io.scrimplb.app.platform.process.program.Program;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.seed.address.HostAddresses;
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
 * <p>{@link #advertise} has to remove IPv6 addresses from the interface for a moment. They are also assigned to the
 * loopback interface, so that traffic is not interrupted.
 */
final class KernelAddresses {
    private static final long LIFETIME_SECONDS = 2;
    /**
     * The longest lifetime that Scrimp ever gives an address when adding it to an interface. An address found with a
     * longer lifetime must have been configured by someone else.
     */
    private static final long MAX_OWN_SECONDS = 30;

    private static final Duration LONGEST = Duration.ofSeconds(10);
    private static final Pattern LIFETIME = Pattern.compile("valid_lft (?:forever|(\\d{1,18})sec)");

    private final List<Address> addresses;
    private final String device;
    private final boolean loopbackHasIpv6 =
            IpLiteral.parse("::1").filter(HostAddresses::has).isPresent();
    /**
     * The virtual IPv6 addresses whose network already has a route, thanks to a regular address on the same interface.
     */
    private final Set<Address> routed = new HashSet<>();
    /**
     * A long-running {@code ip -batch} process that renews the addresses. Renewals happen twice a second, too often to
     * start a new process each time.
     */
    private @Nullable Program renewals;

    KernelAddresses(List<Address> addresses, String device) {
        this.addresses = addresses;
        this.device = device;
    }

    /**
     * Checks in advance that this host could take over the virtual IP addresses. If not, throws an exception that
     * explains the fix.
     */
    void check() throws IOException {
        for (Address address : addresses) {
            String shown = tool("iproute2", "ip", "-oneline", "address", "show", "to", ip(address));
            Matcher lifetime = LIFETIME.matcher(shown);
            if (lifetime.find() && (lifetime.group(1) == null || Long.parseLong(lifetime.group(1)) > MAX_OWN_SECONDS)) {
                throw new IOException("this host already has " + ip(address)
                        + " as a regular address, so it cannot be used as a virtual IP; choose a free address, or"
                        + " remove this address from the host's network configuration");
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
            return Program.outputOf(List.of(command), LONGEST);
        } catch (IOException e) {
            throw new IOException(e.getMessage() + "; install the package " + debianPackage, e);
        }
    }

    /**
     * Configures the kernel to announce new IPv6 addresses immediately. Also turns off duplicate address detection.
     * That check takes up to 2 s, and would fail while another load balancer still has the virtual IP.
     */
    private void enableAdvertisements() throws IOException {
        set(device, "ndisc_notify", "1");
        set(device, "accept_dad", "0");
        set("all", "accept_dad", "0");
    }

    private static void set(String scope, String key, String value) throws IOException {
        Path setting = Path.of("/proc/sys/net/ipv6/conf", scope, key);
        // These /proc files cannot be read piece by piece. A buffered reader gets the whole value in its first read.
        try (BufferedReader present = Files.newBufferedReader(setting)) {
            if (!value.equals(present.readLine())) {
                Files.writeString(setting, value);
            }
        } catch (IOException e) {
            throw new IOException(
                    "a kernel setting that an IPv6 virtual IP needs cannot be changed; check the interface"
                            + " name, and set net/ipv6/conf/" + scope + "/" + key + "=" + value + " with sysctl",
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
     * Finds the virtual IPv6 addresses whose subnet already has a route. A route exists if the interface has an
     * ordinary address in that subnet. The {@code -deprecated} option skips our virtual addresses, which all carry that
     * flag.
     */
    private void findRoutes() throws IOException {
        routed.clear();
        for (Address address : addresses) {
            String command = "ip -6 -oneline address show dev " + device + " to " + address + " -deprecated";
            if (isIpv6(address)
                    && !Program.outputOf(List.of(command.split(" ", -1)), LONGEST)
                            .isEmpty()) {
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
     * Stops the background {@code ip} process that renews the virtual IPs, and waits for it to exit. Without the wait,
     * a late renewal could restore an address that the caller has just removed.
     */
    private void stopRenewing() {
        Program ip = renewals;
        renewals = null;
        try {
            if (ip != null) {
                ip.finish(LONGEST);
            }
        } catch (IOException e) {
            // Ignore the failure, since we are done with this process. A lasting problem will be reported by the next
            // "ip" command.
        }
    }

    private static Program batch() throws IOException {
        return Program.start(List.of("ip", "-batch", "-"));
    }

    private String replace(Address address, long seconds, boolean advertised) {
        // "preferred_lft 0" keeps outgoing IPv6 connections from using this address. "nodad" skips the wait for
        // duplicate address detection. "noprefixroute" keeps the subnet's existing route from expiring along with this
        // address.
        return "address replace " + address + " dev " + device + " valid_lft " + seconds
                + (isIpv6(address) ? " preferred_lft 0" + (advertised ? "" : " nodad") : " preferred_lft " + seconds)
                + (routed.contains(address) ? " noprefixroute" : "");
    }

    private String delete(Address address) {
        return "address delete " + address + " dev " + device;
    }

    private boolean hasLoopbackCopy(Address address) {
        // A virtual IPv6 address is normally added to "lo" as well as to the configured interface. Skip that copy if
        // the configured interface is "lo" itself, because it cannot have the same address twice.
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
