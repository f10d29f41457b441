package io.scrimplb.app.routing.registry;

import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.TreeSet;

/**
 * An endpoint that was announced through the admin API, without a backend process. It has the rights of the announcing
 * token, just as a member has the rights of its join token.
 *
 * @param id the cluster-wide ID; see {@link #id}
 * @param address the server's address as seen from this load balancer
 * @param facts the token's rights and the announcement's source address
 */
public record LeasedEndpoint(String id, InetAddress address, Application application, MemberFacts facts) {
    /** Distinguishes lease IDs from member handles, which never contain this character. */
    private static final char MARK = '@';
    /**
     * In a tenant's lease ID, separates the address from the hash of the token's rights. This character cannot occur in
     * a name or an address.
     */
    private static final char TOKEN = '~';
    /**
     * How many hex digits of the hash of a token's rights go into a lease ID. With 96 bits, a tenant cannot feasibly
     * choose domains whose hash collides with another tenant's.
     */
    private static final int OWNER_DIGITS = 24;

    /**
     * Returns the ID of a leased endpoint, such as {@code blog@10.0.0.7:8081}. Tokens with different rights produce
     * different IDs, so a tenant cannot replace another tenant's announcement.
     */
    public static String id(String application, InetAddress address, int port, Claims claims) {
        String endpoint = application + MARK + AddressText.of(new InetSocketAddress(address, port));
        if (claims.unlimited()) {
            return endpoint;
        }
        byte[] digest = JdkCrypto.sha256(owner(claims).getBytes(StandardCharsets.UTF_8));
        return endpoint + TOKEN + JdkCrypto.hex(digest).substring(0, OWNER_DIGITS);
    }

    /**
     * Returns whether a caller may see and end this lease. The caller needs unlimited rights, or a token for the same
     * domains and ports as the token that created the lease.
     */
    public boolean belongsTo(Claims caller) {
        return caller.unlimited()
                || (!facts.claims().unlimited() && owner(caller).equals(owner(facts.claims())));
    }

    static String owner(Claims claims) {
        return String.join(" ", new TreeSet<>(claims.domains())) + claims.ports();
    }
}
