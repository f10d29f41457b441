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
 * The secret that all members of a cluster share. {@link #toString()} does not show it. Immutable.
 *
 * <p>A generated secret is {@code scrimp-secret-}, 26 characters of base 32 (130 bits) and four check characters; see
 * {@link CheckedBase32} for the typing errors that they detect. A typing error in the prefix is also detected, so that
 * the text does not pass for a secret that a person chose.
 */
public final class ClusterSecret {
    static final String PREFIX = "scrimp-secret-";
    /** Begin of the tokens for the admin API, so that none is taken for a secret. */
    public static final String API_TOKEN_PREFIX = "scrimp-api-";
    /** Length of {@link #keyingMaterial()} for a secret that a person chose. */
    private static final int STRETCHED_BYTES = 32;

    private static final int ITERATIONS = 200_000;
    /**
     * Fixed, because the secret is all that members share before they connect: there is no place for a random salt. It
     * names the product, so a table of guesses for other products is useless. One table would still work for all
     * clusters of this product. That is why short secrets are refused and generated ones are recommended.
     */
    private static final String STRETCHING_SALT = "scrimp-lb cluster-secret v1";

    private static final String KEY_SALT = "scrimp-lb keys v1";
    private static final int KEY_BYTES = 32;
    private static final int RANDOM_CHARS = 26;
    private static final int BODY_CHARS = RANDOM_CHARS + CheckedBase32.CHECK_CHARS;
    private static final int MAX_CHARS = 1024;
    private static final String CURE = "; generate a strong secret with 'scrimp secret'";

    private final String text;
    private final boolean generated;

    /** The result of {@link #stretched}, because it takes so long; null before the first use. */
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
     * Parses a generated secret, or one of 20 or more characters that a person chose. Ignores white space around it. In
     * a secret that a person chose, the Unicode normal form does not matter (NFC, as in RFC 8265, 4.2), but upper and
     * lower case do.
     *
     * @param allowWeak whether to accept shorter and patterned secrets
     * @throws SecretException if the secret is empty, weak, or a generated one with a typing error. The message starts
     *     with {@code cluster-secret:}
     */
    public static ClusterSecret parse(String text, boolean allowWeak) throws SecretException {
        String stripped = text.strip();
        if (stripped.isEmpty()) {
            throw refused("it is empty" + CURE);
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
        if (Invitation.isMeant(lower)) {
            throw refused("it is an invitation; pass it to --join, or set it as invitation");
        }
        if (lower.startsWith(API_TOKEN_PREFIX)) {
            throw refused("it is a token for the admin API" + CURE);
        }
        Optional<String> body = body(stripped);
        if (body.isPresent() && lower.length() == PREFIX.length() + BODY_CHARS && lower.startsWith(PREFIX)) {
            return new ClusterSecret(PREFIX + body.get(), true);
        }
        // Valid check characters after a wrong prefix are no coincidence: one text in a million has them.
        if (body.isPresent() || resemblesPrefix(lower)) {
            throw refused("it contains a typing error; copy the exact output of 'scrimp secret', which is " + PREFIX
                    + " and " + BODY_CHARS + " characters");
        }
        String own = Normalizer.normalize(stripped, Normalizer.Form.NFC);
        Optional<String> weakness = SecretStrength.weakness(own);
        if (weakness.isPresent() && !allowWeak) {
            throw refused("it is weak: it " + weakness.get() + CURE + ", or allow it with allow-weak-secret");
        }
        return new ClusterSecret(own, false);
    }

    /** The secret as text. Only for the person who asked for a new one. */
    public String reveal() {
        return text;
    }

    /**
     * The input for key derivation. For a secret that a person chose, this is PBKDF2 with HMAC-SHA-256 (RFC 8018, 5.2),
     * which takes up to half a second. A generated secret cannot be guessed and is used as it is.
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
     * A key for something else than the certificates of the members. Who sees what was made with it can guess the secret
     * only as slowly as somebody who recorded a handshake.
     *
     * @param purpose different purposes give independent keys
     */
    public byte[] deriveKey(String purpose) {
        return Hkdf.derive(KEY_SALT, keyingMaterial(), purpose, KEY_BYTES);
    }

    /** As {@link CredentialRef#authority} of everything that is signed with this secret. The first call takes up to half a second. */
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

    /** Whether the text starts with the prefix, except for at most two wrong characters. */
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
