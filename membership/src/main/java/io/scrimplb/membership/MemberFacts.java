package io.scrimplb.membership;

import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.util.Optional;

/**
 * A member's permissions, address and credential. These facts come from the authenticated connection, so the member
 * cannot forge them.
 *
 * <p>If we reached a tenant's member by connecting to a port on our own machine, its address is left empty. The port
 * might be forwarded elsewhere, so the connection does not prove where the member runs.
 *
 * @param claims the restrictions in the member's certificate. {@link Claims#UNLIMITED} if the member knows the cluster
 *     secret or the cluster is unsecured
 * @param address the connection's remote IP address, or empty if unknown. The address is never IPv4-mapped and has no
 *     zone
 * @param credential the credential with which the member joined
 */
public record MemberFacts(Claims claims, Optional<InetAddress> address, CredentialRef credential) {
    public MemberFacts {
        address = address.map(seen -> IpLiteral.fromBytes(seen.getAddress()));
    }

    /** Creates the facts for a member without a credential. */
    public MemberFacts(Claims claims, Optional<InetAddress> address) {
        this(claims, address, CredentialRef.NONE);
    }

    /** Returns a copy with the given address. */
    public MemberFacts at(Optional<InetAddress> other) {
        return new MemberFacts(claims, other, credential);
    }

    /** Returns a copy in which a missing address is filled in from {@code others}. */
    public MemberFacts orAddressOf(MemberFacts others) {
        return address.isPresent() || others.address.isEmpty() ? this : at(others.address);
    }
}
