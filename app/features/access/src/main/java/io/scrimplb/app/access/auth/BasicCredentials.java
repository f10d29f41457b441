package io.scrimplb.app.access.auth;

import io.scrimplb.app.platform.config.settings.PasswordHashes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The user name and password from an {@code Authorization} header (RFC 7617). The password is kept as the raw bytes
 * that the client sent.
 */
final class BasicCredentials {

    static final String HEADER = "authorization";
    private static final String SCHEME = "basic ";

    /**
     * User names are truncated to this length, so that a request cannot tie up much memory while it waits for its
     * password check. Every valid name is shorter.
     */
    private static final int MAX_USER_BYTES = 1024;

    private final String user;
    private final byte[] password;

    private BasicCredentials(String user, byte[] password) {
        this.user = user;
        this.password = password;
    }

    /** Creates credentials from the fields of a login form. */
    static BasicCredentials of(String user, String password) {
        byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
        return new BasicCredentials(
                user, Arrays.copyOf(bytes, Math.min(bytes.length, PasswordHashes.MAX_CHECKED_BYTES)));
    }

    /**
     * Parses an {@code Authorization} header value. Returns null if the value is malformed or its scheme is not {@code
     * Basic}.
     */
    static @Nullable BasicCredentials parse(String value) {
        if (!value.regionMatches(true, 0, SCHEME, 0, SCHEME.length())) {
            return null;
        }
        byte[] pair;
        try {
            pair = Base64.getDecoder().decode(value.substring(SCHEME.length()).strip());
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
        for (int colon = 0; colon < pair.length; colon++) {
            if (pair[colon] == ':') {
                return new BasicCredentials(
                        new String(pair, 0, Math.min(colon, MAX_USER_BYTES), StandardCharsets.UTF_8),
                        Arrays.copyOfRange(
                                pair, colon + 1, Math.min(pair.length, colon + 1 + PasswordHashes.MAX_CHECKED_BYTES)));
            }
        }
        return null;
    }

    String user() {
        return user;
    }

    byte[] password() {
        return password;
    }
}
