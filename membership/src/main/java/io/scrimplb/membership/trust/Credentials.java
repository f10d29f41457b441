package io.scrimplb.membership.trust;

import io.scrimplb.membership.Applicant;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.trust.IdentityChooser.Identity;
import io.scrimplb.membership.trust.TrustException.Reason;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proves this process's identity to other members, and verifies their identities. Each process gets a new key.
 * Thread-safe.
 *
 * <p>If two members have different secrets, the TLS client detects the mismatch. Its engine throws an {@link
 * javax.net.ssl.SSLHandshakeException} caused by a {@link TrustException} with the reason {@code OTHER_SECRET}. The TLS
 * server sees only the alert {@code certificate_unknown}.
 */
public final class Credentials {
    private static final Logger log = LoggerFactory.getLogger(Credentials.class);

    /**
     * The current certificates and signing keys.
     *
     * @param own this process's certificate chains, best first; never empty
     * @param retired the chains for former cluster secrets, used only to enroll machines that missed a rotation
     * @param signers the certificate issuers by CA fingerprint; empty if this member has only a join token
     * @param credential the ID used to revoke this member, if it holds the secret; otherwise empty
     */
    private record State(
            List<Identity> own, List<Identity> retired, Map<String, CertificateSigner> signers, String credential) {
        ChainVerifier verifier() {
            return new ChainVerifier(own.stream().map(Identity::authority).toList());
        }
    }

    private final KeyPair key;
    private final UUID memberId;
    private volatile State state;
    private volatile int generation;
    private volatile Predicate<String> revoked = id -> false;

    private Credentials(Function<PublicKey, State> first) {
        key = P256.generate();
        memberId = ChainVerifier.memberId(key.getPublic());
        state = first.apply(key.getPublic());
    }

    /**
     * Creates the credentials of a member that holds one or more cluster secrets. Deriving keys from a secret that a
     * person chose is deliberately slow, and takes up to half a second per secret.
     *
     * @param accepted the valid secrets, most preferred first; at least one
     * @param retired former secrets, kept so that a machine with an outdated secret can still verify this member when
     *     it requests a new credential
     * @param credential the ID used to revoke this member; empty to use the process's own ID
     */
    public static Credentials of(List<ClusterSecret> accepted, List<ClusterSecret> retired, String credential) {
        return new Credentials(key -> stateOf(key, accepted, retired, credential));
    }

    /** Creates the credentials of a member with a join token. */
    public static Credentials of(JoinToken token) {
        return new Credentials(key -> stateOf(key, token));
    }

    private static State stateOf(
            PublicKey key, List<ClusterSecret> accepted, List<ClusterSecret> retired, String credential) {
        var all = Optional.of(new GrantExtension(GrantExtension.Kind.MEMBER, Grant.FULL, credential));
        Function<ClusterSecret, Identity> identity = secret ->
                new Identity(secret.authority(), List.of(signer(secret).issue(key, all)));
        return new State(
                accepted.stream().map(identity).toList(),
                retired.stream().map(identity).toList(),
                accepted.stream().collect(Collectors.toMap(ClusterSecret::fingerprint, Credentials::signer)),
                credential);
    }

    private static CertificateSigner signer(ClusterSecret secret) {
        return new CertificateSigner(
                secret.authority().name(), secret.authorityKey().getPrivate());
    }

    private static State stateOf(PublicKey key, JoinToken token) {
        List<X509Certificate> chain = List.of(token.signer().issue(key, Optional.empty()), token.certificate());
        return new State(List.of(new Identity(token.authority(), chain)), List.of(), Map.of(), "");
    }

    /** Switches to a new secret and stops accepting all others. The member keeps its id and connections. */
    public synchronized void use(ClusterSecret secret, List<ClusterSecret> retired, String credential) {
        state = stateOf(key.getPublic(), List.of(secret), retired, credential);
        generation++;
    }

    /** Switches to a new join token. The member keeps its id and connections. */
    public synchronized void use(JoinToken token) {
        state = stateOf(key.getPublic(), token);
        generation++;
    }

