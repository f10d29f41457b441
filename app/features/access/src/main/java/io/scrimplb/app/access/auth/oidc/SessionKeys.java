package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.io.Sha256;
import io.scrimplb.membership.trust.ClusterSecret;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the OIDC sessions and login attempts of one login service with AES-GCM. Immutable.
 *
 * <p>All load balancers derive the same key from the cluster secret and the service's settings. Changing the service's
 * name, issuer, client ID, client secret or trust in addresses invalidates existing sessions. Backends that joined with a token lack the
 * cluster secret and cannot derive the key.
 */
public final class SessionKeys {

    /**
     * The minimum length of the OIDC client secret when no cluster secret is set. Session cookies then depend on the
     * client secret alone, so guessing it lets an attacker forge sessions.
     */
    public static final int MIN_CLIENT_SECRET_CHARS = 20;

    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;

    /** The first key is used for encryption, and all keys are tried for decryption. */
    private final List<SecretKeySpec> keys;

    private SessionKeys(List<SecretKeySpec> keys) {
        this.keys = keys;
    }

    /**
     * Derives the keys, or returns null if no sufficiently strong secret is available.
     *
     * @param secrets the secrets that the cluster accepts, current secret first; empty if the cluster has no secret
     */
    public static @Nullable SessionKeys of(String login, LoginConfig.Oidc config, List<ClusterSecret> secrets) {
        String clientSecret = config.clientSecret().orElse("");
        if (secrets.isEmpty() && clientSecret.length() < MIN_CLIENT_SECRET_CHARS) {
            return null;
        }
        // The number is the version of the session format. Increment it when the format changes. Each version derives a
        // different key, so incompatible cookies are rejected instead of misread. Version 3 marks private accounts,
        // which only Google has.
        int version = LoginConfig.Oidc.isGoogle(config.issuer()) ? 3 : 2;
        String purpose = String.join(
                        "\n",
                        "login sessions " + version,
                        login,
                        config.issuer().toString(),
                        config.clientId(),
                        clientSecret)
                + (config.trustsEmails() ? "\ntrusts e-mail addresses" : "");
        Stream<byte[]> keys = secrets.isEmpty()
                ? Stream.of(Sha256.hash(purpose))
                : secrets.stream().map(secret -> secret.deriveKey(purpose));
        return new SessionKeys(keys.map(key -> new SecretKeySpec(key, "AES")).toList());
    }

    /**
     * Encrypts a session for storage in a cookie.
     *
     * @param site the scheme and host to which the session is restricted
     */
    public String seal(Session session, String site) {
        return seal(session.encode(), "session " + site);
    }

    /**
     * Encrypts a login attempt for use in the {@code state} parameter.
     *
     * @param browser a secret stored in a cookie. Decryption needs it too, so no other browser can finish the login
     */
    public String seal(LoginAttempt attempt, String site, String browser) {
        return seal(attempt.encode(), "attempt " + site + " " + browser);
    }

    /** Decrypts a session, or returns null if it was not sealed for this site. Does not check expiry. */
    public @Nullable Session session(String sealed, String site) {
        String text = open(sealed, "session " + site);
        return text == null ? null : Session.decode(text);
    }

    /**
     * Decrypts a login attempt. Returns null unless it was encrypted with the same {@code site} and {@code browser}
     * values. The caller must check whether the attempt has expired.
     */
    public @Nullable LoginAttempt attempt(String sealed, String site, String browser) {
        String text = open(sealed, "attempt " + site + " " + browser);
        return text == null ? null : LoginAttempt.decode(text);
    }

    private String seal(String text, String context) {
        byte[] nonce = LoginAttempt.randomBytes(NONCE_BYTES);
        try {
            byte[] encrypted = cipher(Cipher.ENCRYPT_MODE, keys.get(0), nonce, context)
                    .doFinal(text.getBytes(StandardCharsets.UTF_8));
            return LoginAttempt.BASE64.encodeToString(ByteBuffer.allocate(NONCE_BYTES + encrypted.length)
                    .put(nonce)
                    .put(encrypted)
                    .array());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support AES-GCM", e);
        }
    }

    private @Nullable String open(String sealed, String context) {
        byte[] bytes;
        try {
            bytes = Base64.getUrlDecoder().decode(sealed);
        } catch (IllegalArgumentException notBase64) {
            return null;
        }
        if (bytes.length <= NONCE_BYTES + TAG_BITS / Byte.SIZE) {
            return null;
        }
        for (SecretKeySpec key : keys) {
            try {
                Cipher cipher = cipher(Cipher.DECRYPT_MODE, key, bytes, context);
                return new String(
                        cipher.doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES), StandardCharsets.UTF_8);
            } catch (GeneralSecurityException notOfThisKey) {
                // Try the next key, which is derived from the previous secret.
            }
        }
        return null;
    }

    /** @param nonce an array whose first bytes are the nonce */
    private static Cipher cipher(int mode, SecretKeySpec key, byte[] nonce, String context)
            throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(TAG_BITS, nonce, 0, NONCE_BYTES));
        cipher.updateAAD(context.getBytes(StandardCharsets.UTF_8));
        return cipher;
    }
}
