package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.core.certificates.CertificateRegistry;
import io.scrimplb.app.fleet.catalogue.FleetProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.seed.io.IpLiteral;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the TLS certificates that load balancers present to clients. It asks a load balancer which host names it
 * serves, and then makes one TLS connection per name. If there are several orchestrators, they divide the load
 * balancers among themselves. Not thread-safe.
 */
final class CertificateMonitor {
    static final long PERIOD_MILLIS = 60_000;

    /**
     * How long to wait before asking a load balancer again for the host names that it serves. Retries are needed
     * because messages may be lost, and a load balancer does not respond until it is ready.
     */
    static final long ASK_AGAIN_MILLIS = 5_000;

    private static final Logger log = LoggerFactory.getLogger(CertificateMonitor.class);

    /** Maximum number of invalid certificates listed in the warning about one load balancer. */
    private static final int MAX_LISTED = 3;

    /** Fetches the certificate that a server presents for a host name. Blocks. */
    interface Probe {
        X509Certificate shown(InetSocketAddress server, String name) throws IOException;
    }

    private record Scan(List<String> faults, boolean complete) {}

    private static final class Target {
        final Member member;
        long due;
        boolean asked;
        boolean scanning;
        boolean failed;
        List<String> faults = List.of();

        Target(Member member, long due) {
            this.member = member;
            this.due = due;
        }
    }

    private final Consumer<String> ask;
    private final Probe probe;
    private final Executor blocking;
    private final Executor owner;
    private final Map<String, Target> targets = new HashMap<>();

    /**
     * @param ask given a load balancer's ID, asks which host names it serves
     * @param blocking the executor for TLS probes, which may block
     * @param owner the executor on which this object's methods must run
     */
    CertificateMonitor(Consumer<String> ask, Probe probe, Executor blocking, Executor owner) {
        this.ask = ask;
        this.probe = probe;
        this.blocking = blocking;
        this.owner = owner;
    }

    /**
     * Requests the host names from each load balancer that is new or whose certificate scan is due.
     *
     * @param share the members that this orchestrator is responsible for monitoring. Scan results for other load
     *     balancers are discarded
     */
    void poll(List<Member> share, long now) {
        targets.keySet().retainAll(share.stream().map(Member::id).collect(Collectors.toSet()));
        for (Member member : share) {
            if (member.role() == Role.LOAD_BALANCER) {
                Target target = targets.computeIfAbsent(member.id(), id -> new Target(member, now));
                if (now >= target.due && !target.scanning) {
                    target.due = now + ASK_AGAIN_MILLIS;
                    target.asked = true;
                    ask.accept(member.id());
                }
            }
        }
    }

    /** Starts checking the certificates for the host names that a load balancer has reported. */
    void receive(String id, List<ServedName> names, long now) {
        Target target = targets.get(id);
        if (target == null || !target.asked) {
            return;
        }
        target.asked = false;
        target.scanning = true;
        target.due = now + PERIOD_MILLIS;

        blocking.execute(() -> {
            Scan scan = scan(target.member.address().getAddress(), names);
            owner.execute(() -> {
                target.scanning = false;
                if (scan.complete() || !scan.faults().isEmpty()) {
                    target.faults = scan.faults();
                }
                // Retry an incomplete scan after a short delay, but only once. A second failure is unlikely to be
                // transient, so further retries use the normal interval.
                if (!scan.complete() && !target.failed) {
                    target.due = now + ASK_AGAIN_MILLIS;
                }
                target.failed = !scan.complete();
            });
        });
    }

    private Scan scan(InetAddress host, List<ServedName> names) {
        List<String> faults = new ArrayList<>();
        Set<Integer> failed = new HashSet<>();
        for (ServedName name : names) {
            if (IpLiteral.parseHost(name.host()).isPresent()) {
                // A handshake cannot name an IP address, so its certificate cannot be requested at the cluster address.
                continue;
            }
            // Do not retry a port that has failed. If a firewall is dropping packets, we would wait for a timeout on
            // every host name.
            if (!failed.contains(name.port()) && !Thread.currentThread().isInterrupted()) {
                try {
                    X509Certificate leaf = probe.shown(new InetSocketAddress(host, name.port()), name.example());
                    fault(leaf, name.host()).ifPresent(fault -> faults.add(name + ": " + fault));
                } catch (IOException | RuntimeException e) {
                    // Do not alert the operator just because this probe could not connect. The load balancer may be
                    // serving clients normally behind a firewall that blocks this machine.
                    failed.add(name.port());
                    log.debug("no certificate for {} from {}: {}", name, host, e.toString());
                }
            }
        }
        return new Scan(faults, failed.isEmpty());
    }

    private static Optional<String> fault(X509Certificate leaf, String host) {
        return CertificateNames.covers(Set.copyOf(CertificateNames.hosts(leaf)), host)
                ? CertificateRegistry.dateProblem(host, leaf, Instant.now()).map(Problem::message)
                : Optional.of("The certificate is for other names.");
    }

    /**
     * Returns a problem for each load balancer that has presented an invalid certificate. The problem is cleared when a
     * later scan reaches every port and finds only valid certificates.
     */
    List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        for (Target target : targets.values()) {
            if (!target.faults.isEmpty()) {
                int more = target.faults.size() - MAX_LISTED;
                problems.add(FleetProblem.SERVED_CERTIFICATES_INVALID.about(
                        target.member.name() + "@" + AddressText.of(target.member.address()),
                        target.faults.stream().limit(MAX_LISTED).collect(Collectors.joining(" "))
                                + (more > 0 ? " " + more + " more are not shown." : "")));
            }
        }
        return problems;
    }
}
