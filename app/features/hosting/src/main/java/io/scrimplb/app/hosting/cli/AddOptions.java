package io.scrimplb.app.hosting.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.model.application.Consent;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.schema.BadValueException;
import io.scrimplb.app.model.schema.ValueType.ListType;
import io.scrimplb.app.platform.cli.CommandContext;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.CommandSpecs;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.platform.cli.PasswordPrompt;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.app.platform.config.settings.EverydayKey;
import io.scrimplb.app.platform.config.settings.FilterSchema;
import io.scrimplb.app.platform.config.settings.ProtectedPaths;
import io.scrimplb.app.platform.config.settings.SettingsSchema;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.spec.CacheSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Defines the {@code scrimp add} options for common settings and translates them to application keys. */
final class AddOptions {

    static final String PUBLIC = SettingsSchema.PUBLIC.name();

    private static final String CACHE = SettingsSchema.CACHE.name();

    /** Matches a word after {@code --cache} that is meant as its value, even if it is a bad one, such as {@code 5}. */
    private static final Pattern CACHE_VALUE = Pattern.compile("true|false|(?:[0-9]+(?:ms|s|m|h|d)?)++");

    private static final String FILES = "files";
    private static final List<String> TARGETS = List.of("port", "application-port", "address", FILES);

    /**
     * The php-fpm socket paths on Debian, Fedora and Arch Linux. The Debian path is a symlink to the socket of the
     * installed version.
     */
    private static final List<String> PHP_SOCKETS =
            List.of("/run/php/php-fpm.sock", "/run/php-fpm/www.sock", "/run/php-fpm/php-fpm.sock");

    private final CommandContext context;
    private final Supplier<Optional<String>> container;
    private final Map<String, Supplier<List<String>>> everyday = new HashMap<>();
    private final Supplier<List<String>> protectedPaths;
    private final BooleanSupplier isPublic;
    private final BooleanSupplier compress;
    private final Supplier<Optional<String>> cache;
    private final Supplier<Optional<String>> settings;
    private final Supplier<List<String>> unset;
    private final BooleanSupplier spa;
    private final BooleanSupplier php;

    /** Adds the options to the command. */
    AddOptions(CommandSpec spec, CommandContext context) {
        this.context = context;
        spec.usageMessage().abbreviateSynopsis(true);
        container = CommandSpecs.option(spec, "NAME", "Uses the port inside this container", "--container");
        FilterSchema.EVERYDAY.forEach(key -> everyday.put(key.name(), option(spec, key)));
        protectedPaths =
                repeatable(spec, "--" + ProtectedPaths.NAME, "PATH", "Limits password, login and allow to PATH");
        isPublic = CommandSpecs.flag(spec, "Serves it without inherited or lost protection", "--" + PUBLIC);
        compress = CommandSpecs.flag(spec, "Compresses responses with zstd or gzip", "--compress");
        cache = CommandSpecs.optionalValue(
                spec,
                "--" + CACHE,
                "TIME",
                "Caches responses; for TIME if they state no lifetime",
                "true",
                CACHE_VALUE.asMatchPredicate());
        spa = CommandSpecs.flag(spec, "Serves a single-page application from /index.html", "--spa");
        php = CommandSpecs.flag(spec, "Runs the directory's scripts with php-fpm", "--php");
        settings = CommandSpecs.option(spec, "JSON", "Sets any keys of an application", "--settings");
        unset = repeatable(spec, "--unset", "KEY", "Removes a key, such as password");
    }

    private static Supplier<List<String>> option(CommandSpec spec, EverydayKey key) {
        String name = "--" + key.name();
        EverydayKey.Flag flag = key.flag();
        if (key.key().type() instanceof ListType<?>) {
            return repeatable(spec, name, flag.argument(), flag.help());
        }
        if (flag.argument().isEmpty()) {
            BooleanSupplier given = CommandSpecs.flag(spec, flag.help(), name);
            return () -> given.getAsBoolean() ? List.of("true") : List.of();
        }
        Supplier<Optional<String>> value = CommandSpecs.option(spec, flag.argument(), flag.help(), name);
        return () -> value.get().stream().toList();
    }

    private static Supplier<List<String>> repeatable(CommandSpec spec, String name, String label, String description) {
        return CommandSpecs.repeatable(spec, label, description + ". Repeatable", text -> text, name);
    }

    /** Returns the values of the flag of an everyday key. */
    private List<String> given(String key) {
        return Objects.requireNonNull(everyday.get(key)).get();
    }

    boolean changesAccess() {
        return isPublic()
                || unset.get().contains(PUBLIC)
                || !protectedPaths.get().isEmpty()
                || unset.get().contains(ProtectedPaths.NAME)
                || EverydayAccess.KEYS.stream()
                        .anyMatch(key -> !given(key).isEmpty() || unset.get().contains(key));
    }