    /** Returns whether a credential has this member's ID, as that of the backend on a load balancer's machine does. */
    public boolean isOwn(CredentialRef credential) {
        return credential.id().equals(state.credential());
    }

    /** Returns a version number that increases whenever {@link #use} switches to a new secret or token. */
    public int generation() {
        return generation;
    }

    /**
     * Sets the revocation check.
     *
     * @param check tests whether a credential id is revoked; called on event loops
     */
    public void setRevocationCheck(Predicate<String> check) {
        revoked = check;
    }

    public boolean isRevoked(CredentialRef credential) {
        return revoked.test(credential.id());
    }

    /** Returns whether the CA with the given fingerprint is currently trusted. */
    public boolean accepts(String authority) {
        return state.own().stream()
                .anyMatch(identity -> identity.authority().fingerprint().equals(authority));
    }

    /** Returns the member id, which is the first 128 bits of the public key's SHA-256 hash. */
    public UUID memberId() {
        return memberId;
    }

    /** Returns the key of this process. */
    public MachineKey key() {
        return new MachineKey(key);
    }

    /** Returns whether this process has a join token instead of the secret. */
    public boolean hasToken() {
        return state.signers().isEmpty();
    }

    /**
     * Creates the engine for an outgoing connection. TLS 1.3 only.
     *
     * @param protocols for ALPN, the preferred one first; at least one
     */
    public SSLEngine clientEngine(List<String> protocols) {
        State now = state;
        return TlsEngines.client(chooser(now.own()), new MemberTrustManager(now.verifier()), protocols);
    }

    /**
     * Creates a TLS 1.3 engine for an incoming connection. The client must present a certificate and support one of the
     * given protocols.
     *
     * @param protocols the ALPN protocols in order of preference; must not be empty
     */
    public SSLEngine serverEngine(List<String> protocols) {
        State now = state;
        return TlsEngines.server(chooser(now.own()), new MemberTrustManager(now.verifier()), protocols);
    }

    /**
     * Creates the server engine for a connection from an {@link EnrollmentClient}. Such a client is asking for a
     * credential, so the handshake accepts any client key. Call {@code applicantOf} afterwards to identify the client.
     */
    public SSLEngine enrollmentEngine() {
        State now = state;
        List<Identity> all =
                Stream.concat(now.own().stream(), now.retired().stream()).toList();
        return TlsEngines.server(chooser(all), new TlsEngines.AnyKey(), List.of(EnrollmentClient.PROTOCOL));
    }

    /**
     * Identifies the client of an enrollment connection.
     *
     * @param session the session of a completed {@link #enrollmentEngine} handshake
     */
    public Applicant applicantOf(SSLSession session) throws TrustException {
        X509Certificate shown = ChainVerifier.chainOf(session)[0];
        String proved = CheckedBase64.encode(P256.point(shown.getPublicKey()));
        try {
            VerifiedMember token = state.verifier().verifyToken(shown);
            Grant grant = token.grant();
            Optional<Instant> expires = grant.isOfMachine() ? Optional.empty() : grant.joinsUntil();
            return new Applicant(proved, Optional.of(new Applicant.Token(token.credential(), grant.claims(), expires)));
        } catch (TrustException e) {
            return new Applicant(proved, Optional.empty());
        }
    }

    /**
     * The components that a non-JDK TLS library needs for one handshake.
     *
     * @param trust verifies the peer's certificate. Unlike the trust manager for JDK engines, it does not also check
     *     the protocol negotiated through ALPN
     * @param serverName the SNI name that a client should send
     */
    public record EngineParts(KeyManager keys, TrustManager trust, SNIServerName serverName) {}

    public EngineParts engineParts() {
        State now = state;
        ChainVerifier verifier = now.verifier();
        return new EngineParts(
                chooser(now.own()),
                new MemberTrustManager(verifier, false),
                IdentityChooser.hintAt(verifier.trusted()));
    }

