package io.scrimplb.app.platform.config.load;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Mapping;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.platform.config.ConfigChecks;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.ConfigWarnings;
import io.scrimplb.app.platform.config.LayerMerge;
import io.scrimplb.app.platform.config.OriginalSections;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.ScrimpSchema;
import io.scrimplb.app.platform.config.application.InlinedFiles;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.app.platform.config.file.Substitution;
import io.scrimplb.membership.Role;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Loads the configuration from flags, environment variables, a file and defaults, in that order of precedence.
 * Thread-safe.
 */
public final class ConfigLoader {
    /** The files to try, in order, if no configuration file is specified. */
    public static final List<Path> SEARCH_PATH = Stream.of("", "/etc/scrimplb")
            .flatMap(directory ->
                    Stream.of("scrimp.json", "scrimp.yaml", "scrimp.yml").map(name -> Path.of(directory, name)))
            .toList();

    /** The environment variable that specifies the configuration file. */
    private static final String FILE_VARIABLE = "SCRIMP_CONFIG";

    /** The keys that a command needs in order to find a running process; see {@link #loadToLocate}. */
    private static final List<String> LOCATING =
            List.of("lb", "admin-address", "admin-token", "state-dir", "application-config-dir", "timeouts.drain");

    private final ConfigSchema schema;
    private final Map<String, String> environment;
    private final List<Path> searchPath;

    /**
     * Creates a loader.
     *
     * @param environment all environment variables
     * @param searchPath the files to try if no file is specified
     */
    public ConfigLoader(ConfigSchema schema, Map<String, String> environment, List<Path> searchPath) {
        this.schema = schema;
        this.environment = Map.copyOf(environment);
        this.searchPath = List.copyOf(searchPath);
    }

    public ConfigSchema schema() {
        return schema;
    }

    /**
     * Loads a configuration.
     *
     * @throws ConfigException if it is invalid; contains all problems
     */
    public LoadedConfig load(LoadRequest request) throws ConfigException {
        ProblemList problems = new ProblemList();
        Optional<Path> file = file(request, problems);
        Substitution substitution = new Substitution(environment, schema::isSecret, problems);
        Mapping tree = fileLayer(file, request.role(), substitution, problems);
        failOn(problems, !tree.entries().isEmpty());
        return read(request, file, withUpperLayers(tree, request, substitution, problems), substitution, problems);
    }

    /**
     * Loads only the settings needed to contact the running process, such as the admin address and token. This is a
     * fallback for when the full configuration fails to load. The file may have been broken after the process started,
     * or may use environment variables that only that process has.
     *
     * @param failure the exception from {@link #load}. It is rethrown if it concerns one of the needed settings or the
     *     whole file
     */
    public LoadedConfig loadToLocate(LoadRequest request, ConfigException failure) throws ConfigException {
        if (failure.problems().stream()
                .map(problem -> problem.subject().name())
                .anyMatch(path -> path.isEmpty() || locates(path))) {
            throw failure;
        }
        ProblemList ignored = new ProblemList();
        Optional<Path> file = file(request, ignored);
        Substitution substitution = new Substitution(environment, schema::isSecret, ignored);
        Mapping tree = fileLayer(file, request.role(), substitution, ignored);
        Mapping all = withUpperLayers(tree, request, substitution, ignored);
        return read(request, file, locating(all, ""), substitution, new ProblemList());
    }

    /** Applies the environment and then the flags to the content of the file. */
    private Mapping withUpperLayers(
            Mapping file, LoadRequest request, Substitution substitution, ProblemList problems) {
        Mapping variables =
                new EnvironmentLayer(schema, environment, problems).read(request.role(), substitution.referenced());
        return request.overrides().over(schema, LayerMerge.merge(schema, variables, file));
    }

    private static boolean locates(String path) {
        return LOCATING.stream().anyMatch(key -> (key + ".").startsWith(path + "."));
    }

    private static Mapping locating(Mapping all, String path) {
        Map<String, ConfigNode.Entry> kept = new LinkedHashMap<>();
        all.entries().forEach((key, entry) -> {
            String inner = Values.join(path, key);
            if (locates(inner)) {
                kept.put(
                        key,
                        entry.value() instanceof Mapping below
                                ? new ConfigNode.Entry(entry.keyOrigin(), locating(below, inner))
                                : entry);
            }
        });
        return new Mapping(all.origin(), kept);
    }

    private LoadedConfig read(
            LoadRequest request, Optional<Path> file, Mapping tree, Substitution substitution, ProblemList problems)
            throws ConfigException {
        SchemaReader reader = new SchemaReader(problems, schema::typeOf);
        InlinedFiles inlined = InlinedFiles.anywhere(problems);
        Values root = reader.read(schema.root(), inlined.apply(tree), "").orElseThrow();
        new ConfigChecks(problems).check(root, request.role(), schema);
        failOn(problems, false);
        List<EffectiveValue> values = ScrimpSchema.withRoleDefaults(reader.effective(), root, request.role());
        ScrimpConfig config = ScrimpSchema.toConfig(root, schema);
        List<String> warnings = new ArrayList<>(ConfigWarnings.of(
                root,
                schema,
                request.role().or(config::role),
                config.loadBalancer().logins()));
        warnings.addAll(FilePermissionChecks.warnings(file, values, substitution.replaced(), environment));
        return new LoadedConfig(
                schema,
                config,
                file,
                values,
                ClusterSettings.of(root, schema),
                warnings,
                Stream.concat(unread(request, file), inlined.missingPages().stream())
                        .toList(),
                request.overrides().onlyOrchestrator(),
                () -> load(request));
    }

