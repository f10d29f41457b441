package io.scrimplb.app.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.PasswordPrompt;
import io.scrimplb.app.core.config.application.ApplicationFlag;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.QuotedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Defines the {@code scrimp add} options for common settings and translates them to application keys. */
final class AddOptions {
    private static final String FILTERS = "filters";
    private static final String FILES = "files";
    private static final List<String> TARGETS = List.of("port", "application-port", "address", "addresses", FILES);

    /**
     * The order in which new filters are inserted. Address checks come before authentication, so that a blocked client
     * is never asked for a password. Both come before the remaining filters.
     */
    private static final List<String> FILTER_ORDER =
            List.of("allow", "deny", "rate-limit", "auth", "headers", "respond", "rewrite");

    /**
     * The php-fpm socket paths on Debian, Fedora and Arch Linux. The Debian path is a symlink to the socket of the
     * installed version.
     */
    private static final List<String> PHP_SOCKETS =
            List.of("/run/php/php-fpm.sock", "/run/php-fpm/www.sock", "/run/php-fpm/php-fpm.sock");

    private final CommandContext context;
    private final Supplier<List<String>> users;
    private final Supplier<List<String>> networks;
    private final Supplier<List<String>> headers;
    private final BooleanSupplier stripPrefix;
    private final Supplier<Optional<String>> redirect;
    private final BooleanSupplier spa;
    private final BooleanSupplier php;

    /** Adds the options to the command. */
    AddOptions(CommandSpec spec, CommandContext context) {
        this.context = context;
        users = repeatable(spec, "--password", "USER", "Requires a login, and asks for this user's password");
        networks = repeatable(
                spec,
                "--allow",
                "NETWORK",
                "Allows only these clients: a network such as 192.0.2.0/24, 'private', a host name or file:PATH");
        headers = repeatable(spec, "--header", "'NAME: VALUE'", "Sets a header in all responses");
        stripPrefix = CommandSpecs.flag(spec, "Removes the application's path from each request", "--strip-prefix");
        redirect = CommandSpecs.option(
                spec,
                "URL",
                "Redirects all requests to URL. The request's path and query are kept unless URL has a"
                        + " path. Needs no TARGET",
                "--redirect");
        spa = CommandSpecs.flag(spec, "Serves a single-page application from /index.html", "--spa");
        php = CommandSpecs.flag(spec, "Runs the directory's scripts with php-fpm", "--php");
    }

    private static Supplier<List<String>> repeatable(CommandSpec spec, String name, String label, String description) {
        OptionSpec option = OptionSpec.builder(name)
                .paramLabel(label)
                .type(List.class)
                .auxiliaryTypes(String.class)
                .description(description + ". Repeatable")
                .build();
        spec.addOption(option);
        return () -> CommandSpecs.<List<String>>value(option).orElse(List.of());
    }

    boolean redirects() {
        return redirect.get().isPresent();
    }

    /**
     * Translates the command-line options into application settings. Returns only the top-level keys that change, each
     * with its complete new value. May prompt for passwords.
     *
     * @param present the application's current settings; a missing node for a new application
     * @throws CommandFailure if an option is malformed, or does not fit the application
     */
    ObjectNode settings(ApplicationFlag flag, JsonNode present) throws IOException {
        ObjectNode settings = JsonNodeFactory.instance.objectNode();
        if (spa.getAsBoolean() || php.getAsBoolean()) {
            settings.set(FILES, files(flag, present.path(FILES)));
        }
        ArrayNode before = settings.arrayNode();
        if (present.has(FILTERS)) {
            JsonNode written = present.get(FILTERS);
            (written.isArray() ? written.valueStream() : Stream.of(written)).forEach(before::add);
        }
        ArrayNode filters = before.deepCopy();
        if (!flag.target().isEmpty() && !redirects() && TARGETS.stream().noneMatch(present::has)) {
            // Remove the redirect filter when a redirect-only application gets a target. Otherwise, the filter would
            // keep answering all requests and none would reach the target.
            filters.removeIf(entry -> entry.size() == 1 && entry.has("respond"));
        }
        changeFilters(filters);
        if (!filters.equals(before)) {
            settings.set(FILTERS, filters);
        }
        return settings;
    }

