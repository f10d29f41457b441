package io.scrimplb.membership.trust;

import io.scrimplb.membership.CredentialRef;
import java.security.PublicKey;
import java.util.UUID;

/**
 * A member's identity as verified by the TLS handshake.
 *
 * @param memberId the first 128 bits of the SHA-256 hash of its public key (SubjectPublicKeyInfo)
 * @param key its public key, which is new for each process
 * @param grant the permissions in its certificate
 * @param credential the credential with which it joined. During a rotation, the credential's authority shows whether
 *     the member still uses the old secret
 */
public record VerifiedMember(UUID memberId, PublicKey key, Grant grant, CredentialRef credential) {
    public String authority() {
        return credential.authority();
    }
}
