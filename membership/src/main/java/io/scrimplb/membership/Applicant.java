package io.scrimplb.membership;

import java.time.Instant;
import java.util.Optional;

/**
 * A machine that is requesting a credential to join the cluster. The machine is not trusted yet, so this record
 * contains only facts verified by the TLS handshake.
 *
 * @param publicKey the machine's public key, as text
 * @param token the machine's join token; empty if no accepted cluster secret has signed it
 */
public record Applicant(String publicKey, Optional<Token> token) {
    /**
     * The details from the certificate of a joining member.
     *
     * @param expires the expiry time; empty for an enrolled machine, whose credential does not expire
     */
    public record Token(CredentialRef credential, Claims claims, Optional<Instant> expires) {}
}
