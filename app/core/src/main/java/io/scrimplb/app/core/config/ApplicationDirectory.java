package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.ConfigProblem;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.QuotedText;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueOrigin;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.membership.wire.WireLimits;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A directory of application files. Each {@code *.yaml}, {@code *.yml} or {@code *.json} file holds one application or a list of them, and
 * its name is the default for theirs. Files whose name starts with a dot are ignored, because editors and tools use such names for unfinished
 * files. So is a configuration file such as {@code scrimp.json}.
 *
 * <p>People who may write to the directory may deploy applications, but may not read everything that this process can
 * read. So the files cannot use environment variables or links to other places (see {@link ContainedFile}), and of a
 * {@code ca} file only the certificates are read. Error pages must be in the directory. Thread-safe.
 */
public final class ApplicationDirectory {
    /** Limit for the number of files. More are a sign of a wrong directory. */
    public static final int MAX_FILES = 1000;
    /**
     * Size limit for a file, enough for about 400 applications. Reading a file takes up to 60 times its size in memory,
     * here 8 MiB, and a small backend has a heap of 32 MiB.
     */
    static final int MAX_FILE_BYTES = 128 * 1024;
    /** Size limit for all files together. More could not be announced. */
    static final int MAX_BYTES = WireLimits.MESSAGE_BYTES;

    /** Limit for warnings, because each is a line in the log. */
    private static final int MAX_NOTES = 100;

    private final Path directory;
    private final AllowedDirs allowed;
    private final List<String> allowedUnits;

    /**
     * @param directory need not exist yet
     * @param allowedDirs within which its files may name directories and sockets
     * @param allowedUnits the systemd services that they may name
     */
    public ApplicationDirectory(Path directory, List<Path> allowedDirs, List<String> allowedUnits) {
        this(directory, AllowedDirs.of(allowedDirs), allowedUnits);
    }

    /** As the other constructor. {@link AllowedDirs#ANY} is only for a directory that nobody but the user of this process can write. */
    public ApplicationDirectory(Path directory, AllowedDirs allowed, List<String> allowedUnits) {
        this.allowedUnits = List.copyOf(allowedUnits);
        this.allowed = allowed;
        this.directory = directory;
    }

    /**
     * The content of the directory at one moment.
     *
     * @param applications in the order of the file names, one for each endpoint
     * @param problems errors in files that were skipped, and missing error pages
     * @param warnings warnings, one line each
     * @param outdated the applications that go on although their file has a problem, by that file
     * @param closed the routes of the definitions that were skipped, as in {@link ApplicationDefinition#closed}
     * @param files the file that defines each application, by the application's name
     */
    public record Reading(
            List<ApplicationDefinition> applications,
            List<ConfigProblem> problems,
            List<String> warnings,
            Map<String, List<String>> outdated,
            List<ApplicationDefinition> closed,
            Map<String, Path> files) {
        public Reading {
            files = Map.copyOf(files);
            closed = List.copyOf(closed);
            applications = List.copyOf(applications);
            problems = List.copyOf(problems);
            warnings = List.copyOf(warnings);
            outdated = Map.copyOf(outdated);
        }

        public Reading(List<ApplicationDefinition> applications, List<ConfigProblem> problems, List<String> warnings) {
            this(applications, problems, warnings, Map.of(), List.of(), Map.of());
        }

        /** The problems that may hide an application. */
        public List<ConfigProblem> errors() {
            return problems.stream().filter(one -> !one.tolerated()).toList();
        }
    }

    /**
     * The content of one file. Has no applications if there are other problems than missing error pages.
     *
     * @param text what was read; empty if the file could not be read
     * @param named other files that it names and that were read
     * @param closed the routes that can be made out of an invalid file
     */
    record FileReading(
            Path file,
            String text,
            List<Path> named,
            List<Located> applications,
            List<ConfigProblem> problems,
            List<String> warnings,
            List<ApplicationDefinition> closed) {
        static FileReading empty(Path file) {
            return new FileReading(file, "", List.of(), List.of(), List.of(), List.of(), List.of());
        }

        FileReading withoutText() {
            return new FileReading(file, "", named, applications, problems, warnings, closed);
        }
    }

