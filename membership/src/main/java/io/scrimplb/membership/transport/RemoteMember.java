package io.scrimplb.membership.transport;

import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Grant;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.UUID;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;

/**
 * The member at the other end of an open connection.
 *
 * @param advertised the address at which the member says it can be reached
 * @param address the member's JGroups address
 * @param grant the permissions in the member's certificate
 * @param credential the credential that the member presented
 * @param remote the member's IP address as we see it, or null if unknown, for example because of port forwarding
 */
public record RemoteMember(
        UUID id,
        Role role,
        InetSocketAddress advertised,
        ExtendedUUID address,
        Grant grant,
        CredentialRef credential,
        @Nullable InetAddress remote) {
    static RemoteMember of(
            ControlMessage.Self self, Grant grant, CredentialRef credential, @Nullable InetAddress remote) {
        return new RemoteMember(
                self.id(),
                self.role(),
                self.address(),
                MemberAddress.create(self.id(), self.role(), self.name(), self.address()),
                grant,
                credential,
                remote);
    }

    /** Returns whether the member joined with a join token and is limited to that token's permissions. */
    public boolean restricted() {
        return grant.role().isPresent();
    }
}
