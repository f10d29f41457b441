package io.scrimplb.app.core.admin;

import io.scrimplb.app.core.certificates.JdkCrypto;
import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.trust.ClusterSecret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Signs tokens for the admin API, and checks them. All members with the cluster secret derive the same key from it, so
 * they accept a token without a list of tokens. The join tokens of backends are signed with another key, and neither
 * kind can be used as the other.
 *
 * <p>The text is {@code scrimp-api-}, the {@linkplain ApiToken#toJson() content} in base64url (RFC 4648, 5) without
 * padding, a dot, and in base64url the HMAC-SHA-256 of everything before the dot. Immutable.
 */
public final class ApiTokenKey {
    static final String PREFIX = ClusterSecret.API_TOKEN_PREFIX;
    /** Longest token. Leaves room for other headers, also in proxies and clients that allow 8 KiB for all of them. */
    static final int MAX_CHARS = 4_000;

    private static final String HMAC = "HmacSHA256";
    private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    private final SecretKeySpec key;

    private final String authority;

    private ApiTokenKey(SecretKeySpec key, String authority) {
        this.authority = authority;
        this.key = key;
    }

    /** Takes up to half a second if a person chose the secret. */
    public static ApiTokenKey of(ClusterSecret secret) {
        return new ApiTokenKey(
                new SecretKeySpec(secret.deriveKey("tokens for the admin API"), HMAC), secret.fingerprint());
    }

    /**
     * The token as text.
     *
     * @throws IllegalArgumentException if it is too long for a header; the message is for the operator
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
     * What a token says, if it was signed with this key. It may have expired.
     *
     * @param text from an untrusted client
     */
    Optional<ApiToken> verify(String text) {
        int dot = text.lastIndexOf('.');
        if (!text.startsWith(PREFIX) || dot < PREFIX.length() || text.length() > MAX_CHARS) {
            return Optional.empty();
        }
        String content = text.substring(0, dot);
        // Takes the same time wherever they differ, so that the code cannot be guessed byte by byte.
        if (!MessageDigest.isEqual(bytes(mac(content)), bytes(text.substring(dot + 1)))) {
            return Optional.empty();
        }
        try {
            return Optional.of(ApiToken.fromJson(Base64.getUrlDecoder().decode(content.substring(PREFIX.length()))));
        } catch (IOException | IllegalArgumentException newerVersion) {
            return Optional.empty();
        }
    }

    /** Names a token of this key by 128 bits of its SHA-256, from which nobody can get the token. */
    CredentialRef credentialOf(String text) {
        return new CredentialRef(HexFormat.of().formatHex(JdkCrypto.sha256(bytes(text)), 0, 16), authority);
    }

    private String mac(String content) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(key);
            return BASE64.encodeToString(mac.doFinal(bytes(content)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK has no " + HMAC, e);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return "ApiTokenKey[masked]";
    }
}
