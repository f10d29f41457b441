package io.scrimplb.app.platform.certificates;

import io.scrimplb.io.IpLiteral;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Determines which hosts a certificate covers. Stateless. */
public final class CertificateNames {
    /**
     * The domains that exist only in private networks (RFC 6761, RFC 6762 with its appendix G, and RFC 8375). They are
     * written into the root certificate of the local CA, so an existing root would not cover a domain that is added here.
     */
    public static final List<String> LOCAL_DOMAINS = List.of(
            "localhost",
            "local",
            "lan",
            "internal",
            "home.arpa",
            "home",
            "corp",
            "intranet",
            "private",
            "test",
            "example");

    private static final int TYPE_DNS = 2;
    private static final int TYPE_IP = 7;
    private static final String WILDCARD = "*.";

    private CertificateNames() {}

    /** Returns the host names and IP addresses of a certificate (RFC 5280, 4.2.1.6) as they appear in a URL. */
    public static List<String> hosts(X509Certificate leaf) {
        List<String> hosts = new ArrayList<>();
        try {
            Collection<List<?>> names = leaf.getSubjectAlternativeNames();
            for (List<?> name : names == null ? List.<List<?>>of() : names) {
                int type = (Integer) name.get(0);
                if (type == TYPE_IP) {
                    IpLiteral.parse(String.valueOf(name.get(1)))
                            .map(IpLiteral::toHost)
                            .ifPresent(hosts::add);
                } else if (type == TYPE_DNS) {
                    hosts.add(String.valueOf(name.get(1)).toLowerCase(Locale.ROOT));
                }
            }
        } catch (CertificateParsingException unreadable) {
            // If we cannot parse the host names, neither can clients. The certificate is useless for any host.
            return List.of();
        }
        return hosts;
    }

    /**
     * Returns the wildcard name that covers a host. A wildcard matches exactly one label (RFC 6125, 6.4.3).
     *
     * @return the wildcard name, or an empty string if the host is itself a wildcard or has only one label
     */
    public static String wildcard(String host) {
        int dot = host.indexOf('.');
        return dot > 0 && !host.startsWith(WILDCARD) ? "*" + host.substring(dot) : "";
    }

    /** Returns whether any of {@code names} covers the host. The host may itself be a wildcard. */
    public static boolean covers(Set<String> names, String host) {
        return names.contains(host) || names.contains(wildcard(host));
    }

    /** Returns whether a lower-case host name or wildcard is in one of the {@link #LOCAL_DOMAINS}. */
    public static boolean isLocal(String host) {
        for (String domain : LOCAL_DOMAINS) {
            int start = host.length() - domain.length();
            if (host.endsWith(domain) && (start == 0 || host.charAt(start - 1) == '.')) {
                return true;
            }
        }
        return false;
    }
}
