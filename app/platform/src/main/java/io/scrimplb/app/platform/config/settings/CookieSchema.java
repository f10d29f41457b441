package io.scrimplb.app.platform.config.settings;

import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.proxy.spec.CookieSpec;
import java.time.Duration;
import java.util.Optional;

/** Defines the configuration key {@code sticky-cookie}. */
final class CookieSchema {
    /** The maximum cookie lifetime that browsers allow. */
    private static final Duration LONGEST = Duration.ofDays(400);

    private static final Key<String> NAME = Key.of(
            "name",
            text("name", "[^/]+", "server"),
            "Name of the cookie. Default: 'scrimp-' followed by the application name.");
    private static final Key<String> PATH = Key.of(
                    "path", text("path", "/.*", "/shop"), "Path prefix for which browsers send the cookie.")
            .defaultsTo("/");
    private static final Key<String> DOMAIN = Key.of(
            "domain",
            text("domain", "[A-Za-z0-9.-]+", "example.com"),
            "Browsers send the cookie to this domain and its subdomains. Default: only the requested host.");
    private static final Key<CookieSpec.SameSite> SAME_SITE = Key.of(
                    "same-site",
                    ScalarTypes.choice("value", CookieSpec.SameSite.class),
                    "SameSite attribute of the cookie. Use 'none' if other sites embed or call the application.")
            .defaultsTo("lax");
    private static final Key<Boolean> SECURE = Key.of(
            "secure",
            ScalarTypes.BOOLEAN,
            "Whether browsers send the cookie only over HTTPS. Default: true if the client uses TLS or same-site is 'none'.");
    static final Key<Values> STICKY_COOKIE = Key.of(
            "sticky-cookie",
            ObjectType.optional(
                            NAME,
                            PATH,
                            DOMAIN,
                            Key.of(
                                    "max-age",
                                    ScalarTypes.duration(Duration.ofSeconds(1), LONGEST),
                                    "Lifetime of the cookie, counted from the first response. Default:"
                                            + " until the browser closes."),
                            SAME_SITE,
                            SECURE,
                            Key.of("http-only", ScalarTypes.BOOLEAN, "Hides the cookie from scripts.")
                                    .defaultsTo("true"))
                    .checkedBy(CookieSchema::contradiction),
            "Name and attributes of the cookie used for sticky sessions.");

    private CookieSchema() {}

    private static ScalarType<String> text(String label, String pattern, String example) {
        return new ScalarType<>(label, text -> {
            if (CookieSpec.TEXT.matcher(text).matches() && text.matches(pattern)) {
                return text;
            }
            throw new BadValueException(
                    "must be a " + label + " such as " + example + ", not " + QuotedText.quote(text));
        });
    }

    /** Reports attribute combinations that make browsers discard the cookie (RFC 6265bis, 5.7). */
    private static Optional<String> contradiction(Values cookie) {
        boolean hostOnly =
                cookie.find(NAME).filter(name -> name.matches("(?i)__Host-.*")).isPresent();
        if (hostOnly
                && (cookie.find(DOMAIN).isPresent()
                        || !cookie.find(PATH).orElse("/").equals("/"))) {
            return Optional.of("browsers discard a __Host- cookie with a domain or a path; remove 'domain' and"
                    + " 'path', or rename the cookie");
        }
        boolean needsSecure = cookie.find(SAME_SITE).orElse(null) == CookieSpec.SameSite.NONE
                || cookie.find(NAME)
                        .filter(name -> name.matches("(?i)__(Host|Secure)-.*"))
                        .isPresent();
        return needsSecure && !cookie.find(SECURE).orElse(true)
                ? Optional.of("'secure' cannot be false here, because browsers discard an insecure cookie if"
                        + " 'same-site' is 'none' or its name begins with __Host- or __Secure-; remove 'secure'")
                : Optional.empty();
    }
}
