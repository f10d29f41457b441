package io.scrimplb.app.fleet.vip;

import io.scrimplb.app.core.process.program.Program;
import io.scrimplb.app.fleet.config.VirtualIpConfig.Address;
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
 * Puts addresses on a network interface of Linux, with the programs {@code ip} and {@code arping}. All methods block briefly. Not
 * thread-safe, except for {@link #sendArp}.
 *
 * <p>Each address has a short lifetime and is renewed. So the kernel itself removes it if this process is killed or hangs.
 */
final class KernelAddresses {
    private static final long LIFETIME_SECONDS = 2;
    /** An address that lives longer is not one of ours. */
    private static final long MAX_OWN_SECONDS = 30;

    private static final Duration LONGEST = Duration.ofSeconds(10);
    private static final Pattern LIFETIME = Pattern.compile("valid_lft (?:forever|(\\d{1,18})sec)");

    private final List<Address> addresses;
    private final String device;
    /** IPv6 addresses whose network is reached by another address of the interface. */
    private final Set<Address> routed = new HashSet<>();
    /** One {@code ip} that reads all renewals, because starting a program twice a second is expensive. */
    private @Nullable Program renewals;

    KernelAddresses(List<Address> addresses, String device) {
        this.addresses = addresses;
        this.device = device;
    }

    /** Finds what is missing now, rather than when the other load balancer has failed. The message says what to do. */
    void check() throws IOException {
        for (Address address : addresses) {
            String shown = tool("iproute2", "ip", "-oneline", "address", "show", "to", ip(address));
            Matcher lifetime = LIFETIME.matcher(shown);
            if (lifetime.find() && (lifetime.group(1) == null || Long.parseLong(lifetime.group(1)) > MAX_OWN_SECONDS)) {
                throw new IOException("this host already has " + ip(address)
                        + ", and would lose it; choose a free address, or remove it from the host's network"
                        + " configuration");
            }
            if (isIpv6(address)) {
                enableAdvertisements();
            } else {
                tool("iputils-arping", "arping", "-V");
            }
        }
        try {
            // Changes nothing, but needs the same right as adding an address.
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
     * Makes the kernel advertise each new address at once. The search for duplicates would take up to 2 s before that, and would fail while
     * the old holder still has the address.
     */
    private void enableAdvertisements() throws IOException {
        set(device, "ndisc_notify", "1");
        set(device, "accept_dad", "0");
        set("all", "accept_dad", "0");
    }

    private static void set(String scope, String key, String value) throws IOException {
        Path setting = Path.of("/proc/sys/net/ipv6/conf", scope, key);
        // Buffered, because these files end after the first read.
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

    /** Whether the interface is up and has a carrier. */
    boolean hasLink() {
        try {
            NetworkInterface found = NetworkInterface.getByName(device);
            if (found != null) {
                return found.isUp();
            }
            // Java does not know an interface that has no address.
            String state = Files.readString(Path.of("/sys/class/net", device, "operstate"));
            return Set.of("up", "unknown").contains(state.strip());
        } catch (IOException e) {
            return false;
        }
    }

    void add() throws IOException {
        addFor(LIFETIME_SECONDS);
    }

    /** Adds the addresses, or changes their lifetime. They are there when this returns. */
    void addFor(long seconds) throws IOException {
        stopRenewing();
        findRoutes();
        Program ip = batch();
        for (Address address : addresses) {
            ip.say(replace(address, seconds));
        }
        ip.finish(LONGEST);
    }

    /** Virtual IPs are deprecated, so they do not count as other addresses. */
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

    /** Call it at least once a second. */
    void renew() throws IOException {
        Program ip = renewals;
        if (ip != null && !ip.isAlive()) {
            // It ends at its first error, and this throws that error.
            renewals = null;
            ip.finish(LONGEST);
            ip = null;
        }
        if (ip == null) {
            findRoutes();
            ip = batch();
            renewals = ip;
        }
        for (Address address : addresses) {
            ip.say(replace(address, LIFETIME_SECONDS));
        }
    }

    /** Sends neighbour advertisements (RFC 4861, 7.2.6). The kernel does that only for an address that is new and lacks {@code nodad}. */
    void advertise() throws IOException {
        renew();
        Program ip = renewals;
        for (Address address : addresses) {
            if (ip != null && isIpv6(address)) {
                ip.say(delete(address) + "\n"
                        + replace(address, LIFETIME_SECONDS).replace(" nodad", ""));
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
            try {
                Program.run(List.of(("ip " + delete(address)).split(" ", -1)), LONGEST);
            } catch (IOException e) {
                // It has expired already, or will in two seconds.
            }
        }
    }

    /** Waits for the last renewal, which must not overtake the next command. */
    private void stopRenewing() {
        Program ip = renewals;
        renewals = null;
        try {
            if (ip != null) {
                ip.finish(LONGEST);
            }
        } catch (IOException e) {
            // The next command meets the same fault, if it matters.
        }
    }

    private static Program batch() throws IOException {
        return Program.start(List.of("ip", "-batch", "-"));
    }

    private String replace(Address address, long seconds) {
        // IPv6: usable at once, never the sender of this host's own connections, and without a route if the host has
        // one,
        // because that would expire too.
        return "address replace " + address + " dev " + device + " valid_lft " + seconds
                + (isIpv6(address) ? " preferred_lft 0 nodad" : " preferred_lft " + seconds)
                + (routed.contains(address) ? " noprefixroute" : "");
    }

    private String delete(Address address) {
        return "address delete " + address + " dev " + device;
    }

    private static String ip(Address address) {
        return address.ip().getHostAddress();
    }

    private static boolean isIpv6(Address address) {
        return address.ip() instanceof Inet6Address;
    }
}
