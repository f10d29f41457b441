package io.scrimplb.membership;

import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.util.Optional;

/**
 * What the connection of a member proves about it, whatever the member says itself.
 *
 * @param claims limits in its certificate; {@link Claims#UNLIMITED} for a member with the cluster secret, and in a
 *     cluster without a secret
 * @param address IP address at the other end of its connection: the source address if it connected, the dialled address
 *     if this member did. Never an IPv4-mapped IPv6 address, and without a zone. Empty if unknown: for example if
 *     a member with a join token was dialled at an address of this host, where the port may be forwarded
 * @param credential with which it has joined
 */
public record MemberFacts(Claims claims, Optional<InetAddress> address, CredentialRef credential) {
    public MemberFacts {
        address = address.map(seen -> IpLiteral.fromBytes(seen.getAddress()));
    }

    /** Without a credential. */
    public MemberFacts(Claims claims, Optional<InetAddress> address) {
        this(claims, address, CredentialRef.NONE);
    }

    /** These facts with another address. */
    public MemberFacts at(Optional<InetAddress> other) {
        return new MemberFacts(claims, other, credential);
    }

    /** These facts, with the address of the others if these have none. */
    public MemberFacts orAddressOf(MemberFacts others) {
        return address.isPresent() || others.address.isEmpty() ? this : at(others.address);
    }
}