    /** An application, and where its name was written. */
    record Located(ApplicationDefinition application, ValueOrigin origin, String path) {
        /** One for each endpoint. */
        static List<Located> of(Values values, AllowedDirs allowed) {
            return ApplicationSchema.toConfigs(values, allowed).stream()
                    .map(one -> new Located(
                            one, values.origin(ApplicationSchema.NAME), values.path(ApplicationSchema.NAME)))
                    .toList();
        }

        /**
         * Adds it to the applications of its name, if it is a further endpoint of them.
         *
         * @return why it is not; empty if it was added
         */
        Optional<String> joinTo(Map<String, List<Located>> byName) {
            List<Located> same = byName.computeIfAbsent(application.name(), name -> new ArrayList<>());
            for (Located other : same) {
                if (!application.isAnotherEndpointOf(other.application)) {
                    return Optional.of(QuotedText.quote(application.name())
                            + " is already the name of the application at " + other.origin
                            + "; rename one, or give both the same routes and different addresses");
                }
            }
            same.add(this);
            return Optional.empty();
        }
    }

    /**
     * The files in the directory, by name.
     *
     * @param complete false if the directory exists but could not be listed, so that files may be missing here
     * @param identity differs if another directory takes the place of this one; empty if there is none
     */
    record Listing(Map<String, Path> files, List<ConfigProblem> problems, boolean complete, String identity) {}

    /** Matches the name of an application file. Its group is the default name of the applications, without an optional {@code .scrimp}. */
    private static final Pattern FILE_NAME =
            Pattern.compile("(?!scrimp\\.[a-z]+$)([^.].*?)(?:\\.scrimp)?\\.(?:json|ya?ml)", Pattern.DOTALL);

    /** Reads all files. Skips invalid ones and reports them as problems. */
    public Reading read() {
        Listing listing = list();
        List<FileReading> readings =
                listing.files().values().stream().map(this::read).toList();
        return combine(readings, listing.problems());
    }

    /**
     * Finds the file that defines an application. Without a valid one, returns an invalid file that seems to be meant for it. Reads all files.
     */
    public Optional<ApplicationFile> find(String name) {
        Optional<ApplicationFile> invalid = Optional.empty();
        for (Path path : list().files().values()) {
            FileReading reading = read(path);
            if (reading.applications().stream()
                    .anyMatch(one -> one.application().name().equals(name))) {
                return Optional.of(new ApplicationFile(this, reading));
            }
            boolean meant = defaultName(path).equals(Optional.of(name))
                    || reading.closed().stream().anyMatch(one -> one.name().equals(name));
            if (invalid.isEmpty()
                    && meant
                    && reading.applications().isEmpty()
                    && !reading.problems().isEmpty()) {
                invalid = Optional.of(new ApplicationFile(this, reading));
            }
        }
        return invalid;
    }

    /** Returns a file for a new application, under a name that is not in use. It is empty, and does not exist yet. */
    public ApplicationFile create(String name) {
        String stem = defaultName(Path.of(name + ".yaml")).isPresent() ? name : "application-" + name;
        Path path = directory.resolve(stem + ".yaml");
        for (int number = 2; Files.exists(path, LinkOption.NOFOLLOW_LINKS); number++) {
            path = directory.resolve(stem + "_" + number + ".yaml");
        }
        return new ApplicationFile(this, FileReading.empty(path));
    }

    /** The name of the applications in a file that do not have one of their own; empty if the file is not an application file. */
    static Optional<String> defaultName(Path file) {
        Matcher name = FILE_NAME.matcher(String.valueOf(file.getFileName()));
        return name.matches() ? Optional.of(name.group(1)) : Optional.empty();
    }

    public Path path() {
        return directory;
    }

