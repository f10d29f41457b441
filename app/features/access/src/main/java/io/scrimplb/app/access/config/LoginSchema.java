package io.scrimplb.app.access.config;

import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ConfigSection;
import io.scrimplb.app.platform.config.RoutingHints;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The keys of {@code logins}. */
public final class LoginSchema implements ConfigSection {
    /** The parsed {@code logins} section. */
    private record Logins(List<LoginConfig> logins) implements RoutingHints {}

    private static final ScalarType<String> COOKIE = new ScalarType<>("cookie name", text -> {
        if (text.matches("[\\w.~!#$%&'+^`|-]{1,128}\\*?")) {
            return text.replace("*", "");
        }
        throw new BadValueException(
                "must be a cookie name or the beginning of a cookie name, not " + QuotedText.quote(text));
    });

    private static final ScalarType<String> SIGN_IN_URL = new ScalarType<>("URL or path", text -> {
        if (text.replace("{url}", "").matches("(https?://[^/]|/(?![/\\\\]))[!-z|~]{0,1024}")) {
            return text;
        }
        throw new BadValueException("must be a URL or a path such as /oauth2/start?rd={url}, without other"
                + " placeholders, not " + QuotedText.quote(text));
    });

    private static final ScalarType<String> DOMAIN = new ScalarType<>(NetworkTypes.DOMAIN.label(), text -> {
        if (text.equals("*")) {
            throw new BadValueException(
                    "a login must list its domains explicitly, such as example.com and *.example.com");
        }
        return NetworkTypes.DOMAIN.parse(text);
    });

    private static final ScalarType<URI> ISSUER_URL = new ScalarType<>("URL", text -> {
        URI url = ScalarTypes.URL.parse(text);
        if (!url.getScheme().equals("https") && !(url.getScheme().equals("http") && LoginConfig.Oidc.isLoopback(url))) {
            throw new BadValueException(
                    "must begin with https://, unless the provider is at localhost; for a private CA, set 'ca'");
        }
        if (url.getRawQuery() != null || url.getRawFragment() != null || text.contains("/.well-known/")) {
            throw new BadValueException("must end before /.well-known and contain no '?' or '#', as in"
                    + " https://auth.example.com/realms/home");
        }
        return url;
    });

    private static final Key<String> NAME = Key.of(
                    "name", ScalarTypes.NAME, "Name by which auth filters refer to this login.")
            .mandatory();

    private static final Key<URI> URL = Key.of(
            "url",
            ScalarTypes.URL,
            "URL of a forward auth service, such as Authelia, that decides whether each request is"
                    + " allowed. A 2xx response allows the request; any other response is returned to the"
                    + " client.");

    private static final Key<String> APPLICATION = Key.of(
                    "application",
                    ScalarTypes.NAME,
                    "If the auth service runs behind this load balancer, set this key to the service's application"
                            + " name. Default: the load balancer connects to the host in"
                            + " 'url'.")
            .protective();

    private static final Key<String> SIGN_IN = Key.of(
            "sign-in",
            SIGN_IN_URL,
            "Where to redirect a browser when the auth service returns 401, such as"
                    + " /oauth2/start?rd={url}. {url} is replaced by the requested URL.");

    private static final Key<URI> ISSUER = Key.of(
                    "issuer",
                    ISSUER_URL,
                    "Issuer URL of the provider. Register https://DOMAIN/.scrimp/login/NAME/callback as a"
                            + " redirect URI with the provider.")
            .mandatory();

    private static final Key<String> CLIENT_ID = Key.of(
                    "client-id", ScalarTypes.TEXT, "Client ID issued by the provider.")
            .mandatory();

    private static final Key<String> CLIENT_SECRET = Key.of(
                    "client-secret",
                    ScalarTypes.TEXT,
                    "Client secret issued by the provider. Omit it for a public client.")
            .masked();

    private static final Key<PemTypes.Authorities> CA = Key.of(
            "ca",
            PemTypes.AUTHORITIES,
            "PEM file with the CA that signed the provider's certificate. Default: the CAs that Java trusts.");

    private static final Key<List<String>> SCOPES = Key.of(
            "scopes",
            new ListType<>("scopes", ScalarTypes.TEXT),
            "Scopes to request in addition to 'openid'. Default: 'email', 'profile' and 'groups', if the provider"
                    + " supports them.");

    private static final Key<Duration> SESSION_TIME = Key.of(
                    "session-time",
                    ScalarTypes.duration(Duration.ofMinutes(1), Duration.ofDays(90)),
                    "Lifetime of a session. A user who is removed at the provider keeps access until the"
                            + " session expires.")
            .defaultsTo("12h");

