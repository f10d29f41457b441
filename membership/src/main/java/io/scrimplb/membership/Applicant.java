package io.scrimplb.membership;

import java.time.Instant;
import java.util.Optional;

/**
 * A machine that is requesting a credential to join the cluster. The machine is not trusted yet, so this record
 * contains only facts verified by the TLS handshake.
 *
 * @param publicKey the machine's public key, as text
 * @param token the machine's join token; present only if the token was signed with a secret that this cluster accepts
 */
public record Applicant(String publicKey, Optional<Token> token) {
    /**
     * The details from the certificate of a joining member.
     *
     * @param expires the expiry time; empty for an enrolled machine, whose credential does not expire
     */
    public record Token(CredentialRef credential, Claims claims, Optional<Instant> expires) {}
}
