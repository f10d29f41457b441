package io.scrimplb.app.core.config;

import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.MapType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.proxy.spec.ClientCertificateSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Defines the configuration keys of the {@code auth} filter. */
public final class AuthSchema {

    /** Maximum bcrypt cost, chosen to accept Caddy's hashes. At this cost, a password check takes about a second. */
    private static final int MAX_COST = 14;

    private static final int MIN_COST = 4;

    /**
     * Maximum number of groups in an {@code auth} filter. Each group adds up to 11 characters to the OpenID Connect
     * login URL.
     */
    private static final int MAX_GROUPS = 64;

    private static final ScalarType<String> USER = new ScalarType<>("user name", text -> {
        if (text.matches("(?! )[^:\\p{Cntrl}]{1,128}(?<! )")) {
            return text;
        }
        throw new BadValueException("is not a user name; use up to 128 characters without a colon");
    });

    /** A bcrypt hash. Error messages never quote the value, because it might be a plain password. */
    public static final ScalarType<String> HASH = new ScalarType<>("bcrypt hash", text -> {
        if (!text.matches("\\$2[aby]\\$[0-9]{2}\\$[./A-Za-z0-9]{53}")) {
            throw new BadValueException(
                    text.startsWith("$$")
                            ? "has doubled dollar signs; replace each $$ with $, as in $2b$10$…"
                            : text.matches("[^:]+:\\$2.*")
                                    ? "is a complete htpasswd line; keep only the part after the colon"
                                    : "is not a bcrypt hash such as $2b$10$…; create one with 'scrimp"
                                            + " hash-password'. In a shell, put the hash in single quotes");
        }
        int cost = Integer.parseInt(text.substring(4, 6));
        if (cost < MIN_COST || cost > MAX_COST) {
            throw new BadValueException("has a bcrypt cost of " + cost + ", but only " + MIN_COST + " to " + MAX_COST
                    + " are allowed; create a new hash with 'scrimp hash-password'");
        }
        return text;
    });

    public static final ScalarType<String> EMAIL = new ScalarType<>("address or @domain", text -> {
        if (text.equals(AuthSpec.EVERYBODY) || text.matches("[^@\\s*]{0,64}@[^@\\s*]{1,255}")) {
            return text.toLowerCase(Locale.ROOT);
        }
        throw new BadValueException(
                "must be an address such as anna@example.com, or a domain such as @example.com, not "
                        + QuotedText.quote(text));
    });

    static final Key<Map<String, String>> USERS = Key.of(
                    "users",
                    new MapType<>("names and hashes", USER, HASH),
                    "User names and their bcrypt password hashes, as printed by 'scrimp hash-password'."
                            + " The application receives the user name in Remote-User.")
            .masked();

    static final Key<String> LOGIN = Key.of(
                    "login",
                    ScalarTypes.NAME,
                    "Name of the login service to use, as defined under 'logins' on the load balancer."
                            + " Use either this key or 'users'.")
            .protective();

    static final Key<List<String>> EMAILS = Key.of(
                    "emails",
                    new ListType<>("addresses and domains", EMAIL),
                    "For an OpenID Connect login: verified e-mail addresses that may use the application."
                            + " @example.com matches every address in that domain, and * matches every account at"
                            + " the provider.")
            .protective();

    static final Key<List<String>> GROUPS = Key.of(
                    "groups",
                    new ListType<>("groups", ScalarTypes.TEXT),
                    "For an OpenID Connect login: groups whose members may use the application. If 'emails' is also"
                            + " set, a user must match both.")
            .protective();

    static final Key<List<X509Certificate>> CLIENT_CA = Key.of(
                    "client-ca",
                    PemTypes.CLIENT_AUTHORITIES,
                    "Requires a client certificate signed by one of these CAs. The value is either PEM"
                            + " text, or a file on the machine where this setting is defined. The application"
                            + " receives the certificate's subject in X-Client-Subject.")
            .protective();

    static final Key<Values> AUTH = Key.of(
                    "auth",
                    ObjectType.optional(USERS, LOGIN, EMAILS, GROUPS, CLIENT_CA).checkedBy(AuthSchema::fault),
                    "Requires users to authenticate with a password, a client certificate or a login" + " service.")
            .protective();

    private AuthSchema() {}

    private static Optional<String> fault(Values auth) {
        if (auth.has(USERS) && auth.has(LOGIN)) {
            return Optional.of("has both users and login; remove one");
        }
        if (!auth.has(USERS) && !auth.has(LOGIN) && !auth.has(CLIENT_CA)) {
            return Optional.of("needs users, login or client-ca");
        }
        if (auth.has(USERS) && auth.is(USERS, Map::isEmpty)) {
            return Optional.of("'users' is empty; add a name with the hash from 'scrimp hash-password'");
        }
        for (Key<List<String>> rule : List.of(EMAILS, GROUPS)) {
            if (auth.has(rule) && !auth.has(LOGIN)) {
                return Optional.of(rule.name() + " works only with a login; remove it");
            }
            if (auth.has(rule) && auth.is(rule, List::isEmpty)) {
                return Optional.of(rule.name() + " is empty; give it a value, or remove it");
            }
        }
        return auth.is(GROUPS, groups -> groups.size() > MAX_GROUPS)
                ? Optional.of("has more than " + MAX_GROUPS
                        + " groups; create a single group for this application at the provider")
                : Optional.empty();
    }

    /**
     * Converts an {@code auth} setting to filters. A client certificate check is a separate filter, which clients must
     * pass in addition to any password or login.
     */
    static List<FilterSpec> filters(Values auth) {
        List<FilterSpec> filters = new ArrayList<>();
        auth.find(CLIENT_CA).map(ClientCertificateSpec::new).ifPresent(filters::add);
        if (auth.has(USERS) || auth.has(LOGIN)) {
            filters.add(toSpec(auth));
        }
        return filters;
    }

    private static FilterSpec toSpec(Values auth) {
        return new AuthSpec(
                auth.need(USERS),
                auth.find(LOGIN).orElse(""),
                auth.need(EMAILS),
                auth.need(GROUPS),
                AuthSpec.Scope.UNKNOWN);
    }
}