    Listing list() {
        Map<String, Path> files = new TreeMap<>();
        ProblemList problems = new ProblemList();
        ValueOrigin origin = new ValueOrigin.InFile(directory.toString(), 0, 0);
        if (!Files.exists(directory)) {
            problems.add(origin, "", "no such directory; it will be read as soon as it exists");
            return new Listing(files, problems.list(), true, "");
        }
        boolean complete = false;
        try (DirectoryStream<Path> stream =
                Files.newDirectoryStream(directory, file -> defaultName(file).isPresent())) {
            for (Path file : stream) {
                if (files.size() == MAX_FILES) {
                    problems.add(origin, "", "contains more than " + MAX_FILES + " files; the others are ignored");
                    break;
                }
                files.put(String.valueOf(file.getFileName()), file);
            }
            complete = true;
            dropBeyondLimit(files, problems);
        } catch (DirectoryIteratorException failed) {
            problems.add(origin, "", "cannot be listed: " + QuotedText.line(IoErrorText.text(failed)));
        } catch (IOException failed) {
            problems.add(
                    origin,
                    "",
                    Files.isDirectory(directory)
                            ? SourceFile.reason(directory.resolve("."), failed)
                            : "is not a directory");
        }
        return new Listing(files, problems.list(), complete, identity(directory));
    }

    /** Keeps the first files by name, so that the result is always the same. */
    private void dropBeyondLimit(Map<String, Path> files, ProblemList problems) throws IOException {
        long bytes = 0;
        for (Map.Entry<String, Path> file : List.copyOf(files.entrySet())) {
            long size = Files.isRegularFile(file.getValue()) ? Files.size(file.getValue()) : 0;
            // A file that is too large by itself is refused when it is read.
            bytes += size > MAX_FILE_BYTES ? 0 : size;
            if (bytes > MAX_BYTES) {
                files.remove(file.getKey());
                problems.add(
                        new ValueOrigin.InFile(file.getValue().toString(), 0, 0),
                        "",
                        "is ignored, because the files before it reach the limit of " + MAX_BYTES / 1024 + " KiB");
            }
        }
    }

    private static String identity(Path directory) {
        try {
            return "is "
                    + Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
        } catch (IOException gone) {
            return "";
        }
    }

    FileReading read(Path file) {
        ProblemList problems = new ProblemList();
        Optional<String> text = SourceFile.read(
                file,
                it -> ContainedFile.open(directory, it, MAX_FILE_BYTES),
                new ValueOrigin.InFile(file.toString(), 0, 0),
                "",
                problems);
        return read(file, text, problems);
    }

    /** As if the file had this text. */
    FileReading read(Path file, String text) {
        ProblemList problems = new ProblemList();
        if (text.getBytes(StandardCharsets.UTF_8).length > MAX_FILE_BYTES) {
            problems.add(new ValueOrigin.InFile(file.toString(), 0, 0), "", SourceFile.tooLarge(MAX_FILE_BYTES));
            return read(file, Optional.empty(), problems);
        }
        return read(file, Optional.of(text), problems);
    }

