package io.scrimplb.proxy.spec;

import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The cookie that keeps a client at its endpoint (RFC 6265, 4.1). The constructor throws {@link IllegalArgumentException} for a text that
 * a cookie cannot contain.
 *
 * @param name empty for {@code scrimp-} and the application's name
 * @param domain empty for only the host of the request
 * @param maxAge empty to keep it until the browser closes
 * @param secure empty to set it for clients that use TLS, and where browsers demand it
 */
public record CookieSpec(
        Optional<String> name,
        String path,
        Optional<String> domain,
        Optional<Duration> maxAge,
        SameSite sameSite,
        Optional<Boolean> secure,
        boolean httpOnly) {
    /** What name, path and domain may consist of. */
    public static final Pattern TEXT = Pattern.compile("[A-Za-z0-9._~%/-]{1,256}");

    public static final CookieSpec DEFAULT = new CookieSpec(
            Optional.empty(), "/", Optional.empty(), Optional.empty(), SameSite.LAX, Optional.empty(), true);

    /** Whether browsers send it with requests that other sites cause. */
    public enum SameSite {
        LAX,
        STRICT,
        NONE
    }

    public CookieSpec {
        if (!Stream.of(name, Optional.of(path), domain)
                .flatMap(Optional::stream)
                .allMatch(TEXT.asMatchPredicate())) {
            throw new IllegalArgumentException("name, path and domain of a cookie must match " + TEXT);
        }
    }

    /** What follows the value in {@code Set-Cookie}, without {@code Secure}. */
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

    /** Whether it gets the attribute {@code Secure}, for a client with or without TLS. */
    public boolean isSecure(boolean tls) {
        return secure.orElse(tls || sameSite == SameSite.NONE);
    }
}
