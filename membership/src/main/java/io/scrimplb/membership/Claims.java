package io.scrimplb.membership;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.net.InetAddress;
import java.util.List;

/**
 * The domains, ports and addresses that a member's certificate allows its applications to use.
 *
 * <p>Only members with the cluster secret have {@link #UNLIMITED}, in which all three lists are empty. To be
 * distinguishable from them, a join token without restrictions explicitly lists the ports 1-65535.
 *
 * @param domains the allowed domains in lower case; empty or {@code *} to allow all. {@code *.example.com} allows all
 *     subdomains. If domains are restricted, catch-all applications are not allowed
 * @param ports the allowed listen ports; empty to allow all
 * @param addresses the allowed endpoint addresses, in addition to the member's own address
 */
public record Claims(List<String> domains, List<PortRange> ports, List<AddressRange> addresses) {
    /** The domain that matches any host. */
    public static final String ANY_DOMAIN = "*";
    /** Maximum length of each list in a message. */
    public static final int MAX_ENTRIES = 64;

    /** No limits. */
    public static final Claims UNLIMITED = new Claims(List.of(), List.of());

    public Claims {
        domains = List.copyOf(domains);
        ports = List.copyOf(ports);
        addresses = List.copyOf(addresses);
    }

    /** Creates claims that allow no additional addresses. */
    public Claims(List<String> domains, List<PortRange> ports) {
        this(domains, ports, List.of());
    }

    /** Returns whether these claims impose no limits. */
    public boolean unlimited() {
        return domains.isEmpty() && ports.isEmpty() && addresses.isEmpty();
    }

    /** Returns whether the member may use every domain and port. Its endpoint addresses may still be limited. */
    public boolean allowsAllRoutes() {
        return allowsDomain(ANY_DOMAIN) && !namesPorts();
    }

    /** Returns whether the ports were chosen explicitly, rather than left at the token default of 1-65535. */
    public boolean namesPorts() {
        return !ports.isEmpty() && !ports.contains(PortRange.ALL);
    }

    /**
     * Returns whether an application may use a domain.
     *
     * @param domain a lower-case host name, a wildcard such as {@code *.example.com}, or {@code *} for any host
     */
    public boolean allowsDomain(String domain) {
        return domains.isEmpty() || domains.stream().anyMatch(rule -> covers(rule, domain));
    }

    /** Returns whether an application may use a listen port. */
    public boolean allowsPort(int port) {
        return ports.isEmpty() || ports.stream().anyMatch(range -> range.contains(port));
    }

    /**
     * Returns whether an application may take a whole port for raw TCP or UDP.
     *
     * <p>A token limited to certain domains must list the port explicitly. Such a token never gets port 80 or 443,
     * which carry other domains' traffic and certificate challenges.
     */
    public boolean allowsWholePort(int port) {
        return allowsPort(port) && (allowsDomain(ANY_DOMAIN) || (namesPorts() && port != 80 && port != 443));
    }

    /**
     * Returns whether the member may announce an endpoint at the given address. This check is needed only for addresses
     * other than the member's own. Always true if the member's rights are unlimited.
     */
    public boolean allowsAddress(InetAddress address) {
        return unlimited() || addresses.stream().anyMatch(range -> range.contains(address));
    }

    /**
     * Returns whether a domain matches an exact or wildcard pattern. A wildcard matches subdomains at any depth.
     *
     * @param rule an entry of {@link #domains}
     * @param domain see {@link #allowsDomain}
     */
    public static boolean covers(String rule, String domain) {
        if (rule.equals(ANY_DOMAIN) || rule.equals(domain)) {
            return true;
        }
        // Match "*.example.com" by the suffix ".example.com". Including the dot keeps "notexample.com" from matching.
        return rule.startsWith("*.")
                && domain.length() > rule.length() - 1
                && domain.endsWith(rule.substring(1))
                && !domain.equals(ANY_DOMAIN);
    }

    @JsonValue
    ClaimsJson toJson() {
        return ClaimsJson.of(this);
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Claims fromJson(ClaimsJson json) {
        return json.toClaims();
    }
}