    /**
     * Returns the peer's identity, which it obtains by verifying the session's certificate chain again. This is cheap,
     * because the JDK has cached the signature checks from the handshake.
     *
     * @param session the session of a completed handshake
     */
    public VerifiedMember proofOf(SSLSession session) throws TrustException {
        return state.verifier().verify(session);
    }

    /**
     * Returns this process's preferred certificate chain in DER. Used to update already connected peers when the
     * certificates change.
     */
    public List<byte[]> chain() {
        return state.own().get(0).chain().stream().map(CertificateWriter::der).toList();
    }

    /**
     * Verifies another member's {@link #chain}. The caller must check that the member id matches the id authenticated
     * by the handshake.
     *
     * @param chain the untrusted chain
     */
    public VerifiedMember verify(List<byte[]> chain) throws TrustException {
        List<X509Certificate> certificates = new ArrayList<>();
        for (byte[] der : chain) {
            certificates.add(read(der));
        }
        return state.verifier().verify(certificates.toArray(X509Certificate[]::new));
    }

    private static X509Certificate read(byte[] der) throws TrustException {
        if (der.length > GrantExtension.MAX_CERTIFICATE_BYTES) {
            throw new TrustException(Reason.MALFORMED, "the received certificate is too long");
        }
        try {
            return CertificateWriter.read(der);
        } catch (CertificateException e) {
            throw new TrustException(Reason.MALFORMED, "the received certificate cannot be read");
        }
    }

    /** Returns whether this member has the cluster secret and can therefore call {@link #certify}. */
    public boolean canCertify() {
        return !hasToken();
    }

    /**
     * Issues a certificate that lets a member reconnect after its join token has expired. The certificate grants the
     * token's role and claims for the lifetime of the member's process. The caller must first check that the token is
     * still valid.
     *
     * @param proof the result of {@link #proofOf} for a member with a join token
     * @throws IllegalStateException if {@link #canCertify} is false
     */
    public byte[] certify(VerifiedMember proof) {
        if (!canCertify()) {
            throw new IllegalStateException("only a member with the cluster-secret can issue certificates");
        }
        CertificateSigner signer = state.signers().get(proof.authority());
        if (signer == null || proof.grant().role().isEmpty()) {
            throw new IllegalArgumentException("the member did not join with a token from this cluster");
        }
        Grant grant = new Grant(proof.grant().role(), proof.grant().claims(), Optional.empty());
        var extension = new GrantExtension(
                GrantExtension.Kind.MEMBER, grant, proof.credential().id());
        return CertificateWriter.der(signer.issue(proof.key(), Optional.of(extension)));
    }

    /**
     * Installs a certificate issued by {@link #certify}. It replaces the join token's certificate in future handshakes.
     *
     * @param certificate the received certificate, which this method verifies
     * @throws TrustException if the certificate has the wrong key or CA, or if this process has no join token
     */
    public synchronized void adopt(byte[] certificate) throws TrustException {
        if (!hasToken()) {
            throw new TrustException(Reason.MALFORMED, "a member with the cluster-secret needs no certificate");
        }
        VerifiedMember proof = verify(List.of(certificate));
        if (!proof.memberId().equals(memberId)) {
            throw new TrustException(Reason.MALFORMED, "the received certificate is for another member");
        }
        var identity = new Identity(state.own().get(0).authority(), List.of(read(certificate)));
        state = new State(List.of(identity), List.of(), Map.of(), "");
    }

    /**
     * Runs an in-memory TLS handshake to initialise the JDK's TLS code, which saves the first real handshake about 300
     * ms. Errors are ignored, because the real handshake will report them.
     */
    public void warmUp() {
        try {
            HandshakeWarmUp.run(this);
        } catch (SSLException | RuntimeException e) {
            log.debug("warming up TLS failed: {}", e.toString());
        }
    }

    private IdentityChooser chooser(List<Identity> identities) {
        return new IdentityChooser(key.getPrivate(), identities);
    }

    @Override
    public String toString() {
        return "Credentials[" + memberId + "]";
    }
}
