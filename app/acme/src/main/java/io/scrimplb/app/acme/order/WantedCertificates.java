package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.model.problem.Problem;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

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

    /** Top-level domains for which no ACME CA issues certificates (RFC 6761, 6762, 7686 and 3172). */
    private static final Set<String> NEVER = Set.of("localhost", "local", "invalid", "onion", "arpa");

    /**
     * Selects the hosts that need an ACME certificate.
     *
     * @param held the candidates: all hosts served over TLS, in lower case
     * @param files the host names covered by valid certificate files
     * @param valid the host names covered by valid ACME certificates
     * @param dns whether DNS-01 challenges are available. Wildcards require them
     * @param privateAuthority whether the operator runs a private CA
     */
    static WantedCertificates of(
            Set<String> held, Collection<String> files, Set<String> valid, boolean dns, boolean privateAuthority) {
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
                            && refusal(wildcard, dns, privateAuthority).isEmpty());
            if (covered) {
                continue;
            }
            Optional<Problem> why = refusal(host, dns, privateAuthority);
            if (why.isPresent() && CertificateNames.isLocal(host)) {
                // The local CA issues this certificate.
                continue;
            }
            if (why.isEmpty() && hosts.size() < MAX_HOSTS) {
                hosts.add(host);
            } else if (refused.size() < MAX_HOSTS) {
                refused.put(host, why.orElse(AcmeProblem.ACME_TOO_MANY_HOSTS.about(host, MAX_HOSTS)));
            }
        }
        return new WantedCertificates(hosts, refused);
    }

    /**
     * Checks whether a host is eligible for a certificate.
     *
     * @param host a lower-case host name or wildcard
     * @param dns whether DNS-01 challenges are available. Wildcards require them (RFC 8555, 8.4)
     * @param privateAuthority whether the operator runs a private CA
     * @return why the CA would refuse, or empty if the host is eligible
     */
    static Optional<Problem> refusal(String host, boolean dns, boolean privateAuthority) {
        boolean wildcard = host.startsWith(WILDCARD);
        String base = wildcard ? host.substring(WILDCARD.length()) : host;
        if (base.length() > MAX_CHARACTERS - CHALLENGE_LABEL_CHARACTERS
                || !HOST.matcher(base).matches()) {
            return Optional.of(AcmeProblem.ACME_HOST_INVALID.about(host));
        }
        String last = base.substring(base.lastIndexOf('.') + 1);
        if (ALL_DIGITS.matcher(last).matches()) {
            return Optional.of(AcmeProblem.ACME_HOST_IS_ADDRESS.about(host));
        }
        boolean reserved = NEVER.contains(last) && !base.endsWith(".home.arpa");
        if (reserved || (!privateAuthority && CertificateNames.isLocal(base))) {
            return Optional.of(AcmeProblem.ACME_HOST_PRIVATE.about(host, last));
        }
        if (wildcard && !dns) {
            return Optional.of(AcmeProblem.ACME_WILDCARD_NEEDS_DNS.about(host));
        }
        return Optional.empty();
    }

    /** Returns whether any CA could issue a certificate for this host name or wildcard. */
    static boolean isIssuable(String host) {
        return refusal(host, true, true).isEmpty();
    }

    /**
     * Returns whether {@code host} is a plain host name, not a wildcard, for which a public or private CA could issue a
     * certificate.
     */
    static boolean isIssuableName(String host) {
        return refusal(host, false, true).isEmpty();
    }
}