    private void changeFilters(ArrayNode filters) throws IOException {
        if (!networks.get().isEmpty()) {
            ArrayNode allowed =
                    filter(filters, "allow", entry -> !entry.has("unless")).putArray("allow");
            networks.get().stream()
                    .flatMap(value -> Stream.of(value.split(",", -1)))
                    .forEach(network -> allowed.add(network.strip()));
        }
        for (String header : headers.get()) {
            String[] parts = header.split(":", 2);
            if (parts.length < 2) {
                throw usage("--header needs 'NAME: VALUE', not " + QuotedText.quote(header));
            }
            ObjectNode set = filter(
                            filters,
                            "headers",
                            entry -> !entry.has("unless")
                                    && !entry.at("/headers/response").has("status"))
                    .withObject("/headers/response/set");
            String name = parts[0].strip();
            set.properties()
                    .removeIf(old ->
                            old.getKey().equalsIgnoreCase(name) && !old.getKey().equals(name));
            set.put(name, parts[1].strip());
        }
        if (stripPrefix.getAsBoolean()) {
            filter(filters, "rewrite", entry -> entry.path("rewrite").isObject() && !entry.has("unless"))
                    .withObject("/rewrite")
                    .put("path", "/");
        }
        redirect.get()
                .ifPresent(url -> filter(filters, "respond", entry -> !entry.has("unless"))
                        .putObject("respond")
                        .put("status", 308)
                        .put("location", location(url)));
        // Prompt for passwords last, so that errors in other options are reported before the user types anything.
        for (String user : users.get()) {
            if (user.contains(":")) {
                throw usage("--password takes only the name of the user; you will be prompted for the password");
            }
            String hash = new PasswordPrompt(context).hash("Password for " + QuotedText.line(user) + ": ");
            filter(filters, "auth", entry -> entry.path("auth").has("users"))
                    .withObject("/auth/users")
                    .put(user, hash);
        }
    }

    /**
     * Returns the first filter of the given kind that satisfies {@code matches}. Filters with a {@code when} condition
     * are skipped. If none is found, inserts and returns an empty filter.
     */
    private static ObjectNode filter(ArrayNode filters, String kind, Predicate<JsonNode> matches) {
        return filters.valueStream()
                .filter(entry -> entry.has(kind) && !entry.has("when") && matches.test(entry))
                .map(ObjectNode.class::cast)
                .findFirst()
                .orElseGet(() -> filters.insertObject(position(filters, kind)));
    }

    /**
     * Returns the index at which to insert a new filter, following {@code FILTER_ORDER}. If the existing filters are
     * out of order, the new filter still goes after all filters that should precede it. For example, {@code auth} goes
     * after every {@code allow}.
     */
    private static int position(ArrayNode filters, String kind) {
        int rank = FILTER_ORDER.indexOf(kind);
        List<String> earlier = FILTER_ORDER.subList(0, rank);
        List<String> later = FILTER_ORDER.subList(rank + 1, FILTER_ORDER.size());
        int position = filters.size();
        for (int i = filters.size() - 1; i >= 0 && earlier.stream().noneMatch(filters.get(i)::has); i--) {
            if (later.stream().anyMatch(filters.get(i)::has)) {
                position = i;
            }
        }
        return position;
    }

    private static String location(String url) {
        String whole = url.contains("://") || url.startsWith("/") ? url : "https://" + url;
        return whole.matches("[a-z]+://[^/?{]+/?") ? whole.replaceFirst("/$", "") + "{path}{query}" : whole;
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
        if (php.getAsBoolean() && !files.has("no-scripts-in")) {
            // Do not run scripts that visitors have uploaded. WordPress and many other applications store such files in
            // directories named "uploads".
            files.putArray("no-scripts-in").add("uploads");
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
