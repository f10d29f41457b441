package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.endpoint.Endpoint;
import io.scrimplb.proxy.endpoint.EndpointKey;
import io.scrimplb.proxy.spec.CookieSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Names for endpoints in cookies. A name is a signature of the application and the address (HMAC-SHA256, 128 bits), so it shows neither,
 * and nobody without the secret can make one. All proxies with the same secret use the same names. Thread-safe.
 */
public final class EndpointTokens {
    private static final String ALGORITHM = "HmacSHA256";
    private static final int BYTES = 16;

    /** Anybody can make these names who knows the addresses of the endpoints. That only lets clients choose their endpoint. */
    public static final EndpointTokens OPEN = new EndpointTokens("scrimp");

    private final String secret;
    private final int levelsBelow;

    /** @param secret not empty */
    public EndpointTokens(String secret) {
        this(secret, 0);
    }

    private EndpointTokens(String secret, int levelsBelow) {
        this.levelsBelow = levelsBelow;
        this.secret = secret;
    }

    /** The same names for an upstream with so many levels of load balancers below it. */
    public EndpointTokens above(int levels) {
        return levels == levelsBelow ? this : new EndpointTokens(secret, levels);
    }

    /** Name of the cookie at this level. Each level of a tree chooses for itself, so each needs a cookie of its own. */
    public String cookieOf(String application, CookieSpec spec) {
        String name = spec.name().orElse(cookie(application));
        return levelsBelow == 0 ? name : name + '~' + levelsBelow;
    }

    /** Name of the cookie that contains the name of an application's endpoint. */
    public static String cookie(String application) {
        return "scrimp-" + UpstreamSpec.localName(application);
    }

    /** 22 letters, digits, {@code -} and {@code _}. Does not depend on the member, which gets a new id when it restarts. */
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
