package io.scrimplb.app.platform.config.application;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.QuotedText;
import io.scrimplb.app.model.problem.SettingProblem;
import io.scrimplb.app.model.problem.ValueOrigin;
import io.scrimplb.app.model.schema.ConfigNode;
import io.scrimplb.app.model.schema.ConfigNode.Sequence;
import io.scrimplb.app.model.schema.DocumentParser;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ProblemList;
import io.scrimplb.app.model.schema.SchemaReader;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.model.schema.Values;
import io.scrimplb.app.platform.config.file.ContainedFile;
import io.scrimplb.app.platform.config.file.FileStamp;
import io.scrimplb.app.platform.config.file.FileTimes;
import io.scrimplb.app.platform.config.file.PemTypes;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.app.platform.config.file.Substitution;
import io.scrimplb.app.platform.config.settings.EverydayAccess;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.membership.wire.WireLimits;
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
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A directory of application files. Each {@code *.yaml}, {@code *.yml} or {@code *.json} file holds one application or
 * a list of applications. The file name is the default application name. Dotfiles and configuration files such as
 * {@code scrimp.json} are ignored. Thread-safe.
 *
 * <p>Write access to the directory must not let a user read this process's secrets, so these restrictions apply:
 *
 * <ul>
 * <li>Application files cannot use environment variables.
 * <li>Symbolic links and error pages must stay inside the directory; see {@link ContainedFile}.
 * <li>Everything in a {@code ca} file is ignored except the certificates.
 * </ul>
 */
public final class ApplicationDirectory {
    /** The name of the default directory, which is among the state files of the process. */
    public static final String DEFAULT_NAME = "apps.d";

    /** A second directory in the image. Its files belong to the host, so commands do not change them. */
    public static final Path MOUNTED = Path.of("/config", DEFAULT_NAME);

    /** Maximum number of files. A larger number suggests that the wrong directory is configured. */
    public static final int MAX_FILES = 1000;
    /**
     * Maximum size of one application file, enough for about 400 applications. Parsing such a file can take 8 MiB of
     * memory, a quarter of a small backend's heap.
     */
    static final int MAX_FILE_BYTES = 128 * 1024;
    /** Maximum total size of the files. Anything larger would not fit in an announcement. */
    public static final int MAX_BYTES = WireLimits.MESSAGE_BYTES;

    /** Maximum number of warnings, since each warning is logged. */
    private static final int MAX_NOTES = 100;

    private final Path directory;
    private final Supplier<AllowedDirs> allowedDirs;
    private final List<String> allowedUnits;
    private final SourceFile.Opener opener;

    /**
     * Creates an instance.
     *
     * @param directory the directory of the application files, which need not exist yet
     * @param allowedDirs the permitted locations of served directories and Unix sockets
     * @param allowedUnits the systemd services that application files may refer to
     */
    public ApplicationDirectory(Path directory, List<Path> allowedDirs, List<String> allowedUnits) {
        this(directory, () -> AllowedDirs.of(allowedDirs), allowedUnits);
    }

    public ApplicationDirectory(Path directory, Supplier<AllowedDirs> allowedDirs, List<String> allowedUnits) {
        this(directory, allowedDirs, allowedUnits, file -> ContainedFile.open(directory, file, MAX_FILE_BYTES));
    }

    ApplicationDirectory(
            Path directory, Supplier<AllowedDirs> allowedDirs, List<String> allowedUnits, SourceFile.Opener opener) {
        this.directory = directory;
        this.opener = opener;
        this.allowedDirs = allowedDirs;
        this.allowedUnits = List.copyOf(allowedUnits);
    }

