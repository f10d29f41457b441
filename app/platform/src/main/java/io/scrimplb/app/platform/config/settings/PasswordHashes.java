package io.scrimplb.app.platform.config.settings;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import org.apache.commons.codec.digest.Md5Crypt;

/**
 * Creates bcrypt hashes, and verifies both bcrypt hashes and the MD5-based hashes that htpasswd creates by default.
 * All operations are too slow for an event loop. Stateless.
 */
public final class PasswordHashes {

    /** bcrypt ignores any bytes of a password beyond this length. */
    public static final int MAX_PASSWORD_BYTES = 72;

    /**
     * Submitted passwords are truncated to this length, because the cost of an {@code $apr1$} hash grows with the
     * password. Neither htpasswd nor OpenSSL hashes a longer password.
     */
    public static final int MAX_CHECKED_BYTES = 256;

    public static final String APR1_PREFIX = "$apr1$";

    /** Hashing at this cost takes about 0.1 s on a small machine. */
    private static final int COST = 10;

    private PasswordHashes() {}

    /**
     * Hashes a password.
     *
     * @param password at most {@link #MAX_PASSWORD_BYTES} bytes
     */
    public static String hash(byte[] password) {
        byte[] hash = BCrypt.with(BCrypt.Version.VERSION_2B, LongPasswordStrategies.none())
                .hash(COST, password);
        return new String(hash, StandardCharsets.US_ASCII);
    }

    /**
     * Returns whether a password matches a hash.
     *
     * @param password at most {@link #MAX_CHECKED_BYTES} bytes
     * @param hash a hash that {@link AuthSchema#HASH} accepts
     */
    public static boolean matches(byte[] password, String hash) {
        byte[] expected = hash.getBytes(StandardCharsets.US_ASCII);
        if (hash.startsWith(APR1_PREFIX)) {
            // The library overwrites the password that it is given.
            String actual = Md5Crypt.apr1Crypt(password.clone(), hash.substring(0, hash.lastIndexOf('$')));
            return MessageDigest.isEqual(expected, actual.getBytes(StandardCharsets.US_ASCII));
        }
        return BCrypt.verifyer(BCrypt.Version.VERSION_2B, LongPasswordStrategies.none())
                .verify(Arrays.copyOf(password, Math.min(password.length, MAX_PASSWORD_BYTES)), expected)
                .verified;
    }
}
