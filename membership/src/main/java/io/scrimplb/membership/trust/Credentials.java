package io.scrimplb.membership.trust;

import io.scrimplb.membership.trust.IdentityChooser.Identity;
import io.scrimplb.membership.trust.TrustException.Reason;
import java.security.KeyPair;
import java.security.cert.Certificate;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proves the identity of this process to other members, and verifies theirs. Creates a new key for each process.
 * Thread-safe.
 *
 * <p>If two members have different secrets, the one that connected learns it first: its engine throws an {@link
 * javax.net.ssl.SSLHandshakeException} caused by a {@link TrustException} with the reason {@code OTHER_SECRET}. The
 * other side only gets the alert {@code certificate_unknown}.
 */
public final class Credentials {
    private static final Logger LOG = LoggerFactory.getLogger(Credentials.class);

    private final KeyPair key = P256.generate();
    private final UUID memberId = ChainVerifier.memberId(key.getPublic());
    private final ChainVerifier verifier;
    private final MemberTrustManager trust;
    /** By fingerprint of the authority; empty for a member with a join token. */
    private final Map<String, CertificateSigner> signers;
    /** The initial identities, the preferred one first; never empty. */
    private final List<Identity> own;
    /** Replaces {@link #own} after a load balancer has signed it. */
    private volatile Optional<Identity> adopted = Optional.empty();

    private Credentials(Map<ClusterAuthority, CertificateSigner> holders, Optional<JoinToken> token) {
        List<Identity> identities = new ArrayList<>();
        Map<String, CertificateSigner> byFingerprint = new LinkedHashMap<>();
        holders.forEach((authority, signer) -> {
            GrantExtension all = new GrantExtension(GrantExtension.Kind.MEMBER, Grant.FULL);
            identities.add(
                    new Identity(authority, Grant.FULL, List.of(signer.issue(key.getPublic(), Optional.of(all)))));
            byFingerprint.put(authority.fingerprint(), signer);
        });
        token.ifPresent(holder -> identities.add(new Identity(
                holder.authority(),
                holder.grant(),
                List.of(holder.signer().issue(key.getPublic(), Optional.empty()), holder.certificate()))));
        own = List.copyOf(identities);
        signers = Map.copyOf(byFingerprint);
        verifier = new ChainVerifier(own.stream().map(Identity::authority).toList());
        trust = new MemberTrustManager(verifier);
    }

    /**
     * For a member with the cluster secret. Takes up to half a second for each secret that a person chose.
     *
     * @param previous accepted and used as well while the secret is being changed; null if it is not
     */
    public static Credentials of(ClusterSecret secret, @Nullable ClusterSecret previous) {
        Map<ClusterAuthority, CertificateSigner> holders = new LinkedHashMap<>();
        addHolder(secret, holders);
        if (previous != null && !previous.equals(secret)) {
            addHolder(previous, holders);
        }
        return new Credentials(holders, Optional.empty());
    }

    private static void addHolder(ClusterSecret secret, Map<ClusterAuthority, CertificateSigner> holders) {
        KeyPair pair = CertificateSigner.authorityKey(secret);
        ClusterAuthority authority = ClusterAuthority.of(pair.getPublic());
        holders.put(authority, new CertificateSigner(authority.name(), pair.getPrivate()));
    }

    /** For a member with a join token. */
    public static Credentials of(JoinToken token) {
        return new Credentials(Map.of(), Optional.of(token));
    }

    /** First 128 bits of the SHA-256 of the public key. */
    public UUID memberId() {
        return memberId;
    }

    /** Whether this process has a join token and no secret. */
    public boolean hasToken() {
        return signers.isEmpty();
    }

    /**
     * Creates the engine for an outgoing connection. TLS 1.3 only.
     *
     * @param protocols for ALPN, the preferred one first; at least one
     */
    public SSLEngine clientEngine(List<String> protocols) {
        return TlsEngines.client(chooser(), trust, protocols);
    }

    /**
     * Creates the engine for an incoming connection. TLS 1.3 only. Requires a certificate and a common ALPN protocol.
     *
     * @param protocols for ALPN, the preferred one first; at least one
     */
    public SSLEngine serverEngine(List<String> protocols) {
        return TlsEngines.server(chooser(), trust, protocols);
    }

