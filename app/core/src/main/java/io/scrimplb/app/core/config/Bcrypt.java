package io.scrimplb.app.core.config;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import java.nio.charset.StandardCharsets;

/** Makes and checks bcrypt hashes, as htpasswd and Caddy do. Both take long. Stateless. */
public final class Bcrypt {

    /** bcrypt ignores the rest of a password. */
    public static final int MAX_PASSWORD_BYTES = 72;

    /** About 0.1 s on a small machine. */
    private static final int COST = 10;

    private Bcrypt() {}

    /** @param password at most {@link #MAX_PASSWORD_BYTES} */
    public static String hash(byte[] password) {
        byte[] hash = BCrypt.with(BCrypt.Version.VERSION_2B, LongPasswordStrategies.none())
                .hash(COST, password);
        return new String(hash, StandardCharsets.US_ASCII);
    }

    /** @param password at most {@link #MAX_PASSWORD_BYTES} */
    public static boolean matches(byte[] password, String hash) {
        return BCrypt.verifyer(BCrypt.Version.VERSION_2B, LongPasswordStrategies.none())
                .verify(password, hash.getBytes(StandardCharsets.US_ASCII))
                .verified;
    }
}