    private static final Key<Boolean> TRUST_EMAILS = Key.of(
                    "trust-emails",
                    ScalarTypes.BOOLEAN,
                    "Accepts e-mail addresses that the provider does not mark as verified. Set it only if users cannot"
                            + " choose or change their own address there, because they could then act as anybody."
                            + " Changing it ends all sessions.")
            .defaultsTo("false");

    private static final Key<Values> OIDC = Key.of(
            "oidc",
            ObjectType.optional(ISSUER, CLIENT_ID, CLIENT_SECRET, CA, SCOPES, SESSION_TIME, TRUST_EMAILS),
            "OpenID Connect settings. Use either this key or 'url'.");

    private static final Key<List<String>> HEADERS = Key.of(
                    "headers",
                    new ListType<>("header names", FilterSchema.HEADER_NAME),
                    "Headers that pass the user's identity to the application. If a client sends these"
                            + " headers itself, they are removed, so that an identity cannot be forged.")
            .defaultsTo("Remote-User,Remote-Groups,Remote-Email,Remote-Name");

    private static final Key<List<String>> COOKIES = Key.of(
                    "cookies",
                    new ListType<>("cookie names", COOKIE),
                    "Name prefixes of the auth service's session cookies. These cookies are removed from"
                            + " requests to a backend that is limited to domains or ports, so that it cannot steal a session.")
            .defaultsTo("authelia_session,authentik_,_oauth2_proxy");

    private static final Key<List<String>> DOMAINS = Key.of(
                    "domains",
                    new ListType<>("domains", DOMAIN),
                    "Domains whose applications may use this login, such as *.example.com.")
            .mandatory()
            .protective();

    private static final Key<List<Values>> LOGINS = Key.of(
            "logins",
            new ListType<>(
                    "logins",
                    ObjectType.optional(NAME, URL, APPLICATION, SIGN_IN, OIDC, HEADERS, COOKIES, DOMAINS)
                            .checkedBy(LoginSchema::fault)),
            "Single sign-on services that the 'auth' filter can use to log users in.");

    @Override
    public Key<List<Values>> key() {
        return LOGINS;
    }

    @Override
    public boolean describesCluster() {
        return true;
    }

    @Override
    public Place place() {
        return Place.LOGINS;
    }

    @Override
    public boolean isReloadable() {
        return true;
    }

    private static Optional<String> fault(Values login) {
        if (login.has(URL) == login.has(OIDC)) {
            return Optional.of(login.has(URL) ? "has both url and oidc; remove one" : "needs url or oidc");
        }
        if (login.is(DOMAINS, List::isEmpty)) {
            return Optional.of("'domains' is empty; add the domains whose applications may use this login");
        }
        return Stream.<Key<?>>of(APPLICATION, SIGN_IN, COOKIES)
                .filter(key -> login.has(OIDC) && login.has(key))
                .findFirst()
                .map(key -> key.name() + " works only with url; remove it");
    }

    @Override
    public void check(Values balancer, Values root, ProblemList problems) {
        Set<String> names = new HashSet<>();
        for (Values login : balancer.need(LOGINS)) {
            if (login.is(NAME, name -> !names.add(name))) {
                problems.add(login, NAME, "is already the name of another login");
            }
        }
    }

    @Override
    public Record toConfig(Values balancer, Values root) {
        return new Logins(logins(root));
    }

    /** Returns the logins from a configuration that has passed validation. */
    static List<LoginConfig> logins(Values root) {
        List<LoginConfig> all = new ArrayList<>();
        for (Values login : root.need(LOGINS)) {
            List<String> cookies = login.has(OIDC) ? List.of() : login.need(COOKIES);
            all.add(new LoginConfig(login.need(NAME), kind(login), login.need(HEADERS), cookies, login.need(DOMAINS)));
        }
        return List.copyOf(all);
    }

    private static LoginConfig.Kind kind(Values login) {
        if (!login.has(OIDC)) {
            return login.to(LoginConfig.Forward.class);
        }
        Values oidc = login.need(OIDC);
        return new LoginConfig.Oidc(
                oidc.need(ISSUER),
                oidc.need(CLIENT_ID),
                oidc.find(CLIENT_SECRET),
                oidc.find(CA).map(PemTypes.Authorities::pem),
                oidc.need(SCOPES),
                oidc.need(SESSION_TIME),
                oidc.need(TRUST_EMAILS));
    }
}
