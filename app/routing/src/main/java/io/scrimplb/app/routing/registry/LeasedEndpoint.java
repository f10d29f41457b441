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
 * One endpoint of an application that was announced through the admin API, without a backend process. Its rights are
 * those of the token that announced it, like those of a member with a join token.
 *
 * @param id the same on all load balancers; see {@link #id}
 * @param address address of its server, as this load balancer reaches it
 * @param facts what the token allows, and where the announcement came from
 */
public record LeasedEndpoint(String id, InetAddress address, Application application, MemberFacts facts) {
    /** Is in no handle of a member. */
    private static final char MARK = '@';
    /** Precedes the digest of the token's rights in an ID. This character cannot occur in a name or an address. */
    private static final char TOKEN = '~';
    /** Hexadecimal digits of that digest. With 96 bits, nobody can find domains that give the id of another tenant. */
    private static final int OWNER_DIGITS = 24;

    /**
     * Names an endpoint of an application and who announced it, such as {@code blog@10.0.0.7:8081}. Announcements with tokens
     * that allow different things have different ids, so that none can replace another one's.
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