    /**
     * The result of reading all files in the directory.
     *
     * @param applications the definitions, ordered by file name. An application with several endpoints has a definition
     *     for each
     * @param problems the errors found, including references to missing error pages
     * @param warnings one-line warnings
     * @param outdated the applications that are still served despite a problem in their file, grouped by file
     * @param closed placeholders that occupy the routes of unusable applications, so that their requests cannot reach
     *     another application; see {@link Application#closed}
     * @param files maps each application name to its file
     */
    public record Reading(
            List<Application> applications,
            List<Problem> problems,
            List<String> warnings,
            Map<String, List<String>> outdated,
            List<Application> closed,
            Map<String, Path> files) {
        public Reading {
            files = Map.copyOf(files);
            closed = List.copyOf(closed);
            applications = List.copyOf(applications);
            problems = List.copyOf(problems);
            warnings = List.copyOf(warnings);
            outdated = Map.copyOf(outdated);
        }

        public Reading(List<Application> applications, List<Problem> problems, List<String> warnings) {
            this(applications, problems, warnings, Map.of(), List.of(), Map.of());
        }

        /** Returns whether the file of a former definition has since lost the last entry of an access list. */
        public boolean revokes(Application former) {
            return problems.stream()
                    .filter(EverydayAccess::isEmptiedList)
                    .anyMatch(problem -> problem.origin() instanceof ValueOrigin.InFile place
                            && Path.of(place.file())
                                    .toAbsolutePath()
                                    .normalize()
                                    .toString()
                                    .equals(former.origin().id()));
        }

        /** Returns the problems that may have caused an application to be skipped. */
        public List<Problem> errors() {
            return problems.stream().filter(Problem::isError).toList();
        }
    }

    /**
     * The result of reading one application file.
     *
     * @param text the file's text; empty if the file could not be read
     * @param named the files that it refers to, such as error pages and CA certificates
     * @param applications the applications that it defines; empty if the file is invalid
     * @param problems the problems found, including those that leave the file valid, such as a missing error page
     * @param closed if the file is invalid, placeholders that occupy its routes, so that requests cannot fall through
     *     to other applications
     */
    record FileReading(
            Path file,
            String text,
            List<Path> named,
            List<Located> applications,
            List<Problem> problems,
            List<String> warnings,
            List<Application> closed) {
        static FileReading empty(Path file) {
            return new FileReading(file, "", List.of(), List.of(), List.of(), List.of(), List.of());
        }

        boolean defines(String name) {
            return applications.stream()
                    .anyMatch(located -> located.application().name().equals(name));
        }

        FileReading withoutText() {
            return new FileReading(file, "", named, applications, problems, warnings, closed);
        }
    }

    /** An application definition with the source location of its name. */
    record Located(Application application, ValueOrigin origin, String path) {
        /** Returns one entry for each endpoint of the application. */
        static List<Located> of(Values values, AllowedDirs allowed, Origin source) {
            return ApplicationSchema.toConfigs(values, allowed).stream()
                    .map(candidate -> new Located(
                            candidate.withOrigin(source),
                            values.origin(ApplicationSchema.NAME),
                            values.path(ApplicationSchema.NAME)))
                    .toList();
        }

        /**
         * Adds this definition to the map unless its name conflicts. Definitions may share a name only if they describe
         * different endpoints of the same application.
         *
         * @return an error message if the name conflicts, or empty if the definition was added
         */
        Optional<String> joinTo(Map<String, List<Located>> byName) {
            List<Located> same = byName.computeIfAbsent(application.name(), name -> new ArrayList<>());
            for (Located other : same) {
                if (!application.isAnotherEndpointOf(other.application)) {
                    return Optional.of(QuotedText.quote(application.name())
                            + " is already the name of the application at " + other.origin
                            + "; rename one of the two. To balance requests between them, give both the same routes"
                            + " and different addresses");
                }
            }
            same.add(this);
            return Optional.empty();
        }
    }

    /**
     * The files in the directory, keyed by name.
     *
     * @param complete false if the directory exists but could not be listed, so files may be missing
     * @param identity a value that changes when the directory is replaced; empty if the directory does not exist
     */
    record Listing(
            Map<String, Path> files,
            List<Problem> problems,
            List<String> warnings,
            boolean complete,
            String identity) {}

