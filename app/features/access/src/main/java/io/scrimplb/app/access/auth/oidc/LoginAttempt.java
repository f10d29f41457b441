package io.scrimplb.app.access.auth.oidc;

import io.scrimplb.io.Sha256;
import io.scrimplb.proxy.http.RequestPath;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of an OpenID Connect login in progress. The load balancer encrypts this record and sends it to the provider
 * in the {@code state} parameter. The provider returns the parameter in its callback. The record is valid only for the
 * browser that started the login.
 *
 * @param verifier the PKCE code verifier (RFC 7636)
 * @param created the start time in seconds since the epoch
 * @param origin the scheme, host and port that the browser requested
 * @param target the path and query to return to; begins with a slash
 * @param groups hash codes of the user groups that may access the requested page. If the user has more groups than fit
 *     in the session cookie, these get priority; see {@link Session}
 */
public record LoginAttempt(String verifier, long created, String origin, String target, List<Integer> groups) {

    /** How long the user has to complete the login at the provider. */
    public static final Duration LIFETIME = Duration.ofHours(1);

    /**
     * Maximum length of the return target, which is the path and query to open after the login. The target is embedded
     * in the login URL, and providers limit the length of that URL.
     */
    private static final int MAX_TARGET_CHARS = 1200;

    private static final SecureRandom RANDOM = new SecureRandom();
    static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

    public LoginAttempt {
        groups = List.copyOf(groups);
    }

    /**
     * Starts a login attempt. Afterwards, the user returns to {@code target}, a path and query. If the target is too
     * long, its query is dropped. If the path alone is too long, the user returns to "/".
     */
    public static LoginAttempt begin(String origin, String target, List<String> groups, long now) {
        String encoded = RequestPath.encodeNonAscii(target);
        String kept = encoded.length() <= MAX_TARGET_CHARS ? encoded : encoded.split("\\?", 2)[0];
        boolean usable = kept.startsWith("/") && kept.length() <= MAX_TARGET_CHARS;
        return new LoginAttempt(randomText(), now, origin, usable ? kept : "/", hashes(groups));
    }

    /** Returns 256 random bits encoded as 43 characters. */
    public static String randomText() {
        return BASE64.encodeToString(randomBytes(32));
    }

    static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    static List<Integer> hashes(List<String> groups) {
        return groups.stream().map(String::hashCode).toList();
    }

    /**
     * Returns the URL to which the user returns after logging in. The URL is absolute, so that a path such as {@code
     * //evil.example} cannot send the user to another host.
     */
    public String page() {
        return origin + target;
    }

    String challenge() {
        return digest(verifier);
    }

    String nonce() {
        return digest("nonce " + verifier);
    }

    private static String digest(String text) {
        return BASE64.encodeToString(Sha256.hash(text.getBytes(StandardCharsets.US_ASCII)));
    }

    String encode() {
        return Stream.concat(
                        Stream.of(verifier, Long.toString(created), origin, target),
                        groups.stream().map(hash -> Integer.toString(hash, Character.MAX_RADIX)))
                .collect(Collectors.joining("\n"));
    }

    static LoginAttempt decode(String text) {
        List<String> lines = List.of(text.split("\n", -1));
        return new LoginAttempt(
                lines.get(0),
                Long.parseLong(lines.get(1)),
                lines.get(2),
                lines.get(3),
                lines.stream()
                        .skip(4)
                        .map(hash -> Integer.parseInt(hash, Character.MAX_RADIX))
                        .toList());
    }
}
