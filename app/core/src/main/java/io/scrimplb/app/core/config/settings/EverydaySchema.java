package io.scrimplb.app.core.config.settings;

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
import io.scrimplb.io.UntrustedText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The everyday settings, which have the same name as a key, a label and a flag of {@code scrimp add}. Each one stands
 * for an entry of {@code filters}. They are expanded when a definition is read, so all later code sees only filters.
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

    static final Key<List<Map.Entry<String, String>>> PASSWORD = Key.of(
                    "password",
                    new ListType<>("USER:HASH", USER_AND_HASH),
                    "Requires the password of one of these users. Each entry is a line of htpasswd, or a name, a colon"
                            + " and the output of 'scrimp hash-password'.")
            .masked();
    static final Key<Values> LOGIN = Key.of(
                    "login",
                    ObjectType.withShorthand(LOGIN_NAME, AuthSchema.EMAILS, AuthSchema.GROUPS),
                    "Requires users to sign in with one of the load balancer's 'logins'.")
            .protective();
    static final Key<List<Map.Entry<String, String>>> HEADER = Key.of(
                    "header",
                    new ListType<>("\"NAME: VALUE\"", HEADER_LINE),
                    "Headers to set in all responses, such as \"X-Frame-Options: DENY\".")
            .masked();
    static final Key<Boolean> STRIP_PREFIX = Key.of(
            "strip-prefix", ScalarTypes.BOOLEAN, "Removes the application's path from each request. Off by default.");
    static final Key<String> REDIRECT = Key.of(
                    "redirect",
                    LOCATION,
                    "Redirects all requests with status 308. Their path and query are kept unless the URL has a path.")
            .protective();

    static final List<Key<?>> KEYS = List.of(FilterSchema.ALLOW, PASSWORD, LOGIN, HEADER, REDIRECT, STRIP_PREFIX);

    private EverydaySchema() {}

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
        for (var key : List.of(PASSWORD, HEADER)) {
            if (owner.is(
                    key,
                    lines -> lines.stream().map(Map.Entry::getKey).distinct().count() < lines.size())) {
                problems.add(owner, key, "has the same name twice; keep one entry");
            }
        }
        if (owner.has(PASSWORD) && owner.is(PASSWORD, List::isEmpty)) {
            problems.add(owner, PASSWORD, "is empty; remove the key or give it a value");
        }
        if (owner.has(PASSWORD) && owner.has(LOGIN)) {
            problems.add(owner, LOGIN, "cannot be set together with password; remove one of the two");
        }
        expand(owner, LOGIN, EverydaySchema::login, problems);
    }

    /**
     * Returns the entries of {@code filters} together with those that the everyday settings stand for. Access control
     * comes first. A redirect and a stripped prefix come last, so that a filter with a condition can make an exception.
     * Invalid values are skipped; they have been reported by the reader or by {@link #check}.
     */
    public static List<Values> filterEntries(Values owner) {
        ProblemList reported = new ProblemList();
        List<Values> entries = new ArrayList<>();
        if (isValid(owner, FilterSchema.ALLOW)) {
            read(owner.written(List.of(FilterSchema.ALLOW)), owner.path(), reported)
                    .ifPresent(entries::add);
        }
        expand(owner, PASSWORD, (entry, users) -> putAll(entry.withObject("/auth/users"), users), reported)
                .ifPresent(entries::add);
        expand(owner, LOGIN, EverydaySchema::login, reported).ifPresent(entries::add);
        expand(owner, HEADER, (entry, lines) -> putAll(entry.withObject("/headers/response/set"), lines), reported)
                .ifPresent(entries::add);
        owner.findWritten(FilterSchema.FILTERS).ifPresent(entries::addAll);
        expand(
                        owner,
                        REDIRECT,
                        (entry, url) -> entry.putObject("respond")
                                .put("status", PERMANENT_REDIRECT)
                                .put("location", url),
                        reported)
                .ifPresent(entries::add);
        expand(owner, STRIP_PREFIX, (entry, on) -> entry.putObject("rewrite").put("path", "/"), reported)
                .filter(entry -> owner.need(STRIP_PREFIX))
                .ifPresent(entries::add);
        return entries;
    }

    private static <T> Optional<Values> expand(
            Values owner, Key<T> key, BiConsumer<ObjectNode, T> writer, ProblemList problems) {
        if (!isValid(owner, key)) {
            return Optional.empty();
        }
        ObjectNode entry = JsonNodeFactory.instance.objectNode();
        writer.accept(entry, owner.need(key));
        return read(ConfigJson.toNode(entry, owner.origin(key)), owner.path(key), problems);
    }

    private static boolean isValid(Values owner, Key<?> key) {
        return owner.has(key) && owner.find(key).isPresent();
    }

    private static Optional<Values> read(ConfigNode entry, String path, ProblemList problems) {
        return new SchemaReader(problems, (key, siblings) -> key.type())
                .read((ObjectType) FilterSchema.FILTERS.element(), entry, path);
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
        return describe(ConfigJson.toJson(filter.written()), filter.written().origin());
    }

    /** Returns the everyday key that is equivalent to an entry of {@code filters}, if there is one. */
    public static Optional<String> keyFor(JsonNode entry) {
        return describe(entry, ValueOrigin.DEFAULT).map(EffectiveValue::path);
    }

    private static Optional<EffectiveValue> describe(JsonNode entry, ValueOrigin origin) {
        BiFunction<Key<?>, String, EffectiveValue> value =
                (key, text) -> new EffectiveValue(key.name(), UntrustedText.printable(text), origin);
        return sole(entry, "allow")
                .map(list -> value.apply(
                        FilterSchema.ALLOW,
                        (list.isArray() ? list.valueStream() : Stream.of(list))
                                .map(JsonNode::asText)
                                .toList()
                                .toString()))
                .or(() -> sole(entry, "auth", "users")
                        .map(users -> value.apply(PASSWORD, lines(users, ":", user -> true))))
                .or(() -> sole(entry, "auth", "login").map(name -> value.apply(LOGIN, name.asText())))
                .or(() -> sole(entry, "headers", "response", "set")
                        .map(set -> value.apply(HEADER, lines(set, ": ", "Set-Cookie"::equalsIgnoreCase))))
                .or(() -> sole(entry, "rewrite", "path")
                        .filter(path -> path.asText().equals("/"))
                        .map(path -> value.apply(STRIP_PREFIX, "true")))
                .or(() -> sole(entry, "respond")
                        .filter(respond ->
                                respond.size() == 2 && respond.path("status").asInt() == PERMANENT_REDIRECT)
                        .map(respond ->
                                value.apply(REDIRECT, respond.path("location").asText())));
    }

    /** Returns the value at a path, provided that the objects along the path contain nothing else. */
    private static Optional<JsonNode> sole(JsonNode entry, String... path) {
        Optional<JsonNode> node = Optional.of(entry);
        for (String key : path) {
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