    /**
     * Warns about configuration files that were skipped because another file in the same directory took precedence. For
     * example, only one of {@code scrimp.yaml} and {@code scrimp.json} is loaded.
     */
    private Stream<Problem> unread(LoadRequest request, Optional<Path> file) {
        if (request.file().isPresent()
                || !environment.getOrDefault(FILE_VARIABLE, "").isEmpty()) {
            return Stream.empty();
        }
        if (file.isEmpty()) {
            return searchPath.stream().flatMap(ConfigLoader::misnamed);
        }
        Path read = file.get();
        return searchPath.stream()
                .filter(other -> !other.equals(read)
                        && Objects.equals(other.getParent(), read.getParent())
                        && Files.exists(other))
                .map(other -> SettingProblem.VALUE_INVALID.at(
                        new ValueOrigin.InFile(other.toString(), 0, 0),
                        "",
                        "is ignored, because " + read
                                + " takes precedence; put all settings into one file, and delete the other"));
    }

    /** Reports the names that editors give to a file that was meant to be {@code wanted}. */
    private static Stream<Problem> misnamed(Path wanted) {
        String name = String.valueOf(wanted.getFileName());
        int dot = name.lastIndexOf('.') + 1;
        return Stream.of(
                        name + ".txt",
                        name.substring(0, dot) + name.substring(dot).toUpperCase(Locale.ROOT))
                .map(wanted::resolveSibling)
                .filter(Files::exists)
                .map(other -> SettingProblem.VALUE_INVALID.at(
                        new ValueOrigin.InFile(other.toString(), 0, 0), "", "is ignored; rename it to " + name));
    }

    /** Returns the file that {@link #load} would read, or empty if no file is specified or found. */
    public Optional<Path> find(Optional<Path> named) {
        ProblemList ignored = new ProblemList();
        return file(new LoadRequest(named, Optional.empty(), Overrides.NONE), ignored);
    }

    private Optional<Path> file(LoadRequest request, ProblemList problems) {
        if (request.file().isPresent()) {
            return request.file();
        }
        String named = environment.getOrDefault(FILE_VARIABLE, "");
        if (!named.isEmpty()) {
            try {
                return Optional.of(Path.of(named));
            } catch (InvalidPathException bad) {
                problems.add(
                        new ValueOrigin.Environment(FILE_VARIABLE),
                        "",
                        QuotedText.quote(named) + " is not a valid file name");
            }
        }
        return searchPath.stream().filter(Files::exists).findFirst();
    }

    /**
     * Returns whether a file is empty or has only comments. That can be an accident, so it counts as a missing file, which
     * replaces no protection. A pipe does not count, because it is empty whenever it is read again.
     */
    static boolean hasNoSettings(Path file) {
        return Files.isRegularFile(file)
                && SourceFile.read(file, ValueOrigin.DEFAULT, "", new ProblemList())
                        .filter(text -> DocumentParser.hasNoContent(text, DocumentParser.isYaml(file.toString())))
                        .isPresent();
    }

    private Mapping fileLayer(
            Optional<Path> file, Optional<Role> role, Substitution substitution, ProblemList problems) {
        if (file.isEmpty() || hasNoSettings(file.get())) {
            return Mapping.empty(ValueOrigin.DEFAULT);
        }
        String name = file.get().toString();
        Optional<ConfigNode> root = SourceFile.read(file.get(), new ValueOrigin.InFile(name, 0, 0), "", problems)
                .flatMap(text -> DocumentParser.unlimited(name, problems).parse(text, DocumentParser.isYaml(name)))
                .map(node -> node instanceof Mapping mapping
                        ? OriginalSections.flatten(mapping, role, schema, problems)
                        : node)
                .map(substitution::apply);
        if (root.isEmpty()) {
            return Mapping.empty(new ValueOrigin.InFile(name, 0, 0));
        }
        if (root.get() instanceof Mapping mapping) {
            return mapping;
        }
        problems.add(
                root.get().origin(),
                "",
                "expected an object { … }, not " + root.get().label());
        return Mapping.empty(root.get().origin());
    }

    /**
     * Aborts loading if the configuration could not be read. Continuing would only add misleading errors about missing
     * keys.
     *
     * @param readable whether the configuration could be read
     */
    private static void failOn(ProblemList problems, boolean readable) throws ConfigException {
        if (!problems.isEmpty() && !readable) {
            throw new ConfigException(problems.list());
        }
    }
}