    /**
     * What another TLS library than the JDK's needs for one handshake.
     *
     * @param trust does not check ALPN
     * @param serverName for a client to send
     */
    public record EngineParts(KeyManager keys, TrustManager trust, SNIServerName serverName) {}

    public EngineParts engineParts() {
        return new EngineParts(
                chooser(), new MemberTrustManager(verifier, false), IdentityChooser.hintAt(trust.trusted()));
    }

    /**
     * What the other side proved. Fast after a handshake, because the JDK caches verified signatures.
     *
     * @param session of a finished handshake
     */
    public VerifiedMember proofOf(SSLSession session) throws TrustException {
        try {
            Certificate[] shown = session.getPeerCertificates();
            X509Certificate[] chain = new X509Certificate[shown.length];
            for (int i = 0; i < shown.length; i++) {
                if (!(shown[i] instanceof X509Certificate certificate)) {
                    throw new TrustException(Reason.MALFORMED, "its certificate is not X.509");
                }
                chain[i] = certificate;
            }
            return verifier.verify(chain);
        } catch (SSLPeerUnverifiedException e) {
            throw new TrustException(Reason.MALFORMED, "it showed no certificate");
        }
    }

    /** Whether this member has the cluster secret, and so can {@link #certify}. */
    public boolean canCertify() {
        return !signers.isEmpty();
    }

    /**
     * Signs a new certificate for a member that joined with a token. It has the role and claims of the token but does
     * not expire, so the member can reconnect as long as its process runs. The caller has to check first whether the
     * token has expired.
     *
     * @param proof of {@link #proofOf} for a member with a role
     * @throws IllegalStateException if {@link #canCertify} is false
     */
    public byte[] certify(VerifiedMember proof) {
        if (!canCertify()) {
            throw new IllegalStateException("only a member with the cluster-secret can certify");
        }
        CertificateSigner signer = signers.get(proof.authority());
        if (signer == null || proof.grant().role().isEmpty()) {
            throw new IllegalArgumentException("not a member with a join token of this cluster");
        }
        Grant grant = new Grant(proof.grant().role(), proof.grant().claims(), Optional.empty());
        GrantExtension extension = new GrantExtension(GrantExtension.Kind.MEMBER, grant);
        try {
            return signer.issue(proof.key(), Optional.of(extension)).getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("cannot encode a new certificate", e);
        }
    }

    /**
     * Uses a certificate that {@link #certify} created, in place of the join token's. Applies to handshakes that start
     * later.
     *
     * @param certificate not trusted yet
     * @throws TrustException if it is for another key or from another authority, or if this process has no join token
     */
    public void adopt(byte[] certificate) throws TrustException {
        if (!hasToken()) {
            throw new TrustException(Reason.MALFORMED, "a member with the cluster-secret needs no certificate");
        }
        if (certificate.length > GrantExtension.MAX_CERTIFICATE_BYTES) {
            throw new TrustException(Reason.MALFORMED, "the certificate that it sent is too long");
        }
        X509Certificate member;
        try {
            member = CertificateWriter.read(certificate);
        } catch (CertificateException e) {
            throw new TrustException(Reason.MALFORMED, "the certificate that it sent cannot be read");
        }
        VerifiedMember proof = verifier.verify(new X509Certificate[] {member});
        if (!proof.memberId().equals(memberId)) {
            throw new TrustException(Reason.MALFORMED, "the certificate that it sent is for another member");
        }
        adopted = Optional.of(new Identity(own.get(0).authority(), proof.grant(), List.of(member)));
    }

    /**
     * Performs a handshake with itself, so that the first real one does not have to wait some 300 ms for the JDK's
     * initialisation. Ignores errors, which the real handshake will report.
     */
    public void warmUp() {
        try {
            HandshakeWarmUp.of(this);
        } catch (SSLException | RuntimeException e) {
            LOG.debug("warming up TLS failed: {}", e.toString());
        }
    }

    private IdentityChooser chooser() {
        return new IdentityChooser(key.getPrivate(), adopted.map(List::of).orElse(own));
    }

    @Override
    public String toString() {
        return "Credentials[" + memberId + "]";
    }
}
