package io.scrimplb.membership;

import java.time.Instant;
import java.util.Optional;

/**
 * A machine that asks a load balancer for a credential with which to join the cluster. It is not trusted yet, and this
 * record holds only what the TLS handshake has proved.
 *
 * @param publicKey the machine's public key, as text
 * @param token the join token that the machine presented; empty unless the token is signed with a cluster secret that
 *     is still accepted
 */
public record Applicant(String publicKey, Optional<Token> token) {
    /**
     * The contents of an applicant's certificate.
     *
     * @param expires the expiry time; empty for the credential of an enrolled machine
     */
    public record Token(CredentialRef credential, Claims claims, Optional<Instant> expires) {}
}
