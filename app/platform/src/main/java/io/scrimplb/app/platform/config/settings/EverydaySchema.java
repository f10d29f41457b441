package io.scrimplb.app.platform.config.settings;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.model.schema.ValueType.ObjectType;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.settings.EverydayKey.Flag;
import io.scrimplb.app.platform.config.settings.FilterKind.Role;
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The {@linkplain EverydayKey everyday keys} that differ from the key of their filter. All everyday keys are expanded
 * when a definition is read, so later code sees only filters.
 */
public final class EverydaySchema {
    private static final int PERMANENT_REDIRECT = 308;

    /** Error messages never quote the value, because it might be a plain password. */
    private static final ScalarType<Map.Entry<String, String>> USER_AND_HASH = new ScalarType<>("USER:HASH", text -> {
        String[] parts = text.strip().split(":", 2);
        if (parts.length < 2) {
            throw new BadValueException(
                    "must be a user and a hash, such as anna:$2b$10$…; create the hash with 'scrimp hash-password'");
        }
        return Map.entry(AuthSchema.USER.parse(parts[0]), AuthSchema.HASH.parse(parts[1]));
    });

    private static final ScalarType<Map.Entry<String, String>> HEADER_LINE =
            new ScalarType<>("\"NAME: VALUE\" in quotes", text -> {
                String[] parts = text.split(":", 2);
                if (parts.length < 2) {
                    throw new BadValueException("must be a name and a value, such as \"X-Frame-Options: DENY\"");
                }
                return Map.entry(
                        FilterSchema.HEADER_NAME.parse(parts[0].strip()), FilterSchema.VALUE.parse(parts[1].strip()));
            });

    private static final ScalarType<String> LOCATION =
            new ScalarType<>("URL", text -> RespondSchema.URL.parse(location(text)));

    private static final Key<String> LOGIN_NAME = Key.of(
                    "name", ScalarTypes.NAME, "Name of an entry of the load balancer's 'logins'.")
            .mandatory();

    private static final Key<List<Map.Entry<String, String>>> USERS = Key.of(
                    "password",
                    new ListType<>("USER:HASH", USER_AND_HASH),
                    "Requires the password of one of these users. Each entry is a line of htpasswd, or a name, a colon"
                            + " and the output of 'scrimp hash-password'. [] admits nobody.")
            .masked();
    private static final Key<List<Map.Entry<String, String>>> HEADER_LINES = Key.of(
                    "header",
                    new ListType<>("\"NAME: VALUE\"", HEADER_LINE),
                    "Headers to set in all responses, such as \"X-Frame-Options: DENY\". Operators can read the values with 'scrimp show' and in the console.")
            .masked();

    static final EverydayKey PASSWORD = translated(
            USERS,
            new Flag("USER", "Requires this user's password"),
            "/auth/users",
            (entry, users) -> putAll(entry.withObject("/auth/users"), users),
            users -> Optional.of(lines(users, ":", user -> true)));
    static final EverydayKey LOGIN = translated(
            Key.of(
                            "login",
                            ObjectType.withShorthand(LOGIN_NAME, AuthSchema.EMAILS, AuthSchema.GROUPS),
                            "Requires users to sign in with one of the load balancer's 'logins'.")
                    .protective(),
            new Flag("NAME", "Requires a login with this entry of 'logins'"),
            "/auth/login",
            EverydaySchema::login,
            name -> Optional.of(name.asText()));
    static final EverydayKey HEADER = translated(
            HEADER_LINES,
            new Flag("'NAME: VALUE'", "Sets a header in all responses"),
            "/headers/response/set",
            (entry, lines) -> putAll(entry.withObject("/headers/response/set"), lines),
            set -> Optional.of(lines(set, ": ", "Set-Cookie"::equalsIgnoreCase)));
    static final EverydayKey STRIP_PREFIX = translated(
            Key.of(
                    "strip-prefix",
                    ScalarTypes.BOOLEAN,
                    "Removes the application's path from each request. Off by default."),
            new Flag("", "Removes the application's path from each request"),
            "/rewrite",
            EverydaySchema::stripPrefix,
            rewrite -> sole(rewrite, "/path")
                    .filter(path -> path.asText().equals("/"))
                    .map(path -> "true"));
    static final EverydayKey REDIRECT = translated(
            Key.of(
                            "redirect",
                            LOCATION,
                            "Redirects all requests with status 308. Their path and query are kept unless the URL has a path.")
                    .protective(),
            new Flag("URL", "Redirects all requests to URL. Needs no TARGET"),
            "/respond",
            (entry, url) ->
                    entry.putObject("respond").put("status", PERMANENT_REDIRECT).put("location", url),
            respond -> Optional.of(respond.path("location").asText())
                    .filter(url -> respond.size() == 2 && respond.path("status").asInt() == PERMANENT_REDIRECT));