    /**
     * Matches the name of an application file, such as {@code blog.yaml} or {@code blog.scrimp.json}. Group 1 captures
     * the default application name, which is {@code blog} in both examples.
     */
    private static final Pattern FILE_NAME = Pattern.compile(
            "(?!scrimp\\.[a-z]+$)([^.].*?)(?:\\.scrimp)?\\.(?:json|ya?ml)", Pattern.DOTALL | Pattern.CASE_INSENSITIVE);

    /** Matches a name that was probably meant for an application file. Backups, such as {@code blog.yaml.bak}, were not. */
    private static final Pattern MISNAMED = Pattern.compile(
            "[^.].*\\.(?:(?:json|ya?ml)(?:\\.(?:txt|rtf|docx?|odt)|\\h+)|yam|yalm|json[c5])", Pattern.CASE_INSENSITIVE);

    /** Reads all files. Skips invalid ones and reports them as problems. */
    public Reading read() {
        Listing listing = list();
        return combine(read(listing.files().values()).toList(), listing.problems(), listing.warnings());
    }

    /**
     * Returns the file that defines the named application. If no file contains a valid definition, returns an invalid
     * file whose name or content shows that it was meant to define the application. Each call reads all files from
     * disk, so a running process uses {@link ApplicationDirectoryWatcher#find} instead.
     */
    public Optional<ApplicationFile> find(String name) {
        return find(name, file -> true);
    }

    /** @param candidate selects the files that are worth reading */
    Optional<ApplicationFile> find(String name, Predicate<Path> candidate) {
        Optional<ApplicationFile> invalid = Optional.empty();
        for (Path path : list().files().values().stream().filter(candidate).toList()) {
            FileReading reading = read(path);
            if (reading.defines(name)) {
                return Optional.of(new ApplicationFile(this, reading));
            }
            boolean meant = defaultName(path).equals(Optional.of(name))
                    || reading.closed().stream()
                            .anyMatch(application -> application.name().equals(name));
            if (invalid.isEmpty()
                    && meant
                    && reading.applications().isEmpty()
                    && !reading.problems().isEmpty()) {
                invalid = Optional.of(new ApplicationFile(this, reading));
            }
        }
        return invalid;
    }

    /**
     * Returns an empty, in-memory {@code ApplicationFile} for a new application, with a file name that is not yet in
     * use.
     */
    public ApplicationFile create(String name) {
        String stem = defaultName(Path.of(name + ".yaml")).isPresent() ? name : "application-" + name;
        Path path = directory.resolve(stem + ".yaml");
        for (int number = 2; Files.exists(path, LinkOption.NOFOLLOW_LINKS); number++) {
            path = directory.resolve(stem + "_" + number + ".yaml");
        }
        return new ApplicationFile(this, FileReading.empty(path));
    }

    /** Reads the file with the given name, such as {@code blog.yaml}. Its text is empty if it does not exist. */
    public ApplicationFile file(String fileName) {
        Path path = directory.resolve(fileName);
        return new ApplicationFile(
                this, Files.exists(path, LinkOption.NOFOLLOW_LINKS) ? read(path) : FileReading.empty(path));
    }

    /** Returns the default name for the applications in a file, or empty if the file is not an application file. */
    static Optional<String> defaultName(Path file) {
        Matcher name = FILE_NAME.matcher(String.valueOf(file.getFileName()));
        return name.matches() ? Optional.of(name.group(1)) : Optional.empty();
    }

    /** Returns whether a file with this name would be read, and would lie in the directory itself. */
    public static boolean isFileName(String name) {
        return FILE_NAME.matcher(name).matches() && name.chars().noneMatch(c -> c == '/' || Character.isISOControl(c));
    }

    public Path path() {
        return directory;
    }

    /** Reads all files, including the invalid ones. */
    public List<ApplicationFile> files() {
        return read(list().files().values())
                .map(reading -> new ApplicationFile(this, reading))
                .toList();
    }

    AllowedDirs allowedDirs() {
        return allowedDirs.get();
    }

