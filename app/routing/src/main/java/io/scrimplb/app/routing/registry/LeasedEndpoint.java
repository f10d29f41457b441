package io.scrimplb.app.routing.registry;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.AddressText;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.MemberFacts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.TreeSet;

/**
 * An endpoint that was registered through the admin API rather than by a backend. Its permissions come from the API
 * token used to register it.
 *
 * @param id the cluster-wide ID; see {@link #id}
 * @param address the endpoint's address as seen from this load balancer
 * @param facts the API client's permissions and address
 */
public record LeasedEndpoint(String id, InetAddress address, Application application, MemberFacts facts) {
    /** Distinguishes lease IDs from member handles, which never contain this character. */
    private static final char MARK = '@';
    /**
     * The separator before the hash in a limited token's lease ID, as in {@code blog@10.0.0.7:8081~HASH}. This character
     * cannot occur in a name or an address.
     */
    private static final char TOKEN = '~';
    /**
     * The length of the hash in a lease ID. With 24 hex digits (96 bits), the hash cannot be forged.
     */
    private static final int HASH_DIGITS = 24;

    /**
     * Returns the ID of a leased endpoint, such as {@code blog@10.0.0.7:8081}. For a limited token, a hash of its rights is
     * appended, so that it cannot replace another token's lease by announcing the same name and address.
     */
    public static String id(String application, InetAddress address, int port, Claims claims) {
        String endpoint = application + MARK + AddressText.of(new InetSocketAddress(address, port));
        if (claims.unlimited()) {
            return endpoint;
        }
        return endpoint + TOKEN + Sha256.hex(limits(claims)).substring(0, HASH_DIGITS);
    }

    /**
     * Returns whether a caller may view or cancel this lease. Callers with unlimited rights always may. Other callers
     * must have the same permitted domains and ports as the lease's creator.
     */
    public boolean belongsTo(Claims caller) {
        return caller.unlimited()
                || (!facts.claims().unlimited() && limits(caller).equals(limits(facts.claims())));
    }

    static String limits(Claims claims) {
        return String.join(" ", new TreeSet<>(claims.domains())) + claims.ports();
    }
}