    boolean isPublic() {
        return isPublic.getAsBoolean();
    }

    /** Returns the keys that {@code --unset} removes. */
    List<String> unset() {
        return unset.get();
    }

    /** Returns the query with which a request ends the protection that {@code --unset} removes. */
    String consentQuery() {
        return unset.get().isEmpty() ? "" : "?" + Consent.PARAMETER + "=true";
    }

    /** Returns the {@link ProtectedPaths} that an application with these keys will have. */
    List<String> protectedPathsAfter(JsonNode present) {
        List<String> kept = unset.get().contains(ProtectedPaths.NAME) ? List.of() : ProtectedPaths.in(present);
        return Stream.concat(kept.stream(), KeyChanges.elements(protectedPaths.get()))
                .distinct()
                .toList();
    }

    /** Returns the options that {@link #changesAccess change access}, for a shell. */
    String accessOptions() {
        StringBuilder text = new StringBuilder(isPublic() ? " --" + PUBLIC : "");
        unset.get().forEach(key -> text.append(" --unset ").append(QuotedText.forShell(key)));
        for (String key : EverydayAccess.KEYS) {
            given(key).forEach(value -> text.append(" --" + key + " " + QuotedText.forShell(value)));
        }
        protectedPaths
                .get()
                .forEach(path -> text.append(" --" + ProtectedPaths.NAME + " " + QuotedText.forShell(path)));
        return text.toString();
    }

    boolean redirects() {
        return !given("redirect").isEmpty();
    }

    /**
     * Applies the options to an application's keys. May prompt for passwords.
     *
     * @param present the application's current settings; a missing node for a new application
     * @throws CommandFailure if an option is malformed, or does not fit the application
     */
    KeyChanges apply(ApplicationFlag flag, JsonNode present) throws IOException {
        KeyChanges keys = new KeyChanges(present);
        for (String key : unset.get()) {
            if (!keys.unset(key)) {
                throw usage(flag.name() + " has no key " + QuotedText.quote(key)
                        + "; to see its keys and filters, run: scrimp edit " + QuotedText.forShell(flag.name()));
            }
        }
        if (spa.getAsBoolean() || php.getAsBoolean()) {
            keys.set(FILES, files(flag, keys.get(FILES)));
        }
        if (!flag.target().isEmpty() && !redirects() && TARGETS.stream().noneMatch(present::has)) {
            // A redirect would keep answering all requests, and none would reach the new target.
            keys.removeResponse();
        }
        settings.get().map(AddOptions::parseKeys).ifPresent(given -> given.forEachEntry(keys::set));
        container.get().ifPresent(name -> keys.set("container", TextNode.valueOf(name)));
        applyEverydayFlags(keys);
        if (!protectedPaths.get().isEmpty()) {
            refuseLimitInPassing(flag, present, keys);
            keys.setProtectedPaths(protectedPathsAfter(present));
        } else if (keys.accessKeys().isEmpty()) {
            keys.unset(ProtectedPaths.NAME);
        }
        return keys;
    }

    private static JsonNode parseKeys(String text) {
        try {
            if (Json.parse(text) instanceof ObjectNode keys) {
                return keys;
            }
        } catch (JsonProcessingException e) {
            // Reported below.
        }
        throw usage("--settings needs a JSON object, such as '{\"body-bytes\": \"100m\"}'");
    }

    /** Somebody who adds an allow list for a path does not mean to take the password from the other paths. */
    private void refuseLimitInPassing(ApplicationFlag flag, JsonNode present, KeyChanges keys) {
        List<String> unnamed =
                keys.accessKeys().stream().filter(key -> given(key).isEmpty()).toList();
        if (ProtectedPaths.in(present).isEmpty()
                && !unnamed.isEmpty()
                && unnamed.size() < keys.accessKeys().size()) {
            String paths = String.join(",", protectedPaths.get());
            throw usage(flag.name() + " was not changed: --protected-paths would also limit its "
                    + String.join(" and ", unnamed) + ", and make its other paths public. If you want that, first run:"
                    + " scrimp add " + QuotedText.forShell(flag.name()) + " --protected-paths "
                    + QuotedText.forShell(paths));
        }
    }

    /** Describes each list to which the options have added, and the paths that they protect, after {@link #apply}. */
    List<String> resultingLists(KeyChanges keys) {
        Stream<String> lists = FilterSchema.EVERYDAY.stream()
                .filter(list -> list.key().type() instanceof ListType<?>
                        && !given(list.name()).isEmpty())
                .map(list -> list.name() + " now lists " + String.join(", ", keys.entries(list.name())))
                .sorted();
        return Stream.concat(lists, protectedPathsNote(keys).stream()).toList();
    }