    private FileReading read(Path file, Optional<String> source, ProblemList problems) {
        String name = file.toString();
        String defaultName = defaultName(file).orElseThrow();
        List<Values> decoded = new ArrayList<>();
        InlinedFiles inlined = InlinedFiles.within(directory, problems);
        source.flatMap(text -> new DocumentParser(name, problems).parse(text, DocumentParser.isYaml(name)))
                .map(node -> Substitution.withoutEnvironment(problems).apply(node))
                .map(inlined::apply)
                .ifPresent(root ->
                        decode(root, defaultName, new SchemaReader(problems, ApplicationDirectory::typeOf), decoded));
        new ConfigChecks(problems).checkApplications(decoded);
        decoded.forEach(values -> LocalTargetSchema.checkAllowed(values, allowed, problems));
        decoded.forEach(values -> SleepSchema.checkAllowed(values, allowedUnits, problems));
        if (!problems.isEmpty()) {
            List<ApplicationDefinition> closed =
                    UnreadableDefinitions.in(source.orElse(""), DocumentParser.isYaml(name), defaultName);
            return new FileReading(file, source.orElse(""), List.of(), List.of(), problems.list(), List.of(), closed);
        }
        List<String> warnings = new ArrayList<>();
        List<Located> located = new ArrayList<>();
        List<Path> named = new ArrayList<>(inlined.files());
        for (Values values : decoded) {
            ConfigWarnings.ofApplication(values)
                    .forEach(warning -> warnings.add(QuotedText.printable(name) + ": " + warning));
            values.find(ApplicationSchema.BACKEND_TLS)
                    .flatMap(tls -> tls.find(ApplicationSchema.CA))
                    .ifPresent(authorities -> named.add(authorities.file()));
            located.addAll(Located.of(values, allowed));
        }
        return new FileReading(file, source.orElse(""), named, located, inlined.missingPages(), warnings, List.of());
    }

    /** If two files have different applications with the same name, the first file wins. */
    static Reading combine(Collection<FileReading> readings, List<ConfigProblem> listingProblems) {
        List<ConfigProblem> problems = new ArrayList<>(listingProblems);
        List<String> warnings = new ArrayList<>();
        List<ApplicationDefinition> applications = new ArrayList<>();
        Map<String, List<Located>> byName = new HashMap<>();
        Map<String, List<String>> outdated = new HashMap<>();
        List<ApplicationDefinition> closed = new ArrayList<>();
        Map<String, Path> files = new HashMap<>();
        for (FileReading reading : readings) {
            closed.addAll(reading.closed());
            if (!reading.problems().isEmpty() && !reading.applications().isEmpty()) {
                outdated.put(
                        reading.file().toString(),
                        reading.applications().stream()
                                .map(one -> one.application().name())
                                .distinct()
                                .toList());
            }
            problems.addAll(reading.problems());
            warnings.addAll(reading.warnings());
            for (Located located : reading.applications()) {
                files.putIfAbsent(located.application().name(), reading.file());
                located.joinTo(byName)
                        .ifPresentOrElse(
                                why -> {
                                    problems.add(new ConfigProblem(
                                            located.origin(), located.path(), why + "; this entry is skipped"));
                                    closed.add(located.application().closed());
                                },
                                () -> applications.add(located.application()));
            }
        }
        return new Reading(
                applications,
                ProblemList.shortened(problems),
                warnings.subList(0, Math.min(warnings.size(), MAX_NOTES)),
                outdated,
                closed,
                files);
    }

    /** Reads {@code ca} files with less detailed error messages. */
    private static ValueType<?> typeOf(Key<?> key, Values siblings) {
        return key.name().equals(ApplicationSchema.CA.name()) ? PemTypes.GUARDED_AUTHORITIES : key.type();
    }

    private static void decode(ConfigNode root, String defaultName, SchemaReader reader, List<Values> decoded) {
        List<ConfigNode> nodes = root instanceof Sequence sequence ? sequence.elements() : List.of(root);
        for (int i = 0; i < nodes.size(); i++) {
            String path = root instanceof Sequence ? "[" + i + "]" : "";
            Optional<Values> values =
                    reader.read(ApplicationSchema.APPLICATION, named(nodes.get(i), defaultName), path);
            values.ifPresent(decoded::add);
        }
    }

    private static ConfigNode named(ConfigNode node, String defaultName) {
        if (!(node instanceof ConfigNode.Mapping application)) {
            return node;
        }
        Map<String, ConfigNode.Entry> entries = new LinkedHashMap<>(application.entries());
        ConfigNode name = ConfigNode.Scalar.of(application.origin(), defaultName);
        entries.putIfAbsent(ApplicationSchema.NAME.name(), new ConfigNode.Entry(application.origin(), name));
        return new ConfigNode.Mapping(application.origin(), entries);
    }
}
