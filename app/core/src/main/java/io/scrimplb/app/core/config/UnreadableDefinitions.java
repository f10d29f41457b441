package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.app.model.schema.ScalarTypes;
import io.scrimplb.app.model.schema.Suggestion;
import io.scrimplb.app.model.schema.ValueType.ScalarType;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationProtocol;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.proxy.spec.PathPrefix;
import io.scrimplb.seed.io.IpLiteral;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Extracts names, domains and paths from invalid application definitions. The load balancer blocks the extracted
 * routes, so that requests do not end up at the wrong application.
 *
 * <p>The parser is lenient. It ignores quotes, tolerates missing punctuation and misspelt keys, and skips anything that
 * it cannot recognise. If it finds no domain or path, nothing is blocked.
 *
 * <p>If the parser finds a path but may have missed the domain, it reports the domain as {@link
 * Application#UNKNOWN_DOMAIN}.
 */
public final class UnreadableDefinitions {
    private static final Pattern TOKEN =
            Pattern.compile("(?<comment>(?<!\\S)(?:(?:#|//)[^\\n]*+|/\\*[ *](?s:.*?)(?:\\*/|\\z)))"
                    // An IPv6 address such as fd00::7 is a value, although it begins like a key.
                    + "|(?:\\p{XDigit}{0,4}:){2,7}\\p{XDigit}{0,4}(?![\\w.:])"
                    + "|(?<key>[A-Za-z][\\w-]*+)[\"']?[ \\t]*+[:=](?!//)"
                    + "|[\\n,\\[\\]{}]|[^\\s\"',\\[\\]{}]++");

    private static final int MAX_DEPTH = 50;
    private static final String NAME = "name";
    private static final String DOMAINS = "domains";
    private static final String PATHS = "paths";
    private static final String LISTEN_PORT = "listen-port";

    private static final Map<String, String> SYNONYMS = Map.of(
            "domain",
            DOMAINS,
            "host",
            DOMAINS,
            "hosts",
            DOMAINS,
            "hostname",
            DOMAINS,
            "server_name",
            DOMAINS,
            "path",
            PATHS,
            "prefix",
            PATHS);

    /** The known keys, used to guess what a misspelt key means. */
    private static final List<String> KEYS = Stream.of(
                    ApplicationSchema.APPLICATION.keys().stream().map(Key::name),
                    SYNONYMS.keySet().stream().sorted(),
                    Stream.of("port"))
            .flatMap(names -> names)
            .toList();

    /** The keys of filter conditions. Domains and paths nested under these keys are not routes of the application. */
    private static final Set<String> CONDITIONS = Set.of("when", "unless");

    /**
     * One level of nesting, opened by a key or a bracket.
     *
     * @param meaning the configuration key that receives this level's values, such as {@code domains}; empty if the
     *     values are ignored
     */
    private record Level(String token, int column, String meaning) {
        boolean isKey() {
            return !token.equals("{") && !token.equals("[");
        }
    }

    private final String defaultName;
    private final Deque<Level> levels = new ArrayDeque<>();
    private final List<ApplicationDefinition> found = new ArrayList<>();

    // The following fields describe the application that is being read.
    private final Set<String> domains = new LinkedHashSet<>();
    private final Set<String> paths = new LinkedHashSet<>();
    private boolean mayHaveDomain;
    private boolean skippedDomain;
    private Optional<String> name = Optional.empty();
    private Optional<Integer> listenPort = Optional.empty();
    private Optional<ApplicationProtocol> protocol = Optional.empty();

    private UnreadableDefinitions(String defaultName) {
        String clean = defaultName.replaceAll("[^A-Za-z0-9._-]", "_");
        this.defaultName = parse(ScalarTypes.NAME, clean).orElse("unreadable");
    }

    /**
     * Extracts the routes from a document that defines one or more applications.
     *
     * @param yaml whether the text is YAML, in which indentation matters
     * @param defaultName the name to use if an application has no valid name
     * @return {@linkplain ApplicationDefinition#closed placeholder applications} that block the routes. Each has at
     *     least one domain or path
     */
    public static List<ApplicationDefinition> in(String text, boolean yaml, String defaultName) {
        UnreadableDefinitions reader = new UnreadableDefinitions(defaultName);
        reader.read(text, yaml);
        reader.endApplication();
        return reader.found;
    }

    /**
     * Works out which routes a container with invalid labels was meant to serve, so that those routes can be blocked.
     * If the labels contain no recognisable route, the path {@code /} on any host is assumed.
     *
     * @param labels the labels, without the prefix {@code scrimp.}
     * @return a placeholder application that blocks the routes; see {@link ApplicationDefinition#closed}
     */
    public static ApplicationDefinition inLabels(Map<String, String> labels, String name) {
        UnreadableDefinitions reader = new UnreadableDefinitions(name);
        reader.read(
                labels.entrySet().stream()
                        .filter(label -> !label.getKey().equals(NAME))
                        .map(label -> label.getKey().replaceFirst("[.\\[][0-9]+]?$", "") + ": "
                                + label.getValue().replace('\n', ' '))
                        .sorted()
                        .collect(Collectors.joining("\n")),
                true);
        return reader.application();
    }

    private void read(String text, boolean yaml) {
        int lineStart = 0;
        boolean firstInLine = true;
        for (Matcher matcher = TOKEN.matcher(text); matcher.find(); ) {
            String token = matcher.group();
            int column = matcher.start() - lineStart;
            if (token.equals("\n")) {
                lineStart = matcher.end();
                firstInLine = true;
            } else if (matcher.group("comment") == null) {
                if (yaml && firstInLine) {
                    // In YAML, a list item's dash may be in the same column as its parent key. Add 1 so that the item
                    // counts as nested.
                    int inside = token.equals("-") ? column + 1 : column;
                    levels.removeIf(level -> level.column() >= inside);
                }
                firstInLine = false;
                if (matcher.group("key") != null) {
                    beginKey(matcher.group("key"), column, yaml);
                } else if (token.equals(DOMAINS) || token.equals(PATHS)) {
                    beginKey(token, column, yaml);
                } else {
                    take(token);
                }
            }
        }
    }

    private void beginKey(String key, int column, boolean yaml) {
        if (!yaml) {
            // End the previous key here, in case the comma after its value is missing.
            endKey();
        }
        String meaning = "";
        if (levels.stream().noneMatch(Level::isKey)) {
            String closest = Suggestion.closest(key, KEYS).orElse("");
            meaning = SYNONYMS.getOrDefault(closest, closest);
            mayHaveDomain |= meaning.isEmpty();
        } else if (Set.of(DOMAINS, PATHS, LISTEN_PORT).contains(key)
                && levels.stream().noneMatch(level -> CONDITIONS.contains(level.token()))) {
            // A key like "domains" does not belong this deep. It probably ended up here through wrong indentation or a
            // missing bracket, so treat it as a top-level key.
            meaning = key;
        }
        if (key.equals(NAME) && meaning.equals(NAME) && name.isPresent()) {
            endApplication();
        }
        mayHaveDomain |= meaning.equals(DOMAINS);
        push(new Level(key, column, meaning));
    }

    private void endKey() {
        if (!levels.isEmpty() && levels.getLast().isKey()) {
            levels.removeLast();
        }
    }

    private void push(Level level) {
        if (levels.size() < MAX_DEPTH) {
            levels.addLast(level);
        }
    }

    private void take(String token) {
        Level inner = levels.isEmpty() ? new Level("", -1, "") : levels.getLast();
        if ((token.equals("{") || token.equals("-")) && levels.stream().noneMatch(Level::isKey)) {
            endApplication();
        }
        switch (token) {
            case "{" -> push(new Level(token, inner.column(), ""));
            case "[" -> push(new Level(token, inner.column(), inner.meaning()));
            case "}", "]" -> endBracket(token.equals("}") ? "{" : "[");
            case "," -> {
                // A comma ends the current key only inside brackets. Elsewhere it separates values, as in "paths: /a,
                // /b".
                if (!levels.stream().allMatch(Level::isKey)) {
                    endKey();
                }
            }
            case "-" -> {}
            default -> {
                mayHaveDomain |= levels.stream().noneMatch(Level::isKey);
                takeValue(inner.meaning(), token);
            }
        }
    }

    private void endBracket(String opening) {
        while (levels.stream().anyMatch(level -> level.token().equals(opening))) {
            if (levels.removeLast().token().equals(opening)) {
                return;
            }
        }
    }

    private void takeValue(String key, String value) {
        switch (key) {
            case NAME -> name = name.or(() -> parse(ScalarTypes.NAME, value));
            case LISTEN_PORT -> listenPort = listenPort.or(() -> parse(NetworkTypes.PORT, value));
            case "protocol" -> protocol = protocol.or(() -> parse(ApplicationSchema.PROTOCOL_NAME, value));
            case PATHS -> takePath(value);
            case DOMAINS -> {
                // Extract the bare domain by stripping any URL scheme, path, port and surrounding punctuation.
                String[] parts = value.replaceFirst("^[a-z]+://", "").split("/", 2);
                String host = parts[0].replaceFirst("[:@][0-9]*$", "");
                List<String> valid = IpLiteral.parse(parts[0]).isPresent()
                        ? parse(NetworkTypes.DOMAIN_OR_ADDRESS, parts[0]).stream()
                                .toList()
                        : Stream.of(host.split("[^\\p{L}\\p{N}*._-]+", -1))
                                .filter(word -> word.contains(".") || word.equals(host))
                                .flatMap(word -> parse(NetworkTypes.DOMAIN, word).stream())
                                .toList();
                domains.addAll(valid);
                skippedDomain |= valid.stream().noneMatch(UnreadableDefinitions::isWholeDomain);
                if (parts.length > 1 && !parts[1].isEmpty()) {
                    takePath("/" + parts[1]);
                }
            }
            default -> {}
        }
    }

    private void takePath(String value) {
        String path = (Character.isLetterOrDigit(value.charAt(0)) ? "/" + value : value)
                .replaceFirst("[?#;].*", "")
                .replaceAll("/+", "/");
        if (path.length() <= WireLimits.PATH_CHARS) {
            parse(ScalarTypes.PATH_PREFIX, PathPrefix.beforePattern(path)).ifPresent(paths::add);
        }
    }

    private static <T> Optional<T> parse(ScalarType<T> type, String text) {
        try {
            return Optional.of(type.parse(text));
        } catch (BadValueException notValid) {
            return Optional.empty();
        }
    }

    private void endApplication() {
        if ((!domains.isEmpty() || !paths.isEmpty()) && found.size() < WireLimits.APPLICATIONS) {
            found.add(application());
        }
        domains.clear();
        paths.clear();
        mayHaveDomain = false;
        skippedDomain = false;
        name = Optional.empty();
        listenPort = Optional.empty();
        protocol = Optional.empty();
    }

    /** Returns whether a word looks like a complete domain. A word without a dot may be only a fragment. */
    private static boolean isWholeDomain(String domain) {
        return domain.contains(".") || domain.startsWith("[") || domain.equals("localhost");
    }

    private ApplicationDefinition application() {
        boolean incomplete = skippedDomain || (mayHaveDomain && domains.isEmpty());
        Stream<String> closed = incomplete && paths.stream().anyMatch(path -> !path.equals("/"))
                ? Stream.concat(
                        Stream.of(Application.UNKNOWN_DOMAIN),
                        domains.stream().filter(UnreadableDefinitions::isWholeDomain))
                : domains.stream();
        return ApplicationDefinition.of(Application.named(name.orElse(defaultName))
                        .withProtocol(protocol.orElse(ApplicationProtocol.HTTP))
                        .withDomains(closed.distinct().limit(WireLimits.DOMAINS).toList())
                        .withPaths(
                                paths.isEmpty()
                                        ? List.of("/")
                                        : paths.stream().limit(WireLimits.PATHS).toList())
                        .withListenPort(listenPort.orElse(null))
                        .withWeight(0))
                .closed();
    }
}
