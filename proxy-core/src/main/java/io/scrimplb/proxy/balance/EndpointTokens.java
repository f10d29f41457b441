package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.spec.CookieSpec;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Generates the tokens that identify endpoints in sticky cookies. A token is an HMAC-SHA256 of the application name and
 * endpoint address, truncated to 128 bits. It reveals neither value and cannot be forged without the secret. Proxies
 * with the same secret generate the same tokens. Thread-safe.
 */
public final class EndpointTokens {
    private static final String ALGORITHM = "HmacSHA256";
    private static final int BYTES = 16;

    /**
     * An instance with a publicly known key. Its tokens can be forged, but a forged token only lets a client choose an
     * endpoint.
     */
    public static final EndpointTokens OPEN = new EndpointTokens("scrimp");

    private final String secret;
    private final int levelsBelow;

    /** @param secret the HMAC key, which must not be empty */
    public EndpointTokens(String secret) {
        this(secret, 0);
    }

    private EndpointTokens(String secret, int levelsBelow) {
        this.levelsBelow = levelsBelow;
        this.secret = secret;
    }

    /**
     * Returns an instance for use in a tree of load balancers, where each level needs its own cookie name. The secret
     * stays the same.
     *
     * @param levels the number of load balancer levels between this proxy and the application
     */
    public EndpointTokens above(int levels) {
        return levels == levelsBelow ? this : new EndpointTokens(secret, levels);
    }

    /**
     * Returns the cookie name for this level of a load balancer tree. Each level selects endpoints independently and
     * needs its own cookie.
     */
    public String cookieOf(String application, CookieSpec spec) {
        String name = spec.name().orElse(cookie(application));
        return levelsBelow == 0 ? name : name + '~' + levelsBelow;
    }

    /** Returns the default name of an application's sticky cookie. */
    public static String cookie(String application) {
        return "scrimp-" + application;
    }

    /**
     * Returns the endpoint's token as 22 base64url characters. The ID of the endpoint's cluster member is not part of
     * the token, so that cookies stay valid when the member restarts with a new ID.
     */
    String of(EndpointKey endpoint) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), ALGORITHM));
            String signed = endpoint.upstream() + ' ' + Endpoint.label(endpoint.address());
            byte[] signature = mac.doFinal(signed.getBytes(StandardCharsets.UTF_8));
            return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(signature, BYTES));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support " + ALGORITHM, e);
        }
    }
}
