package io.scrimplb.membership;

import io.scrimplb.seed.io.IpLiteral;
import java.net.InetAddress;
import java.util.Optional;

/**
 * A member's permissions, address and credential. They can be trusted because they come from its connection, not from
 * its messages.
 *
 * <p>The address counts as unknown if this process reached a tenant by connecting to a local port, because that port
 * could be forwarded to another machine.
 *
 * @param claims the limits in the member's certificate; {@link Claims#UNLIMITED} if the member has the cluster secret,
 *     or if the cluster has no secret
 * @param address the connection's remote IP address, or empty if unknown. It is never IPv4-mapped and has no zone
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

    /** Returns these facts, taking the address from {@code others} if it is unknown here. */
    public MemberFacts orAddressOf(MemberFacts others) {
        return address.isPresent() || others.address.isEmpty() ? this : at(others.address);
    }
}