    Listing list() {
        Map<String, Path> files = new TreeMap<>();
        ProblemList problems = new ProblemList();
        ValueOrigin origin = new ValueOrigin.InFile(directory.toString(), 0, 0);
        if (!Files.exists(directory)) {
            problems.add(origin, "", "no such directory; it will be read as soon as it exists");
            return new Listing(files, problems.list(), List.of(), true, "");
        }
        boolean complete = false;
        Set<String> warnings = new TreeSet<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            for (Path file : stream) {
                if (defaultName(file).isEmpty()) {
                    if (MISNAMED.matcher(String.valueOf(file.getFileName())).matches() && warnings.size() < MAX_NOTES) {
                        warnings.add(UntrustedText.printable(file.toString())
                                + " is not read; rename it so that it ends in .yaml or .json");
                    }
                    continue;
                }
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
        return new Listing(files, problems.list(), List.copyOf(warnings), complete, identity(directory));
    }

    /**
     * Drops the files that exceed the total size limit. Files are counted in name order, so the result is
     * deterministic.
     */
    private void dropBeyondLimit(Map<String, Path> files, ProblemList problems) {
        long bytes = 0;
        for (Map.Entry<String, Path> file : List.copyOf(files.entrySet())) {
            long size = Math.max(0, FileStamp.of(file.getValue()).size());
            // An oversized file will be rejected anyway, so do not count it toward the total.
            bytes += size > MAX_FILE_BYTES ? 0 : size;
            if (bytes > MAX_BYTES) {
                files.remove(file.getKey());
                problems.add(
                        new ValueOrigin.InFile(file.getValue().toString(), 0, 0),
                        "",
                        "is ignored, because the application files together would exceed the limit of "
                                + MAX_BYTES / 1024 + " KiB");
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

    /** Reads a file with its modification time, for a check that serves nothing. */
    FileReading read(Path file) {
        return read(List.of(file)).findFirst().orElseThrow();
    }

    private Stream<FileReading> read(Collection<Path> files) {
        var times = new FileTimes(Optional.empty(), "");
        AllowedDirs allowed = allowedDirs();
        return files.stream().map(file -> read(file, times, allowed));
    }

    FileReading read(Path file, FileTimes times, AllowedDirs allowed) {
        // The time is read first, so that old content never gets the time of a later edit.
        long modifiedMillis = FileStamp.of(file).modified().toMillis();
        ProblemList problems = new ProblemList();
        Optional<String> text =
                SourceFile.read(file, opener, new ValueOrigin.InFile(file.toString(), 0, 0), "", problems);
        long timeMillis = text.isPresent() ? times.timeOf(file, modifiedMillis) : modifiedMillis;
        return read(file, text, timeMillis, allowed, problems);
    }

    /** Parses the given text as if it were the content of the file. */
    FileReading read(Path file, String text, long timeMillis) {
        return read(file, text, timeMillis, allowedDirs());
    }

    FileReading read(Path file, String text, long timeMillis, AllowedDirs allowed) {
        ProblemList problems = new ProblemList();
        if (text.getBytes(StandardCharsets.UTF_8).length > MAX_FILE_BYTES) {
            problems.add(new ValueOrigin.InFile(file.toString(), 0, 0), "", SourceFile.tooLarge(MAX_FILE_BYTES));
            return read(file, Optional.empty(), timeMillis, allowed, problems);
        }
        return read(file, Optional.of(text), timeMillis, allowed, problems);
    }

    private FileReading read(
            Path file, Optional<String> source, long timeMillis, AllowedDirs allowed, ProblemList problems) {
        Origin origin =
                new Origin(Origin.Kind.FILE, file.toAbsolutePath().normalize().toString(), timeMillis);
        String name = file.toString();
        InlinedFiles inlined = InlinedFiles.within(directory, problems);
        // A file with only comments defines nothing. A blank one is an error, because it may be half written.
        // Most files begin with a key, and need not be parsed twice to find that out.
        List<Values> decoded = source.filter(text -> text.isBlank()
                        || Character.isLetter(text.charAt(0))
                        || !DocumentParser.hasNoContent(text, DocumentParser.isYaml(name)))
                .flatMap(text -> new DocumentParser(name, problems).parse(text, DocumentParser.isYaml(name)))
                .map(root -> decode(file, root, inlined, allowed, problems))
                .orElse(List.of());
        if (!problems.isEmpty()) {
            List<Application> closed = decoded.stream()
                    .flatMap(values -> ApplicationSchema.placeholder(values).stream())
                    .map(placeholder -> placeholder.withOrigin(origin))
                    .toList();
            return new FileReading(file, source.orElse(""), List.of(), List.of(), problems.list(), List.of(), closed);
        }
        List<String> warnings = new ArrayList<>();
        List<Located> located = new ArrayList<>();
        List<Path> named = new ArrayList<>(inlined.files());
        for (Values values : decoded) {
            ApplicationWarnings.of(values)
                    .forEach(warning -> warnings.add(UntrustedText.printable(name) + ": " + warning));
            values.find(ApplicationSchema.BACKEND_TLS)
                    .flatMap(tls -> tls.find(ApplicationSchema.CA))
                    .ifPresent(authorities -> named.add(authorities.file()));
            located.addAll(Located.of(values, allowed, origin));
        }
        return new FileReading(file, source.orElse(""), named, located, inlined.missingPages(), warnings, List.of());
    }

    /**
     * Combines the results of all files. If two files define different applications with the same name, the first file
     * wins.
     */
    static Reading combine(
            Collection<FileReading> readings, List<Problem> listingProblems, List<String> listingWarnings) {
        List<Problem> problems = new ArrayList<>(listingProblems);
        List<String> warnings = new ArrayList<>(listingWarnings);
        List<Application> applications = new ArrayList<>();
        Map<String, List<Located>> byName = new HashMap<>();
        Map<String, List<String>> outdated = new HashMap<>();
        List<Application> closed = new ArrayList<>();
        Map<String, Path> files = new HashMap<>();
        for (FileReading reading : readings) {
            closed.addAll(reading.closed());
            if (!reading.problems().isEmpty() && !reading.applications().isEmpty()) {
                outdated.put(
                        reading.file().toString(),
                        reading.applications().stream()
                                .map(located -> located.application().name())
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
                                    problems.add(SettingProblem.VALUE_INVALID.at(
                                            located.origin(), located.path(), why + "; this entry is skipped"));
                                    closed.add(located.application().closed(0));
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

    /**
     * Returns the type for parsing a setting in an application file. The {@code ca} setting gets deliberately vague
     * error messages, so that it cannot be used to probe this host's files.
     */
    private static ValueType<?> typeOf(Key<?> key, Values siblings) {
        return key.name().equals(ApplicationSchema.CA.name()) ? PemTypes.GUARDED_AUTHORITIES : key.type();
    }

    /**
     * Reports the errors that a file would have with this content, at the positions that the nodes have. Paths outside
     * {@code allowed-dirs} do not count.
     */
    public void check(String fileName, ConfigNode content, ProblemList problems) {
        decode(
                directory.resolve(fileName),
                content,
                InlinedFiles.within(directory, problems),
                AllowedDirs.ANY,
                problems);
    }

    private List<Values> decode(
            Path file, ConfigNode written, InlinedFiles inlined, AllowedDirs allowed, ProblemList problems) {
        ConfigNode root =
                inlined.apply(Substitution.withoutEnvironment(problems).apply(written));
        String defaultName = defaultName(file).orElseThrow();
        var reader = new SchemaReader(problems, ApplicationDirectory::typeOf);
        List<ConfigNode> nodes = root instanceof Sequence sequence ? sequence.elements() : List.of(root);
        List<Values> decoded = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i++) {
            String path = root instanceof Sequence ? "[" + i + "]" : "";
            reader.read(ApplicationSchema.APPLICATION, named(nodes.get(i), defaultName), path)
                    .ifPresent(decoded::add);
        }
        new ApplicationChecks(problems).checkApplications(decoded);
        decoded.forEach(values -> LocalTargetSchema.checkAllowed(values, allowed, problems));
        decoded.forEach(values -> SleepSchema.checkAllowed(values, allowedUnits, problems));
        return decoded;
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
