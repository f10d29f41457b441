package io.scrimplb.membership.trust;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's shared secret: either a generated secret or a passphrase. Immutable. The {@link #toString()} method
 * does not reveal the secret.
 *
 * <p>A generated secret consists of the prefix {@code scrimp-secret-}, 26 base-32 characters (130 bits) and a
 * four-character checksum; see {@link CheckedBase32}. Text that starts with something resembling this prefix must be a
 * valid generated secret. This keeps a mistyped secret from being accepted as a passphrase.
 */
public final class ClusterSecret {
    static final String PREFIX = "scrimp-secret-";
    /**
     * The prefix of admin API tokens. This class uses it to reject an API token that is supplied as the cluster secret
     * by mistake.
     */
    public static final String API_TOKEN_PREFIX = "scrimp-api-";
    /** Length of the key that is derived from a human-chosen secret. */
    private static final int STRETCHED_BYTES = 32;

    private static final int ITERATIONS = 200_000;
    /**
     * The salt for key stretching. It must be fixed, because members have to derive the same key before they can
     * communicate.
     *
     * <p>An attacker could therefore precompute one table of guesses for all Scrimp LB clusters. This is why short
     * secrets are rejected and generated secrets are recommended.
     */
    private static final String STRETCHING_SALT = "scrimp-lb cluster-secret v1";

    private static final String KEY_SALT = "scrimp-lb keys v1";
    private static final int KEY_BYTES = 32;
    private static final int RANDOM_CHARS = 26;
    private static final int BODY_CHARS = RANDOM_CHARS + CheckedBase32.CHECK_CHARS;
    private static final int MAX_CHARS = 1024;
    private static final String ADVICE = "; generate a strong secret with 'scrimp config secret'";

    private final String text;
    private final boolean generated;

    /** The cached result of the slow key stretching; null until first use. */
    private volatile byte @Nullable [] stretched;

    private volatile @Nullable KeyPair authorityKey;

    private volatile @Nullable String fingerprint;

    private ClusterSecret(String text, boolean generated) {
        this.text = text;
        this.generated = generated;
    }

    /** Creates a random secret of 130 bits, with a recognisable prefix and a checksum against typing errors. */
    public static ClusterSecret generate() {
        SecureRandom random = new SecureRandom();
        int[] symbols =
                IntStream.generate(() -> random.nextInt(32)).limit(RANDOM_CHARS).toArray();
        return new ClusterSecret(PREFIX + CheckedBase32.encode(symbols), true);
    }

    /**
     * Parses a generated secret or a passphrase, ignoring surrounding white space. A passphrase is case-sensitive and
     * needs at least 20 characters. It is normalized to Unicode NFC (RFC 8265, 4.2).
     *
     * @param allowWeak whether to accept a short or predictable passphrase
     * @throws SecretException if the secret is empty, weak or mistyped. The message starts with {@code cluster-secret:}
     */
    public static ClusterSecret parse(String text, boolean allowWeak) throws SecretException {
        String stripped = text.strip();
        if (stripped.isEmpty()) {
            throw refused("it is empty" + ADVICE);
        }
        if (stripped.length() > MAX_CHARS) {
            throw refused("it has more than " + MAX_CHARS + " characters; is it the right file?");
        }
        if (stripped.codePoints().anyMatch(Character::isISOControl)) {
            throw refused("it contains a line break or another control character; is it the right file?");
        }
        String lower = stripped.toLowerCase(Locale.ROOT);
        if (lower.startsWith(JoinToken.PREFIX)) {
            throw refused("it is a join token; set it as join-token instead");
        }
        if (Invitation.hasPrefix(lower)) {
            throw refused("it is an invitation; pass it to --join, or use the 'invitation' setting");
        }
        if (lower.startsWith(API_TOKEN_PREFIX)) {
            throw refused("it is a token for the admin API" + ADVICE);
        }
        Optional<String> body = body(stripped);
        if (body.isPresent() && lower.length() == PREFIX.length() + BODY_CHARS && lower.startsWith(PREFIX)) {
            return new ClusterSecret(PREFIX + body.get(), true);
        }
        // Text with a valid checksum or with our prefix is probably a generated secret that was mistyped. Reject it
        // rather than treat it as a passphrase chosen by the user.
        if (body.isPresent() || resemblesPrefix(lower)) {
            throw refused("it contains a typing error; copy the exact output of 'scrimp config secret', which is "
                    + PREFIX + " and " + BODY_CHARS + " characters");
        }
        String own = Normalizer.normalize(stripped, Normalizer.Form.NFC);
        Optional<String> weakness = SecretStrength.weakness(own);
        if (weakness.isPresent() && !allowWeak) {
            throw refused(
                    "it is weak: it " + weakness.get() + ADVICE + ", or set allow-weak-secret to accept a weak one");
        }
        return new ClusterSecret(own, false);
    }

