package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.certificates.CertificateNames;
import io.scrimplb.app.core.process.Problem;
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
 * Which hosts need a certificate from the authority, and why others get none. An order that the authority would refuse
 * is not made, because the authority limits failures.
 *
 * @param hosts hosts that need one certificate each
 * @param refused hosts that cannot get one, with the reason; at most {@link #MAX_HOSTS}
 */
record WantedCertificates(SortedSet<String> hosts, SortedMap<String, Problem> refused) {
    /**
     * Most hosts with certificates. The limit keeps the message small in which load balancers name all their
     * certificates, and an authority such as Let's Encrypt signs only 300 new ones in three hours.
     */
    static final int MAX_HOSTS = 2_000;

    static final WantedCertificates NONE = new WantedCertificates(new TreeSet<>(), new TreeMap<>());

    private static final String WILDCARD = "*.";

    /** Longest host name (RFC 1035, 2.3.4). */
    private static final int MAX_CHARACTERS = 253;

    /** The authority looks up {@code _acme-challenge.HOST} (RFC 8555, 8.4), which has to fit too. */
    private static final int CHALLENGE_LABEL_CHARACTERS = "_acme-challenge.".length();

    /** Two or more labels of letters, digits and inner hyphens (RFC 5890, 2.3.1). */
    private static final Pattern HOST =
            Pattern.compile("(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\\.)+[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?");

    private static final Pattern ALL_DIGITS = Pattern.compile("[0-9]+");

    /** Top-level names that no authority signs for (RFC 6761, 6762, 7686 and 3172). */
    private static final Set<String> NEVER = Set.of("localhost", "local", "invalid", "onion", "arpa");

    /**
     * Top-level names of private networks (RFC 6761, ICANN, and common use). Only a private authority signs for them.
     */
    private static final Set<String> PRIVATE =
            Set.of("test", "example", "internal", "lan", "home", "corp", "intranet", "private");

    /**
     * Selects the hosts that need a certificate.
     *
     * @param held hosts that applications hold at TLS listeners, in lower case; no other host is ever ordered for
     * @param files names in the operator's certificate files that are valid now
     * @param valid hosts with an ordered certificate that is valid now
     * @param dns whether DNS-01 can be used, which wildcards need
     * @param privateAuthority whether the authority is the operator's own
     */
    static WantedCertificates of(
            Set<String> held, Collection<String> files, Set<String> valid, boolean dns, boolean privateAuthority) {
        Set<String> inFiles = new HashSet<>(files);
        SortedSet<String> hosts = new TreeSet<>();
        SortedMap<String, Problem> refused = new TreeMap<>();
        List<String> order = new ArrayList<>(held);
        // If there are too many hosts, those that have a certificate keep it.
        order.sort(
                Comparator.comparing((String host) -> !valid.contains(host)).thenComparing(Comparator.naturalOrder()));
        for (String host : order) {
            String wildcard = CertificateNames.wildcard(host);
            // A wildcard certificate only counts once it exists: the order for it may take long or fail.
            boolean covered = CertificateNames.covers(inFiles, host)
                    || (held.contains(wildcard)
                            && valid.contains(wildcard)
                            && refusal(wildcard, dns, privateAuthority).isEmpty());
            if (covered) {
                continue;
            }
            Optional<Problem> why = refusal(host, dns, privateAuthority);
            if (why.isEmpty() && hosts.size() < MAX_HOSTS) {
                hosts.add(host);
            } else if (refused.size() < MAX_HOSTS) {
                refused.put(host, why.orElse(AcmeProblem.ACME_TOO_MANY_HOSTS.about(host, MAX_HOSTS)));
            }
        }
        return new WantedCertificates(hosts, refused);
    }

    /**
     * Why no authority would sign for a host; empty if one may.
     *
     * @param host in lower case; {@code *.example.com} for a wildcard
     * @param dns whether DNS-01 can be used, which wildcards need (RFC 8555, 8.4)
     * @param privateAuthority whether the authority is the operator's own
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
        if (NEVER.contains(last) || (!privateAuthority && PRIVATE.contains(last))) {
            return Optional.of(AcmeProblem.ACME_HOST_PRIVATE.about(host, last));
        }
        if (wildcard && !dns) {
            return Optional.of(AcmeProblem.ACME_WILDCARD_NEEDS_DNS.about(host));
        }
        return Optional.empty();
    }

    /** Whether some authority signs for this host name or wildcard. */
    static boolean isIssuable(String host) {
        return refusal(host, true, true).isEmpty();
    }

    /** Whether some authority signs for this host name; false for wildcards. */
    static boolean isIssuableName(String host) {
        return refusal(host, false, true).isEmpty();
    }
}
