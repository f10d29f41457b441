package io.scrimplb.membership;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the certificate of a member allows its applications. A token made by 'scrimp token create' always names ports,
 * 1-65535 for any, so only members with the cluster secret are {@link #UNLIMITED}.
 *
 * @param domains domains in lower case. Empty or {@code *} allows any. {@code *.example.com} allows every host below
 *     {@code example.com}, and wildcards that are equal to it or below it. If there are domains but no {@code *}, an
 *     application without a domain is not allowed, because it would answer for all
 * @param ports allowed listen ports; empty for any
 * @param addresses where the applications may run, in addition to the address of the member's connection; empty for
 *     nowhere else
 */
public record Claims(List<String> domains, List<PortRange> ports, List<AddressRange> addresses) {
    /** The domain that matches any host. */
    public static final String ANY_DOMAIN = "*";
    /** No limits. */
    public static final Claims UNLIMITED = new Claims(List.of(), List.of());

    public Claims {
        domains = List.copyOf(domains);
        ports = List.copyOf(ports);
        addresses = List.copyOf(addresses);
    }

    /** Claims without addresses. */
    public Claims(List<String> domains, List<PortRange> ports) {
        this(domains, ports, List.of());
    }

    /** Whether there are no limits. */
    public boolean unlimited() {
        return domains.isEmpty() && ports.isEmpty() && addresses.isEmpty();
    }

    /**
     * Whether they limit neither domains nor ports. The holder then acts for the operator, as a member with the cluster
     * secret does. Every other holder is a tenant.
     */
    public boolean isOperator() {
        return allowsDomain(ANY_DOMAIN) && !namesPorts();
    }

    /** Whether somebody chose the ports. All ports, 1-65535, are the default of a token. */
    public boolean namesPorts() {
        return !ports.isEmpty() && !ports.contains(PortRange.ALL);
    }

    /** Identifies the holder in quotas: empty for the operator, else the domains, or the ports if any domain is allowed. */
    public String tenant() {
        if (isOperator()) {
            return "";
        }
        Stream<String> limits = allowsDomain(ANY_DOMAIN) ? ports.stream().map(range -> ":" + range) : domains.stream();
        return limits.sorted().distinct().collect(Collectors.joining(","));
    }

    /**
     * How specifically they allow a domain: the length of the longest wildcard that covers it, and the largest value if they
     * list the domain itself. 0 if they do not allow it.
     */
    public int specificity(String domain) {
        if (!domain.equals(ANY_DOMAIN) && domains.contains(domain)) {
            return Integer.MAX_VALUE;
        }
        return domains.isEmpty()
                ? ANY_DOMAIN.length()
                : domains.stream()
                        .filter(rule -> covers(rule, domain))
                        .mapToInt(String::length)
                        .max()
                        .orElse(0);
    }

    /**
     * Whether an application may use a domain.
     *
     * @param domain in lower case, {@code *.example.com}, or {@code *} for any host
     */
    public boolean allowsDomain(String domain) {
        return domains.isEmpty() || domains.stream().anyMatch(rule -> covers(rule, domain));
    }

    /** Whether an application may use a listen port. */
    public boolean allowsPort(int port) {
        return ports.isEmpty() || ports.stream().anyMatch(range -> range.contains(port));
    }

    /**
     * Whether an application may take all connections or datagrams of a port. Beside a list of domains the port must have been named. It must
     * not be 80 or 443 then: the clients of all domains arrive there, and so do the checks of certificate authorities.
     */
    public boolean allowsWholePort(int port) {
        return allowsPort(port) && (allowsDomain(ANY_DOMAIN) || (namesPorts() && port != 80 && port != 443));
    }

    /**
     * Whether applications may run at an address that is not the one of the member's connection. Always true without
     * limits.
     */
    public boolean allowsAddress(InetAddress address) {
        return unlimited() || addresses.stream().anyMatch(range -> range.contains(address));
    }

    /**
     * Whether a domain matches a pattern, by the rules for wildcard certificates.
     *
     * @param rule as in {@link #domains}
     * @param domain as in {@link #allowsDomain}
     */
    public static boolean covers(String rule, String domain) {
        if (rule.equals(ANY_DOMAIN) || rule.equals(domain)) {
            return true;
        }
        // The dot stays in the suffix, so that "notexample.com" does not match.
        return rule.startsWith("*.")
                && domain.length() > rule.length() - 1
                && domain.endsWith(rule.substring(1))
                && !domain.equals(ANY_DOMAIN);
    }
}