    private Optional<String> protectedPathsNote(KeyChanges keys) {
        List<String> paths = keys.protectedPaths();
        List<String> limited = keys.accessKeys();
        return changesAccess() && !paths.isEmpty()
                ? Optional.of(String.join(" and ", limited) + (limited.size() == 1 ? " applies" : " apply")
                        + " only to " + QuotedText.line(String.join(", ", paths)))
                : Optional.empty();
    }

    /** Says what a new redirect or target has displaced, after {@link #apply}. */
    List<String> redirectNotes(ApplicationFlag flag, JsonNode present, KeyChanges keys) {
        boolean setsTarget = !flag.target().isEmpty();
        if (!redirects() && !setsTarget) {
            return List.of();
        }
        List<String> notes = new ArrayList<>();
        JsonNode former = present.path("redirect");
        JsonNode redirect = keys.get("redirect");
        if (former.isTextual() && !former.equals(redirect)) {
            notes.add("it replaces the redirect to " + QuotedText.line(former.asText()));
        }
        if (redirect.isTextual()
                && (setsTarget || present.has("container") || TARGETS.stream().anyMatch(present::has))) {
            notes.add("the redirect replaces the application, which gets no requests until you run: scrimp add "
                    + QuotedText.forShell(flag.name()) + " --unset redirect");
        }
        return notes;
    }

    private void applyEverydayFlags(KeyChanges keys) throws IOException {
        for (EverydayKey key : FilterSchema.EVERYDAY) {
            if (key.isFilterKey() && !given(key.name()).isEmpty()) {
                keys.setFilterKey(key, given(key.name()));
            }
        }
        for (String header : given("header")) {
            String[] parts = header.split(":", 2);
            if (parts.length < 2) {
                throw usage("--header needs 'NAME: VALUE', not " + QuotedText.quote(header));
            }
            keys.setHeader(parts[0].strip(), parts[1].strip());
        }
        if (!given("strip-prefix").isEmpty()) {
            keys.setStripPrefix();
        }
        if (isPublic()) {
            keys.set(PUBLIC, BooleanNode.TRUE);
        }
        if (compress.getAsBoolean()) {
            keys.set("compress", BooleanNode.TRUE);
        }
        cache.get().ifPresent(value -> keys.set(CACHE, cacheValue(value)));
        given("redirect").forEach(keys::setRedirect);
        given("login").forEach(keys::setLogin);
        // Prompt for passwords last, so that errors in other options are reported before the user types anything.
        for (String user : given("password")) {
            if (user.contains(":")) {
                throw usage("--password takes only the name of the user; you will be prompted for the password");
            }
            keys.setPassword(user, new PasswordPrompt(context).hash("Password for " + QuotedText.line(user) + ": "));
        }
    }

    private static JsonNode cacheValue(String text) {
        try {
            CacheSpec cache = FilterSchema.CACHING.parse(text);
            return cache.lifetime().isZero() ? BooleanNode.valueOf(cache.on()) : TextNode.valueOf(text);
        } catch (BadValueException bad) {
            throw usage("--" + CACHE + " " + bad.reason());
        }
    }

    private ObjectNode files(ApplicationFlag flag, JsonNode present) {
        ObjectNode files = present.isObject() ? present.deepCopy() : JsonNodeFactory.instance.objectNode();
        String directory = flag.target().isEmpty() ? present.path("dir").asText(present.asText()) : flag.target();
        if (!directory.startsWith("/")) {
            throw usage(
                    "--spa and --php need a directory as the target, as in " + flag.name() + "=/srv/" + flag.name());
        }
        files.put("dir", directory);
        if (spa.getAsBoolean()) {
            files.put("spa", true).remove("fallback");
        } else if (!files.has("fallback")
                && !files.path("spa").asBoolean()
                && Files.exists(PathText.parse(directory).resolve("index.php"))) {
            files.put("fallback", "/index.php");
        }
        if (php.getAsBoolean() && !files.has("php")) {
            files.put("php", "unix:" + phpSocket());
        }
        return files;
    }

    private static String phpSocket() {
        return PHP_SOCKETS.stream()
                .filter(socket -> Files.exists(Path.of(socket)))
                .findFirst()
                .orElseThrow(() -> new CommandFailure("php-fpm has no socket at " + PHP_SOCKETS.get(0)
                        + "; install and start php-fpm. If its socket is elsewhere, leave out --php and set"
                        + " files.php with 'scrimp"
                        + " edit'"));
    }

    private static CommandFailure usage(String message) {
        return new CommandFailure(ExitCode.USAGE, message);
    }
}
