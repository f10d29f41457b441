package io.scrimplb.membership.trust;

import io.scrimplb.membership.CredentialRef;
import java.security.PublicKey;
import java.util.UUID;

/**
 * A member's identity, as verified by the TLS handshake.
 *
 * @param memberId the first 128 bits of the SHA-256 hash of the public key (SubjectPublicKeyInfo)
 * @param key the public key. Each process generates a new key
 * @param grant the permissions in the member's certificate
 * @param credential identifies the credential with which the member joined, and the cluster secret under which that
 *     credential was issued
 */
public record VerifiedMember(UUID memberId, PublicKey key, Grant grant, CredentialRef credential) {
    public String authority() {
        return credential.authority();
    }
}
