package io.scrimplb.app.core.config;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import java.nio.charset.StandardCharsets;

/** Creates and verifies bcrypt hashes compatible with htpasswd and Caddy. Both operations are slow. Stateless. */
public final class Bcrypt {

    /** bcrypt ignores any bytes of a password beyond this length. */
    public static final int MAX_PASSWORD_BYTES = 72;

    /** Hashing at this cost takes about 0.1 s on a small machine. */
    private static final int COST = 10;

    private Bcrypt() {}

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
     * @param password at most {@link #MAX_PASSWORD_BYTES} bytes
     */
    public static boolean matches(byte[] password, String hash) {
        return BCrypt.verifyer(BCrypt.Version.VERSION_2B, LongPasswordStrategies.none())
                .verify(password, hash.getBytes(StandardCharsets.US_ASCII))
                .verified;
    }
}
