package io.scrimplb.app.fleet.vip;

import io.scrimplb.app.core.process.program.Program;
import io.scrimplb.app.fleet.config.VirtualIpConfig.Address;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the network of an interface whether another host has the virtual IP. Not thread-safe. */
final class AddressProbe {
    /** A kernel on the same segment answers within a millisecond. The time adds to that of a takeover. */
    private static final Duration WAIT = Duration.ofMillis(150);

    private static final Duration LONGEST = Duration.ofSeconds(10);

    /** More than the address of a killed holder can answer. */
    private static final int LASTING_ANSWERS = 12;

    private static final Logger log = LoggerFactory.getLogger(AddressProbe.class);

    private final InetAddress address;
    private final String device;
    private final Executor prober;
    private final Executor owner;
    private boolean runs;
    private long answers;

    /**
     * @param addresses they move together, so one of them stands for all
     * @param prober waits for the answers
     * @param owner the thread of the election, and of all calls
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

    /** Starts a probe if the election wants one. Does not block. */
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

    /** Whether another host has kept this one from taking the address for some seconds. */
    boolean keepsBeingAnswered() {
        return answers > LASTING_ANSWERS;
    }

    private boolean isAnswered() {
        try {
            return address instanceof Inet4Address ? arp() : solicit();
        } catch (IOException e) {
            // Two holders are better than none.
            log.warn("cannot find out whether another host has {}: {}", address.getHostAddress(), e.getMessage());
            return false;
        }
    }

    /** An ARP probe (RFC 5227, 2.1.1). It has no sender address, so neither routes nor IP filters affect it. */
    private boolean arp() throws IOException {
        List<String> command = List.of("arping", "-q", "-D", "-c", "1", "-I", device, address.getHostAddress());
        int status = Program.start(command).stopAfter(WAIT);
        if (status > 1) {
            // On a busy machine, it may not even have started. By itself, it ends after a second.
            status = Program.start(command).stopAfter(LONGEST);
        }
        if (status > 1) {
            throw new IOException("'" + String.join(" ", command) + "' exited with status " + status);
        }
        return status == 1;
    }

    /** Lets the kernel send a neighbour solicitation (RFC 4861, 7.2.2). */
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
        return Program.run(List.of(("ip neigh " + arguments).split(" ", -1)), LONGEST);
    }
}
