package io.scrimplb.membership.trust;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Role;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Lets a backend join the cluster without knowing the cluster secret. Enrolled backends use the same format for their
 * credentials. Immutable. The {@link #toString()} method does not reveal the token.
 *
 * <p>The text form is {@code scrimp-token-} followed by these fields in {@link CheckedBase64}:
 *
 * <ol>
 * <li>A version byte.
 * <li>The token's private key.
 * <li>The public key of the cluster's CA, for verifying other members.
 * <li>The token's DER certificate, which states the backend's permissions.
 * </ol>
 */
public final class JoinToken {
    static final String PREFIX = "scrimp-token-";
    private static final byte VERSION = 1;
    private static final int CERTIFICATE_AT = 1 + P256.SCALAR_BYTES + P256.POINT_BYTES;
    /** Longest accepted text. The longest possible token has about 11,100 characters. */
    private static final int MAX_CHARS = 12_000;

    private final String text;
    private final VerifiedMember proof;
    private final ClusterAuthority authority;
    private final X509Certificate certificate;
    private final PrivateKey key;

    private JoinToken(
            String text,
            VerifiedMember proof,
            ClusterAuthority authority,
            X509Certificate certificate,
            PrivateKey key) {
        this.text = text;
        this.proof = proof;
        this.authority = authority;
        this.certificate = certificate;
        this.key = key;
    }

    /**
     * Creates a token. With a human-chosen secret, key stretching takes up to half a second.
     *
     * @param role must be {@code BACKEND}
     * @param claims at most 64 domains, 64 port ranges and 64 address ranges, and at most 8 KiB in total
     * @param joinsUntil the expiry time, between the years 1970 and 9999; rounded down to seconds
     * @throws IllegalArgumentException if an argument is invalid; the message is meant for the operator
     */
    public static JoinToken create(ClusterSecret secret, Role role, Claims claims, Instant joinsUntil) {
        if (role != Role.BACKEND) {
            throw new IllegalArgumentException(
                    "join tokens are only for backends; a load balancer has full access to the cluster and needs cluster-secret");
        }
        long until = joinsUntil.getEpochSecond();
        if (until < 0 || until > GrantExtension.MAX_SECOND) {
            throw new IllegalArgumentException("the token's expiry is not between the years 1970 and 9999");
        }
        Grant grant = new Grant(Optional.of(role), claims, Optional.of(Instant.ofEpochSecond(until)));
        MachineKey key = MachineKey.generate();
        try {
            return of(
                    key, certify(secret, key.pair().getPublic(), new GrantExtension(GrantExtension.Kind.TOKEN, grant)));
        } catch (SecretException e) {
            throw new IllegalStateException("cannot parse the generated token", e);
        }
    }

    /**
     * Issues a non-expiring certificate to a backend that is enrolling.
     *
     * @param publicKey the backend's key, as returned by {@link MachineKey#publicKey}
     * @param credential the ID used for revocation
     * @return the certificate data to pass to {@link #of}. The data is not secret
     * @throws IllegalArgumentException if the key or the claims are invalid
     */
    public static byte[] certify(ClusterSecret secret, String publicKey, Claims claims, String credential) {
        Grant grant = new Grant(Optional.of(Role.BACKEND), claims, Optional.of(Grant.FOREVER));
        return certify(
                secret,
                MachineKey.parsePublic(publicKey),
                new GrantExtension(GrantExtension.Kind.TOKEN, grant, credential));
    }

    private static byte[] certify(ClusterSecret secret, PublicKey key, GrantExtension extension) {
        Optional<String> broken = GrantExtension.broken(extension.grant().claims());
        if (broken.isPresent()) {
            throw new IllegalArgumentException("the token " + broken.get());
        }
        KeyPair authority = secret.authorityKey();
        byte[] der =
                CertificateWriter.der(new CertificateSigner(secret.authority().name(), authority.getPrivate())
                        .issue(key, Optional.of(extension)));
        if (der.length > GrantExtension.MAX_CERTIFICATE_BYTES) {
            throw new IllegalArgumentException(
                    "the token has too many domains and addresses; use wildcards and networks such as"
                            + " *.example.com and 10.0.0.0/24");
        }
        return ByteBuffer.allocate(P256.POINT_BYTES + der.length)
                .put(P256.point(authority.getPublic()))
                .put(der)
                .array();
    }

    /**
     * Creates the credential of an enrolled backend.
     *
     * @param certified the result of {@link #certify}
     * @throws SecretException if {@code certified} is malformed or belongs to a different key
     */
    public static JoinToken of(MachineKey key, byte[] certified) throws SecretException {
        return parse(encode(ByteBuffer.allocate(1 + P256.SCALAR_BYTES + certified.length)
                .put(VERSION)
                .put(P256.scalar(key.pair().getPrivate()))
                .put(certified)
                .array()));
    }

    /**
     * Parses a token from an untrusted source. Ignores white space in it.
     *
     * @throws SecretException if the text is not a token, or has a typing error. The message starts with {@code
     *     join-token:}
     */
    public static JoinToken parse(String text) throws SecretException {
        if (text.length() > MAX_CHARS) {
            throw refused("it has more than " + MAX_CHARS + " characters; is it the right file?");
        }
        String dense = text.replaceAll("\\s+", "");
        if (dense.isEmpty()) {
            throw refused("it is empty; run 'scrimp token create' on a load balancer to get a token");
        }
        if (dense.toLowerCase(Locale.ROOT).startsWith(ClusterSecret.PREFIX)) {
            throw refused("it is a cluster secret; set it as cluster-secret instead");
        }
        if (dense.startsWith(ClusterSecret.API_TOKEN_PREFIX)) {
            throw refused("it is a token for the admin API; 'scrimp token create --role backend' prints a join token");
        }
        if (Invitation.hasPrefix(dense)) {
            throw refused("it is an invitation; pass it to --join, or use the 'invitation' setting");
        }
        if (!dense.startsWith(PREFIX)) {
            throw refused("it does not begin with " + PREFIX + "; copy the exact output of 'scrimp token create'");
        }
        byte[] payload = CheckedBase64.decode(dense.substring(PREFIX.length()))
                .filter(bytes -> bytes.length > CERTIFICATE_AT)
                .orElseThrow(() -> refused(
                        "it is incomplete or contains a typing error; copy the exact output of 'scrimp token create'"));
        if (payload[0] != VERSION) {
            throw refused("it has version " + payload[0] + ", but this program reads version " + VERSION
                    + "; upgrade the older of the two members");
        }
        try {
            return read(dense, ByteBuffer.wrap(payload, 1, payload.length - 1));
        } catch (GeneralSecurityException e) {
            // The text passed the checksum test above, so the message does not suggest a typing error.
            throw refused("it is not a valid token from 'scrimp token create'");
        }
    }

    private static JoinToken read(String text, ByteBuffer payload) throws GeneralSecurityException {
        PrivateKey key = P256.privateKey(CheckedBase64.take(payload, P256.SCALAR_BYTES));
        ClusterAuthority authority = ClusterAuthority.of(P256.publicKey(CheckedBase64.take(payload, P256.POINT_BYTES)));
        X509Certificate certificate = CertificateWriter.read(CheckedBase64.take(payload, payload.remaining()));
        VerifiedMember proof = new ChainVerifier(List.of(authority)).verifyToken(certificate);
        if (!P256.belongTogether(key, certificate.getPublicKey())) {
            throw new GeneralSecurityException("the key does not match the certificate");
        }
        return new JoinToken(text, proof, authority, certificate, key);
    }

    /**
     * Returns the permissions stated in the token, for informing its holder. Do not rely on a check made on the
     * holder's machine for security; the load balancers enforce the permissions themselves.
     */
    public Grant grant() {
        return proof.grant();
    }

    public CredentialRef credential() {
        return proof.credential();
    }

    /** Returns the token's key pair. */
    public MachineKey key() {
        return new MachineKey(new KeyPair(certificate.getPublicKey(), key));
    }

    /** Returns a client with which the token's holder can enroll or renew its credential. */
    public EnrollmentClient enrollmentClient() {
        return new EnrollmentClient(key, certificate, List.of(authority));
    }

    /** Returns the token in plain text. It must not be logged or shown to anyone but the user who requested it. */
    public String reveal() {
        return text;
    }

    ClusterAuthority authority() {
        return authority;
    }

    X509Certificate certificate() {
        return certificate;
    }

    /**
     * Returns a signer that uses the token's private key. A process that joins with this token uses the signer to issue
     * its own certificate.
     */
    CertificateSigner signer() {
        return new CertificateSigner(certificate.getSubjectX500Principal(), key);
    }

    @Override
    public String toString() {
        return "JoinToken[masked]";
    }

    /** Adds prefix and checksum to a payload. */
    static String encode(byte[] payload) {
        return PREFIX + CheckedBase64.encode(payload);
    }

    private static SecretException refused(String why) {
        return new SecretException("join-token", why);
    }
}
