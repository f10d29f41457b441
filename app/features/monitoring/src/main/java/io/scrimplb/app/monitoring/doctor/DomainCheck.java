package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.application.Route;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.app.platform.process.ContainerBridges;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.planner.ApplicationStatus;
import io.scrimplb.seed.address.HostLookup;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Checks whether the applications' domains resolve to a load balancer in this cluster. Stateless. */
final class DomainCheck {
    static final String NAME = "dns";

    /** Maximum number of domains to look up. */
    private static final int MAX_DOMAINS = 200;

    private static final int THREADS = 16;
    /**
     * The time limit for all DNS lookups together. Without it, an unresponsive name server would hold up each lookup
     * for the system resolver's timeout of 10 s.
     */
    static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** Maximum number of domains listed in one message. */
    private static final int MAX_LISTED = 5;
    /**
     * Replaces the wildcard for a DNS lookup: {@code *.example.com} is checked by resolving {@code
     * scrimp-doctor.example.com}.
     */
    private static final String ANY_LABEL = "scrimp-doctor.";

    private DomainCheck() {}

    /** @param own addresses at which clients may reach the load balancers */
    static List<Problem> run(Collection<String> domains, Set<InetAddress> own, HostLookup lookup, Duration timeout)
            throws InterruptedException {
        if (domains.isEmpty()) {
            return List.of(DoctorFinding.NO_DOMAINS.of());
        }
        Map<String, List<InetAddress>> found = new ConcurrentSkipListMap<>();
        Queue<String> waiting =
                new ConcurrentLinkedQueue<>(domains.stream().limit(MAX_DOMAINS).toList());
        CountDownLatch left = new CountDownLatch(waiting.size());
        boolean complete;
        try {
            for (int i = 0; i < Math.min(THREADS, domains.size()); i++) {
                var unused = Worker.runOnce("check-dns", () -> {
                    for (String domain = waiting.poll(); domain != null; domain = waiting.poll()) {
                        try {
                            found.put(domain, Arrays.asList(lookup.resolve(domain.replace("*.", ANY_LABEL))));
                        } catch (UnknownHostException e) {
                            found.put(domain, List.of());
                        }
                        left.countDown();
                    }
                });
            }
            complete = left.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } finally {
            waiting.clear();
        }
        return evaluate(new TreeMap<>(found), own, complete);
    }

    private static List<Problem> evaluate(
            Map<String, List<InetAddress>> found, Set<InetAddress> own, boolean complete) {
        List<String> right = new ArrayList<>();
        List<String> absent = new ArrayList<>();
        List<String> local = new ArrayList<>();
        Map<String, List<String>> foreignByType = new TreeMap<>();
        List<String> translated = new ArrayList<>();
        found.forEach((domain, addresses) -> {
            if (addresses.isEmpty()) {
                (CertificateNames.isLocal(domain) ? local : absent).add(domain);
            } else if (addresses.stream().allMatch(InetAddress::isLoopbackAddress) && !own.containsAll(addresses)) {
                // Such an entry is usually in /etc/hosts, and hides the public record.
                if (CertificateNames.isLocal(domain)) {
                    right.add(domain);
                } else {
                    translated.add(domain + " (loopback on this machine)");
                }
            } else if (own.containsAll(addresses)) {
                right.add(domain);
            } else {
                Map<String, InetAddress> others = new TreeMap<>();
                addresses.stream()
                        .filter(address -> !own.contains(address))
                        .forEach(address -> others.putIfAbsent(recordType(address), address));
                others.forEach((type, other) -> {
                    // The domain points to an unfamiliar address, which is fine if we are behind a NAT gateway. We rule
                    // out NAT if that address is private and we are not in a container, or if we have our own public
                    // address.
                    boolean known = (PrivateAddresses.isPrivate(other) && !ContainerBridges.IS_BRIDGED)
                            || publicAddress(own, type).isPresent();
                    (known ? foreignByType.computeIfAbsent(type, first -> new ArrayList<>()) : translated)
                            .add(domain + " (" + other.getHostAddress() + ")");
                });
            }
        });
        String wanted = own.stream()
                .filter(address -> !ContainerBridges.IS_BRIDGED || !PrivateAddresses.isPrivate(address))
                .min(Comparator.comparing(PrivateAddresses::isPrivate).thenComparing(DomainCheck::recordType))
                .map(DomainCheck::text)
                .orElse("the address of the load balancer's machine");
        // Behind NAT, only the operator knows the address that belongs in a public record.
        String published = own.stream().allMatch(PrivateAddresses::isPrivate)
                ? "the address at which clients reach the load balancer"
                : wanted;
        List<Problem> findings = new ArrayList<>();
        if (!right.isEmpty()) {
            findings.add(DoctorFinding.DNS_CORRECT.of(arg("domains", list(right))));
        }
        if (!absent.isEmpty()) {
            findings.add(DoctorFinding.DNS_RECORD_MISSING.of(arg("domains", list(absent)), arg("address", published)));
        }
        if (!local.isEmpty()) {
            findings.add(DoctorFinding.DNS_LOCAL_NOT_VERIFIED.of(arg("domains", list(local)), arg("address", wanted)));
        }
        foreignByType.forEach((type, domains) -> {
            String address = publicAddress(own, type)
                    .orElse("the " + (type.equals("A") ? "IPv4" : "IPv6")
                            + " address at which clients reach the load balancer, or remove it if there is none");
            findings.add(DoctorFinding.DNS_POINTS_ELSEWHERE.of(
                    arg("domains", list(domains)), arg("type", type), arg("address", address)));
        });
        if (!translated.isEmpty()) {
            findings.add(DoctorFinding.DNS_NOT_VERIFIED.of(arg("domains", list(translated))));
        }
        if (!complete) {
            findings.add(DoctorFinding.DNS_TIMED_OUT.of());
        }
        return findings;
    }

    /** Returns the domains used in the applications' routes. */
    static Set<String> domains(List<ApplicationStatus> applications) {
        Set<String> domains = new TreeSet<>();
        for (ApplicationStatus application : applications) {
            for (Route route : application.routes()) {
                String host = route.host();
                if (host.indexOf('.') > 0 && !host.matches("[0-9.]+") && !host.endsWith(".localhost")) {
                    domains.add(host);
                }
            }
        }
        return domains;
    }

    private static String list(List<String> names) {
        return Problem.listed(names, MAX_LISTED);
    }

    /** Returns one of our public addresses that a record of the given type can hold. */
    private static Optional<String> publicAddress(Set<InetAddress> own, String type) {
        return own.stream()
                .filter(address -> !PrivateAddresses.isPrivate(address)
                        && recordType(address).equals(type))
                .findFirst()
                .map(DomainCheck::text);
    }

    private static String recordType(InetAddress address) {
        return address instanceof Inet4Address ? "A" : "AAAA";
    }

    /** Strips the zone ID, which cannot appear in a DNS record. */
    private static String text(InetAddress address) {
        return address.getHostAddress().replaceFirst("%.*", "");
    }
}
