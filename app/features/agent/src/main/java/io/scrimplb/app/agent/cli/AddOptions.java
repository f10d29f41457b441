package io.scrimplb.app.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.core.cli.CommandContext;
import io.scrimplb.app.core.cli.CommandFailure;
import io.scrimplb.app.core.cli.CommandSpecs;
import io.scrimplb.app.core.cli.ExitCode;
import io.scrimplb.app.core.cli.PasswordPrompt;
import io.scrimplb.app.core.config.application.ApplicationFlag;
import io.scrimplb.app.core.config.settings.EverydayAccess;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.QuotedText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** Defines the {@code scrimp add} options for common settings and translates them to application keys. */
final class AddOptions {

    private static final String FILES = "files";
    private static final List<String> TARGETS = List.of("port", "application-port", "address", "addresses", FILES);

    /**
     * The php-fpm socket paths on Debian, Fedora and Arch Linux. The Debian path is a symlink to the socket of the
     * installed version.
     */
    private static final List<String> PHP_SOCKETS =
            List.of("/run/php/php-fpm.sock", "/run/php-fpm/www.sock", "/run/php-fpm/php-fpm.sock");

    private final CommandContext context;
    private final Supplier<Optional<String>> container;
    private final Supplier<List<String>> users;
    private final Supplier<List<String>> networks;
    private final Supplier<List<String>> headers;
    private final BooleanSupplier stripPrefix;
    private final Supplier<Optional<String>> redirect;
    private final Supplier<Optional<String>> login;
    private final BooleanSupplier compress;
    private final Supplier<List<String>> unset;
    private final BooleanSupplier spa;
    private final BooleanSupplier php;

    /** Adds the options to the command. */
    AddOptions(CommandSpec spec, CommandContext context) {
        this.context = context;
        spec.usageMessage().abbreviateSynopsis(true);
        container = CommandSpecs.option(spec, "NAME", "Uses the port inside this container", "--container");
        users = repeatable(spec, "--password", "USER", "Requires this user's password");
        login = CommandSpecs.option(spec, "NAME", "Requires a login with this entry of 'logins'", "--login");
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
        compress = CommandSpecs.flag(spec, "Compresses responses with zstd or gzip", "--compress");
        spa = CommandSpecs.flag(spec, "Serves a single-page application from /index.html", "--spa");
        php = CommandSpecs.flag(spec, "Runs the directory's scripts with php-fpm", "--php");
        unset = repeatable(spec, "--unset", "KEY", "Removes a key, such as password");
    }

    private static Supplier<List<String>> repeatable(CommandSpec spec, String name, String label, String description) {
        return CommandSpecs.repeatable(spec, label, description + ". Repeatable", text -> text, name);
    }

    boolean changesAccess() {
        return !users.get().isEmpty()
                || !networks.get().isEmpty()
                || login.get().isPresent()
                || unset.get().stream().anyMatch(EverydayAccess.KEYS::contains);
    }

    boolean redirects() {
        return redirect.get().isPresent();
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
                        + "; to see its keys and filters, run: scrimp edit " + flag.name());
            }
        }
        if (spa.getAsBoolean() || php.getAsBoolean()) {
            keys.set(FILES, files(flag, keys.get(FILES)));
        }
        if (!flag.target().isEmpty() && !redirects() && TARGETS.stream().noneMatch(present::has)) {
            // A redirect would keep answering all requests, and none would reach the new target.
            keys.removeResponse();
        }
        container.get().ifPresent(name -> keys.set("container", TextNode.valueOf(name)));
        applyEverydayFlags(keys);
        return keys;
    }

    /** Describes each list to which the options have added, after {@link #apply}. */
    List<String> resultingLists(KeyChanges keys) {
        return Map.of("allow", networks, "password", users, "header", headers).entrySet().stream()
                .filter(option -> !option.getValue().get().isEmpty())
                .map(option -> option.getKey() + " now lists " + String.join(", ", keys.entries(option.getKey())))
                .sorted()
                .toList();
    }

    private void applyEverydayFlags(KeyChanges keys) throws IOException {
        if (!networks.get().isEmpty()) {
            keys.addAllowed(networks.get().stream()
                    .flatMap(value -> Stream.of(value.split(",", -1)))
                    .map(String::strip)
                    .toList());
        }
        for (String header : headers.get()) {
            String[] parts = header.split(":", 2);
            if (parts.length < 2) {
                throw usage("--header needs 'NAME: VALUE', not " + QuotedText.quote(header));
            }
            keys.setHeader(parts[0].strip(), parts[1].strip());
        }
        if (stripPrefix.getAsBoolean()) {
            keys.setStripPrefix();
        }
        if (compress.getAsBoolean()) {
            keys.set("compress", BooleanNode.TRUE);
        }
        redirect.get().ifPresent(keys::setRedirect);
        login.get().ifPresent(keys::setLogin);
        // Prompt for passwords last, so that errors in other options are reported before the user types anything.
        for (String user : users.get()) {
            if (user.contains(":")) {
                throw usage("--password takes only the name of the user; you will be prompted for the password");
            }
            keys.setPassword(user, new PasswordPrompt(context).hash("Password for " + QuotedText.line(user) + ": "));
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
