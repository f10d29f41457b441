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

    /**
     * @param own the preferred identity first; never empty
     * @param retired identities of secrets that are no longer accepted, for machines that return with one of them
     * @param signers by fingerprint of the authority; empty for a member with a join token
     */
    private record State(List<Identity> own, List<Identity> retired, Map<String, CertificateSigner> signers) {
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
     * For a member with the cluster secret. Takes up to half a second for each secret that a person chose.
     *
     * @param previous accepted and used as well while the secret is being changed; null if it is not
     */
    public static Credentials of(ClusterSecret secret, @Nullable ClusterSecret previous) {
        return of(
                previous == null || previous.equals(secret) ? List.of(secret) : List.of(secret, previous),
                List.of(),
                "");
    }

    /**
     * @param accepted the preferred one first; at least one
     * @param retired only shown to an {@link EnrollmentClient}
     * @param credential the id by which this member is revoked; empty for that of this process
     */
    public static Credentials of(List<ClusterSecret> accepted, List<ClusterSecret> retired, String credential) {
        return new Credentials(key -> stateOf(key, accepted, retired, credential));
    }

    /** For a member with a join token. */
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
                accepted.stream().collect(Collectors.toMap(ClusterSecret::fingerprint, Credentials::signer)));
    }

    private static CertificateSigner signer(ClusterSecret secret) {
        return new CertificateSigner(
                secret.authority().name(), secret.authorityKey().getPrivate());
    }

    private static State stateOf(PublicKey key, JoinToken token) {
        List<X509Certificate> chain = List.of(token.signer().issue(key, Optional.empty()), token.certificate());
        return new State(List.of(new Identity(token.authority(), chain)), List.of(), Map.of());
    }

    /** Changes to a new secret, and no longer accepts any other. The member keeps its id and its connections. */
    public synchronized void use(ClusterSecret secret, List<ClusterSecret> retired, String credential) {
        state = stateOf(key.getPublic(), List.of(secret), retired, credential);
        generation++;
    }

    /** The same for a member with a join token. */
    public synchronized void use(JoinToken token) {
        state = stateOf(key.getPublic(), token);
        generation++;
    }

    /** Grows with each {@link #use}. */
    public int generation() {
        return generation;
    }

    /** @param check whether the credential with an id is revoked; called on event loops */
    public void revocations(Predicate<String> check) {
        revoked = check;
    }

    public boolean isRevoked(CredentialRef credential) {
        return revoked.test(credential.id());
    }

    /** Whether certificates of the authority with this fingerprint are accepted now. */
    public boolean accepts(String authority) {
        return state.own().stream()
                .anyMatch(one -> one.authority().fingerprint().equals(authority));
    }

    /** First 128 bits of the SHA-256 of the public key. */
    public UUID memberId() {
        return memberId;
    }

    /** The key of this process. */
    public MachineKey key() {
        return new MachineKey(key);
    }

    /** Whether this process has a join token and no secret. */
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
     * Creates the engine for an incoming connection. TLS 1.3 only. Requires a certificate and a common ALPN protocol.
     *
     * @param protocols for ALPN, the preferred one first; at least one
     */
    public SSLEngine serverEngine(List<String> protocols) {
        State now = state;
        return TlsEngines.server(chooser(now.own()), new MemberTrustManager(now.verifier()), protocols);
    }

    /** Creates the engine for the connection of an {@link EnrollmentClient}. Strangers can finish its handshake. */
    public SSLEngine enrollmentEngine() {
        State now = state;
        List<Identity> all =
                Stream.concat(now.own().stream(), now.retired().stream()).toList();
        return TlsEngines.server(chooser(all), new TlsEngines.AnyKey(), List.of(EnrollmentClient.PROTOCOL));
    }

    /** @param session of a finished handshake of {@link #enrollmentEngine} */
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
     * What another TLS library than the JDK's needs for one handshake.
     *
     * @param trust does not check ALPN
     * @param serverName for a client to send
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
     * What the other side proved. Fast after a handshake, because the JDK caches verified signatures.
     *
     * @param session of a finished handshake
     */
    public VerifiedMember proofOf(SSLSession session) throws TrustException {
        return state.verifier().verify(session);
    }

    /** The preferred certificates of this process in DER, for members with which it has made its handshake before a {@link #use}. */
    public List<byte[]> chain() {
        return state.own().get(0).chain().stream().map(CertificateWriter::der).toList();
    }

    /**
     * What the {@link #chain} of another member says. The caller has to compare the member id with the one that a handshake has proved.
     *
     * @param chain not trusted yet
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

    /** Whether this member has the cluster secret, and so can {@link #certify}. */
    public boolean canCertify() {
        return !hasToken();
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
     * Uses a certificate that {@link #certify} created, in place of the join token's. Applies to handshakes that start
     * later.
     *
     * @param certificate not trusted yet
     * @throws TrustException if it is for another key or from another authority, or if this process has no join token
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
        state = new State(List.of(identity), List.of(), Map.of());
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

    private IdentityChooser chooser(List<Identity> identities) {
        return new IdentityChooser(key.getPrivate(), identities);
    }

    @Override
    public String toString() {
        return "Credentials[" + memberId + "]";
    }
}
