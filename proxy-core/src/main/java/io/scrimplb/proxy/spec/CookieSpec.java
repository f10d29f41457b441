package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The settings of the sticky session cookie (RFC 6265, 4.1). The constructor throws {@link IllegalArgumentException} if
 * a value contains invalid characters.
 *
 * @param name the cookie name; defaults to {@code scrimp-} followed by the application name
 * @param domain the domain; if empty, the cookie applies only to the requested host
 * @param maxAge the lifetime; if empty, the cookie lasts until the browser closes
 * @param secure whether to set {@code Secure}; by default, it is set for TLS clients and where browsers require it
 */
public record CookieSpec(
        Optional<String> name,
        String path,
        Optional<String> domain,
        Optional<Duration> maxAge,
        SameSite sameSite,
        Optional<Boolean> secure,
        boolean httpOnly) {
    /** The pattern that the name, path and domain must match. */
    public static final Pattern TEXT = Pattern.compile("[A-Za-z0-9._~%/-]{1,256}");

    public static final CookieSpec DEFAULT = new CookieSpec(
            Optional.empty(), "/", Optional.empty(), Optional.empty(), SameSite.LAX, Optional.empty(), true);

    /** Controls whether browsers send the cookie with cross-site requests. */
    public enum SameSite {
        LAX,
        STRICT,
        NONE
    }

    public CookieSpec {
        if (!Stream.of(name, Optional.of(path), domain)
                .flatMap(Optional::stream)
                .allMatch(TEXT.asMatchPredicate())) {
            throw new IllegalArgumentException("a cookie's name, path and domain must match " + TEXT);
        }
    }

    /** Returns the {@code Set-Cookie} attributes, except {@code Secure}. */
    public String attributes() {
        String site = switch (sameSite) {
            case LAX -> "Lax";
            case STRICT -> "Strict";
            case NONE -> "None";
        };
        return "; Path=" + path + domain.map(host -> "; Domain=" + host).orElse("")
                + maxAge.map(age -> "; Max-Age=" + age.toSeconds()).orElse("") + (httpOnly ? "; HttpOnly" : "")
                + "; SameSite=" + site;
    }

    /** Returns whether to set the {@code Secure} attribute, given whether the client uses TLS. */
    public boolean isSecure(boolean tls) {
        return secure.orElse(tls || sameSite == SameSite.NONE);
    }
}
