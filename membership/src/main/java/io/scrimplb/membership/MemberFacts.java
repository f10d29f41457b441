package io.scrimplb.membership;

import io.scrimplb.io.IpLiteral;
import java.net.InetAddress;
import java.util.Optional;

/**
 * What we know about a member from its authenticated connection. The member cannot forge this information.
 *
 * @param claims what the member's certificate allows. This is {@link Claims#UNLIMITED} if the member has the cluster
 *     secret or the cluster has none
 * @param address the member's IP address, or empty if we cannot be sure of it. It is never IPv4-mapped and has no IPv6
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