    private static final List<String> LISTED_FIRST =
            List.of("password", "login", "allow", ProtectedPaths.NAME, "header", "strip-prefix", "redirect");

    /** The order of the everyday keys in the reference page and in {@code --help}. */
    static final Comparator<Key<?>> LISTED = Comparator.comparingInt(
            key -> LISTED_FIRST.contains(key.name()) ? LISTED_FIRST.indexOf(key.name()) : LISTED_FIRST.size());

    private EverydaySchema() {}

    private static <T> EverydayKey translated(
            Key<T> key,
            Flag flag,
            String pointer,
            BiConsumer<ObjectNode, T> writer,
            Function<JsonNode, Optional<String>> toText) {
        Function<Values, ConfigNode.Mapping> toEntry = owner -> {
            ObjectNode entry = JsonNodeFactory.instance.objectNode();
            writer.accept(entry, owner.need(key));
            return (ConfigNode.Mapping) ConfigJson.toNode(entry, owner.origin(key));
        };
        return new EverydayKey(key, flag, pointer, toEntry, toText);
    }

    /** Returns whether commas separate the elements of a list in a label or a variable. A header can contain them. */
    public static boolean isCommaSeparated(ListType<?> list) {
        return list.element() instanceof ScalarType<?> && list.element() != HEADER_LINE;
    }

    /** Converts a value of {@code redirect}, which may be just a domain, to the location of a {@code respond} filter. */
    private static String location(String url) {
        String whole = url.matches("[\\w-]+\\..*") ? "https://" + url : url;
        return whole.matches("[a-z]+://[^/?{]+/?") ? whole.replaceFirst("/$", "") + "{path}{query}" : whole;
    }

    /** Reports values that cannot be expanded into filters. */
    public static void check(Values owner, ProblemList problems) {
        for (var key : List.of(USERS, HEADER_LINES)) {
            if (owner.is(
                    key,
                    lines -> lines.stream().map(Map.Entry::getKey).distinct().count() < lines.size())) {
                problems.add(owner, key, "has the same name twice; keep one entry");
            }
        }
        if (owner.has(USERS) && owner.has(LOGIN.key())) {
            problems.add(owner, LOGIN.key(), "cannot be set together with password; remove one of the two");
        }
        ProtectedPaths.check(owner, problems);
        expand(owner, LOGIN, problems);
    }

    /**
     * Returns the entries of {@code filters} together with those that the everyday settings stand for. Access control
     * comes first. A redirect and a stripped prefix come last, so that a filter with a condition can make an exception.
     * Invalid values are skipped; they have been reported by the reader or by {@link #check}.
     */
    public static List<Values> filterEntries(Values owner) {
        List<Values> entries = new ArrayList<>(expandAll(owner, Role.ACCESS));
        entries.addAll(expandAll(owner, Role.ORDINARY));
        owner.findWritten(FilterSchema.FILTERS).ifPresent(entries::addAll);
        entries.addAll(expandAll(owner, Role.FINAL));
        return entries;
    }

    private static List<Values> expandAll(Values owner, Role role) {
        return FilterSchema.KINDS.stream()
                .filter(kind -> kind.role() == role)
                .flatMap(kind -> kind.everyday().stream())
                .flatMap(everyday -> expand(owner, everyday, new ProblemList()).stream())
                .toList();
    }

