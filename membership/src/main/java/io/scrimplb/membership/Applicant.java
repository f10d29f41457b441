package io.scrimplb.membership;

import java.time.Instant;
import java.util.Optional;

/**
 * An untrusted client that requests a credential from a load balancer, as identified by the TLS handshake.
 *
 * @param publicKey the text form of the key that the client has proved it owns
 * @param token the contents of the client's certificate, if it belongs to a join token signed with a currently accepted
 *     secret
 */
public record Applicant(String publicKey, Optional<Token> token) {
    /**
     * The contents of an applicant's certificate.
     *
     * @param expires the expiry time; empty for the credential of an enrolled machine
     */
    public record Token(CredentialRef credential, Claims claims, Optional<Instant> expires) {}
}