    /** Returns the secret in plain text. It must not be logged or shown to anyone but the user who requested it. */
    public String reveal() {
        return text;
    }

    /**
     * Returns the input for key derivation. A human-chosen secret is stretched with PBKDF2 and HMAC-SHA-256 (RFC 8018,
     * 5.2), which takes up to half a second. A generated secret cannot be guessed and is used directly.
     */
    byte[] keyingMaterial() {
        if (generated) {
            return text.getBytes(StandardCharsets.US_ASCII);
        }
        byte[] known = stretched;
        if (known == null) {
            known = stretched();
            stretched = known;
        }
        return known.clone();
    }

    /**
     * Derives a key from the secret. A passphrase first goes through a deliberately slow hash, so even an attacker who
     * obtains the key can test passphrase guesses only slowly.
     *
     * @param purpose a label; different labels yield independent keys
     */
    public byte[] deriveKey(String purpose) {
        return Hkdf.derive(KEY_SALT, keyingMaterial(), purpose, KEY_BYTES);
    }

    /**
     * Returns the fingerprint of the CA derived from this secret, as it appears in {@code CredentialRef.authority}. The
     * first call takes up to half a second.
     */
    public String fingerprint() {
        String known = fingerprint;
        if (known == null) {
            known = authority().fingerprint();
            fingerprint = known;
        }
        return known;
    }

    KeyPair authorityKey() {
        KeyPair known = authorityKey;
        if (known == null) {
            known = CertificateSigner.authorityKey(this);
            authorityKey = known;
        }
        return known;
    }

    ClusterAuthority authority() {
        return ClusterAuthority.of(authorityKey().getPublic());
    }

    private byte[] stretched() {
        PBEKeySpec spec = new PBEKeySpec(
                text.toCharArray(),
                STRETCHING_SALT.getBytes(StandardCharsets.US_ASCII),
                ITERATIONS,
                STRETCHED_BYTES * Byte.SIZE);
        try {
            return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(spec)
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support PBKDF2WithHmacSHA256", e);
        } finally {
            spec.clearPassword();
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ClusterSecret that
                && MessageDigest.isEqual(
                        text.getBytes(StandardCharsets.UTF_8), that.text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return "ClusterSecret[masked]";
    }

    /** Returns whether the text starts with {@code scrimp-secret-}, allowing up to two wrong characters. */
    private static boolean resemblesPrefix(String lower) {
        int different = 0;
        for (int i = 0; i < PREFIX.length(); i++) {
            if (i >= lower.length() || lower.charAt(i) != PREFIX.charAt(i)) {
                different++;
            }
        }
        return different <= 2;
    }

    private static Optional<String> body(String text) {
        return text.length() < BODY_CHARS
                ? Optional.empty()
                : CheckedBase32.canonical(text.substring(text.length() - BODY_CHARS));
    }

    private static SecretException refused(String why) {
        return new SecretException("cluster-secret", why);
    }
}