    private static Optional<Values> expand(Values owner, EverydayKey everyday, ProblemList problems) {
        Key<?> key = everyday.key();
        if (!owner.has(key) || owner.find(key).isEmpty()) {
            return Optional.empty();
        }
        String path = everyday.isFilterKey() ? owner.path() : owner.path(key);
        return Optional.of(everyday.toEntry().apply(owner))
                .filter(entry -> !entry.entries().isEmpty())
                .map(entry -> EverydayAccess.KEYS.contains(key.name()) ? ProtectedPaths.limit(entry, owner) : entry)
                .flatMap(entry -> new SchemaReader(problems, (inner, siblings) -> inner.type())
                        .read((ObjectType) FilterSchema.FILTERS.element(), entry, path));
    }

    private static void stripPrefix(ObjectNode entry, boolean on) {
        if (on) {
            entry.putObject("rewrite").put("path", "/");
        }
    }

    private static void login(ObjectNode entry, Values login) {
        login.find(LOGIN_NAME).ifPresent(name -> {
            ObjectNode auth = entry.putObject("auth").put("login", name);
            for (Key<List<String>> rule : List.of(AuthSchema.EMAILS, AuthSchema.GROUPS)) {
                login.find(rule)
                        .filter(list -> login.has(rule))
                        .ifPresent(list -> list.forEach(auth.putArray(rule.name())::add));
            }
        });
    }

    private static void putAll(ObjectNode object, List<Map.Entry<String, String>> entries) {
        entries.forEach(entry -> object.put(entry.getKey(), entry.getValue()));
    }

    /** Describes a filter as the everyday setting that is equivalent to it, if there is one. Secrets are masked. */
    static Optional<EffectiveValue> describe(SettingsLayer.Filter filter) {
        List<String> paths = ProtectedPaths.of(filter);
        if (paths.isEmpty()) {
            return describe(
                    ConfigJson.toJson(filter.written()), filter.written().origin());
        }
        String limit = " (only for " + String.join(", ", paths) + ")";
        return describe(
                        ConfigJson.toJson(filter.written().without(ConditionSchema.WHEN.name())),
                        filter.written().origin())
                .map(value -> new EffectiveValue(value.path(), value.text() + limit, value.origin()));
    }

    /** Masks all of a secret everyday setting. An operator sees a part of it, such as the values of most headers. */
    public static EffectiveValue forViewer(EffectiveValue value) {
        boolean secret = FilterSchema.EVERYDAY.stream()
                .anyMatch(everyday -> everyday.key().secret() && everyday.name().equals(value.path()));
        return secret ? new EffectiveValue(value.path(), QuotedText.MASK, value.origin()) : value;
    }

    /** Returns the everyday key that is equivalent to an entry of {@code filters}, if there is one. */
    public static Optional<String> keyFor(JsonNode entry) {
        return describe(entry, ValueOrigin.DEFAULT).map(EffectiveValue::path);
    }

    private static Optional<EffectiveValue> describe(JsonNode entry, ValueOrigin origin) {
        return FilterSchema.EVERYDAY.stream()
                .flatMap(everyday -> sole(entry, everyday.pointer())
                        .flatMap(everyday.toText())
                        .map(text -> new EffectiveValue(everyday.name(), UntrustedText.printable(text), origin))
                        .stream())
                .findFirst();
    }

    /** Returns the value at a JSON pointer, provided that the objects along the way contain nothing else. */
    private static Optional<JsonNode> sole(JsonNode entry, String pointer) {
        Optional<JsonNode> node = Optional.of(entry);
        for (String key : pointer.substring(1).split("/", -1)) {
            node = node.filter(object -> object.size() == 1).map(object -> object.get(key));
        }
        return node;
    }

    private static String lines(JsonNode object, String separator, Predicate<String> isSecret) {
        return object.propertyStream()
                .map(entry -> entry.getKey()
                        + separator
                        + (isSecret.test(entry.getKey())
                                ? QuotedText.MASK
                                : entry.getValue().asText()))
                .collect(Collectors.joining(", "));
    }
}
