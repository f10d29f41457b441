package io.scrimplb.app.acme.order;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.platform.certificates.CertificateNames;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.membership.AddressRange;
import io.scrimplb.membership.Claims;
import io.scrimplb.seed.address.PrivateAddresses;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lists which hosts should get an ACME certificate. Ineligible hosts are filtered out in advance, because failed orders
 * count against the CA's rate limits.
 *
 * @param hosts the hosts to order certificates for
 * @param refused maps each ineligible host to the reason; at most {@link #MAX_HOSTS} entries
 */
record WantedCertificates(SortedSet<String> hosts, SortedMap<String, Problem> refused) {
    /**
     * Maximum number of hosts with ACME certificates. This bounds the amount of certificate data that load balancers
     * exchange. A higher limit would be of little use, because Let's Encrypt issues only 300 new certificates in three
     * hours.
     */
    static final int MAX_HOSTS = 2_000;

    static final WantedCertificates NONE = new WantedCertificates(new TreeSet<>(), new TreeMap<>());

    private static final String WILDCARD = "*.";

    /** Longest host name (RFC 1035, 2.3.4). */
    private static final int MAX_CHARACTERS = 253;

    /**
     * Length of the prefix that a DNS-01 challenge adds to the host name (RFC 8555, 8.4). The prefix and the host name
     * together must not exceed the maximum length of a DNS name.
     */
    private static final int CHALLENGE_LABEL_CHARACTERS = "_acme-challenge.".length();

    /** Two or more labels of letters, digits and inner hyphens (RFC 5890, 2.3.1). */
    private static final Pattern HOST =
            Pattern.compile("(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\\.)+[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?");

    private static final Pattern ALL_DIGITS = Pattern.compile("[0-9]+");

    /** Networks that are neither private nor usable on the internet (RFC 6890). Public IPv6 is within 2000::/3. */
    private static final List<AddressRange> RESERVED = Stream.of(
                    "0.0.0.0/8",
                    "192.0.0.0/24",
                    "192.0.2.0/24",
                    "198.18.0.0/15",
                    "198.51.100.0/24",
                    "203.0.113.0/24",
                    "240.0.0.0/4",
                    "::/3",
                    "2001::/23",
                    "2001:db8::/32",
                    "3fff::/20",
                    "4000::/2",
                    "8000::/1")
            .map(network -> NetworkTypes.network(network).orElseThrow())
            .toList();

    /** Top-level domains for which no ACME CA issues certificates (RFC 6761, 6762, 7686 and 3172). */
    private static final Set<String> NEVER = Set.of("localhost", "local", "invalid", "onion", "arpa");

    /**
     * Selects the hosts that need an ACME certificate.
     *
     * @param held the candidates: all hosts served over TLS, in lower case
     * @param files the host names covered by the operator's own certificates
     * @param valid the host names covered by valid ACME certificates
     * @param dns whether DNS-01 challenges are available. Wildcards require them
     * @param privateAuthority whether the operator runs a private CA
     */
    static WantedCertificates of(
            Set<String> held,
            Collection<String> files,
            Set<String> valid,
            Predicate<String> dns,
            boolean privateAuthority) {
        Set<String> inFiles = new HashSet<>(files);
        SortedSet<String> hosts = new TreeSet<>();
        SortedMap<String, Problem> refused = new TreeMap<>();
        List<String> order = new ArrayList<>(held);
        // If there are too many hosts, prefer the hosts that already have a certificate.
        order.sort(
                Comparator.comparing((String host) -> !valid.contains(host)).thenComparing(Comparator.naturalOrder()));
        for (String host : order) {
            String wildcard = CertificateNames.wildcard(host);
            // A host needs no certificate of its own if a certificate file or an issued wildcard certificate covers it.
            // A wildcard certificate that has only been ordered does not count, because the order may be slow or fail.
            boolean covered = CertificateNames.covers(inFiles, host)
                    || (held.contains(wildcard)
                            && valid.contains(wildcard)
                            && refusal(wildcard, dns.test(wildcard), privateAuthority)
                                    .isEmpty());
            if (covered) {
                continue;
            }
            Optional<Problem> why = refusal(host, dns.test(host), privateAuthority);
            if (why.isPresent() && CertificateNames.isLocal(host)) {
                // The local CA issues this certificate.
                continue;
            }
            if (why.isEmpty() && hosts.size() < MAX_HOSTS) {
                hosts.add(host);
            } else if (refused.size() < MAX_HOSTS) {
                refused.put(host, why.orElse(AcmeProblem.ACME_TOO_MANY_HOSTS.about(host, arg("limit", MAX_HOSTS))));
            }
        }
        return new WantedCertificates(hosts, refused);
    }

    /**
     * Checks whether a host is eligible for a certificate.
     *
     * @param host a lower-case host name, wildcard or IP address
     * @param dns whether DNS-01 challenges are available. Wildcards require them (RFC 8555, 8.4)
     * @param privateAuthority whether the operator runs a private CA
     * @return why the CA would refuse, or empty if the host is eligible
     */
    static Optional<Problem> refusal(String host, boolean dns, boolean privateAuthority) {
        Optional<InetAddress> address = IpLiteral.parseHost(host);
        if (address.isPresent()) {
            return isEligible(address.get(), privateAuthority)
                    ? Optional.empty()
                    : Optional.of(AcmeProblem.ACME_HOST_IS_ADDRESS.about(host));
        }
        boolean wildcard = host.startsWith(WILDCARD);
        String base = wildcard ? host.substring(WILDCARD.length()) : host;
        if (base.length() > MAX_CHARACTERS - CHALLENGE_LABEL_CHARACTERS
                || !HOST.matcher(base).matches()) {
            return Optional.of(AcmeProblem.ACME_HOST_INVALID.about(host));
        }
        String last = base.substring(base.lastIndexOf('.') + 1);
        if (ALL_DIGITS.matcher(last).matches()) {
            return Optional.of(AcmeProblem.ACME_HOST_INVALID.about(host));
        }
        // Multicast DNS uses a single label before .local. Longer names, such as nas.office.local, are in ordinary DNS.
        boolean privateZone =
                base.endsWith(".home.arpa") || (last.equals("local") && host.indexOf('.') < host.lastIndexOf('.'));
        boolean reserved = NEVER.contains(last) && !privateZone;
        if (reserved || (!privateAuthority && CertificateNames.isLocal(base))) {
            return Optional.of(AcmeProblem.ACME_HOST_PRIVATE.about(host, arg("suffix", last)));
        }
        if (wildcard && !dns) {
            return Optional.of(AcmeProblem.ACME_WILDCARD_NEEDS_DNS.about(host));
        }
        return Optional.empty();
    }

    private static boolean isEligible(InetAddress address, boolean privateAuthority) {
        if (address.isAnyLocalAddress()
                || address.isLoopbackAddress()
                || address.isLinkLocalAddress()
                || address.isMulticastAddress()) {
            return false;
        }
        return privateAuthority
                || (!PrivateAddresses.isPrivate(address)
                        && RESERVED.stream().noneMatch(network -> network.contains(address)));
    }

    /**
     * Returns a copy that refuses each wildcard beyond the token of a limited backend, and each IP address unless the token lists that exact address. The
     * certificate for an address is presented to all clients that send no server name, so it affects other domains.
     *
     * @param rights the permissions of each host's source
     */
    WantedCertificates withOnlyGranted(Map<String, Claims> rights) {
        var granted = new WantedCertificates(new TreeSet<>(hosts), new TreeMap<>(refused));
        rights.forEach((host, claims) -> {
            boolean denied = IpLiteral.parseHost(host).isPresent()
                    ? !claims.allowsAllRoutes() && !claims.domains().contains(host)
                    : !claims.allowsDomain(host);
            if (denied && granted.hosts.remove(host) && granted.refused.size() < MAX_HOSTS) {
                granted.refused.put(host, AcmeProblem.ACME_HOST_NOT_GRANTED.about(host));
            }
        });
        return granted;
    }

    /** Returns whether any CA could issue a certificate for this host name or wildcard. */
    static boolean isIssuable(String host) {
        return refusal(host, true, true).isEmpty();
    }

    /**
     * Returns whether {@code host} is a host name or address, not a wildcard, for which a public or private CA could issue a
     * certificate.
     */
    static boolean isIssuableName(String host) {
        return refusal(host, false, true).isEmpty();
    }
}
