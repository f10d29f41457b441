package io.scrimplb.app.fleet.vip;

import io.scrimplb.app.fleet.config.VirtualIpConfig.Address;
import io.scrimplb.app.platform.process.program.Program;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Probes the local network to detect whether another host is using the virtual IP. Not thread-safe. */
final class AddressProbe {
    /**
     * How long to wait for a reply. The wait is short because it delays every takeover. Hosts on the same network
     * segment reply within a millisecond.
     */
    private static final Duration WAIT = Duration.ofMillis(150);

    private static final Duration LONGEST = Duration.ofSeconds(10);

    /**
     * The number of probe replies to tolerate before reporting an address conflict. A few replies are normal during a
     * failover, because a host keeps the virtual IP for a moment after its load balancer is killed.
     */
    private static final int PERSISTENT_ANSWERS = 12;

    private static final Logger log = LoggerFactory.getLogger(AddressProbe.class);

    private final InetAddress address;
    private final String device;
    private final Executor prober;
    private final Executor owner;
    private boolean runs;
    private long answers;

    /**
     * @param addresses the virtual addresses. They move together, so only one is probed
     * @param prober runs the blocking probes
     * @param owner the election's thread, on which all methods must be called
     */
    AddressProbe(List<Address> addresses, String device, Executor prober, Executor owner) {
        this.prober = prober;
        this.owner = owner;
        this.address = addresses.stream()
                .map(Address::ip)
                .filter(Inet4Address.class::isInstance)
                .findFirst()
                .orElse(addresses.get(0).ip());
        this.device = device;
    }

    /**
     * Starts checking whether another host is using the virtual IP, if {@code election} needs to know. Does not block;
     * the result is passed to {@code election} later.
     */
    void follow(VipElection election) {
        if (!election.wantsProbe()) {
            answers = 0;
        } else if (!runs) {
            runs = true;
            prober.execute(() -> {
                boolean answered = isAnswered();
                owner.execute(() -> {
                    runs = false;
                    answers += answered ? 1 : 0;
                    election.probed(answered);
                });
            });
        }
    }

    /**
     * Returns whether another host has been answering our probes for the virtual IP for several seconds. While it does,
     * this host cannot take over the address.
     */
    boolean keepsBeingAnswered() {
        return answers > PERSISTENT_ANSWERS;
    }

    private boolean isAnswered() {
        try {
            return address instanceof Inet4Address ? arp() : solicit();
        } catch (IOException e) {
            // The probe could not be run. Assume that the virtual IP is free, because having it on two hosts is better
            // than having it on none.
            log.warn(
                    "cannot check whether another host is using the address {} ({}); assuming that it is free",
                    address.getHostAddress(),
                    e.getMessage());
            return false;
        }
    }

    /**
     * Sends an ARP probe (RFC 5227, 2.1.1) and returns whether another host answered. The probe's sender IP address is
     * 0.0.0.0, and the answer comes back by MAC address, so routes and IP filters do not affect it.
     */
    private boolean arp() throws IOException {
        List<String> command = List.of("arping", "-q", "-D", "-c", "1", "-I", device, address.getHostAddress());
        int status = Program.start(command).stopAfter(WAIT);
        if (status > 1) {
            // arping gave no result, perhaps because a busy machine started it too slowly. Run it again, and allow it
            // the full second that it needs to finish.
            status = Program.start(command).stopAfter(LONGEST);
        }
        if (status > 1) {
            throw new IOException("'" + String.join(" ", command) + "' exited with status " + status);
        }
        return status == 1;
    }

    /** Makes the kernel send a neighbor solicitation (RFC 4861, 7.2.2), and returns whether it was answered. */
    private boolean solicit() throws IOException {
        String entry = address.getHostAddress() + " dev " + device;
        neighbours("flush to " + entry);
        neighbours("replace " + entry + " nud none use");
        try {
            Thread.sleep(WAIT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the probe was interrupted");
        }
        return neighbours("show to " + entry).contains("lladdr");
    }

    private static String neighbours(String arguments) throws IOException {
        return Program.outputOf(List.of(("ip neigh " + arguments).split(" ", -1)), LONGEST);
    }
}
