package io.scrimplb.app.platform.admin;

import io.scrimplb.io.Sha256;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.trust.ClusterSecret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Optional;

/**
 * Signs and verifies admin API tokens. All members that have the cluster secret derive the same key, so they can verify
 * a token without storing a list of tokens. The join tokens of backends are signed with a different key, so the two
 * kinds are not interchangeable.
 *
 * <p>A token consists of the prefix {@code scrimp-api-}, the {@linkplain ApiToken#toJson() payload}, a dot, and the
 * HMAC-SHA-256 of everything before the dot. The payload and the HMAC are encoded in unpadded base64url (RFC 4648, 5).
 * Immutable.
 */
public final class ApiTokenKey {
    static final String PREFIX = ClusterSecret.API_TOKEN_PREFIX;
    /**
     * Maximum token length. Some proxies and clients allow only 8 KiB of headers in total, and the token must leave
     * room for other headers.
     */
    static final int MAX_CHARS = 4_000;

    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final byte[] key;

    private final String authority;

    private ApiTokenKey(byte[] key, String authority) {
        this.authority = authority;
        this.key = key;
    }

    /** Derives the key from the cluster secret. This takes up to half a second for a human-chosen secret. */
    public static ApiTokenKey of(ClusterSecret secret) {
        return new ApiTokenKey(secret.deriveKey("tokens for the admin API"), secret.fingerprint());
    }

    /**
     * Signs the token and returns its text form.
     *
     * @throws IllegalArgumentException if the token is too long for a header; the message is meant for the operator
     */
    public String sign(ApiToken token) {
        String content = PREFIX + BASE64.encodeToString(token.toJson());
        String text = content + "." + mac(content);
        if (text.length() > MAX_CHARS) {
            throw new IllegalArgumentException(
                    "the token has too many domains, ports and addresses; use wildcards and ranges, such"
                            + " as *.example.com and 8000-8999");
        }
        return text;
    }

    /**
     * Returns the payload of a token if it was signed with this key. Expiry is not checked.
     *
     * @param text the token as sent by an untrusted client
     */
    Optional<ApiToken> verify(String text) {
        int dot = text.lastIndexOf('.');
        if (!text.startsWith(PREFIX) || dot < PREFIX.length() || text.length() > MAX_CHARS) {
            return Optional.empty();
        }
        String content = text.substring(0, dot);
        // Compare in constant time, so that the MAC cannot be guessed byte by byte.
        if (!MessageDigest.isEqual(bytes(mac(content)), bytes(text.substring(dot + 1)))) {
            return Optional.empty();
        }
        try {
            return Optional.of(ApiToken.fromJson(Base64.getUrlDecoder().decode(content.substring(PREFIX.length()))));
        } catch (IOException | IllegalArgumentException newerVersion) {
            return Optional.empty();
        }
    }

    /**
     * Returns a non-secret ID for a token that this key has signed. The ID is the first 128 bits of the token's SHA-256
     * hash.
     */
    CredentialRef credentialOf(String text) {
        return new CredentialRef(Sha256.hex(bytes(text)).substring(0, 32), authority);
    }

    private String mac(String content) {
        return BASE64.encodeToString(Sha256.hmac(key).doFinal(bytes(content)));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return "ApiTokenKey[masked]";
    }
}
