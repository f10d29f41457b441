package io.scrimplb.app.platform.config;

import static io.scrimplb.app.main.BuiltModules.FILES;
import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.process.MainSources;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.yaml.snakeyaml.Yaml;

/** Checks what the documentation says against the files and the program. */
final class DocumentationTest {
    private static final Loading.Factory LOADING = new Loading.Factory(ScrimpModules.schema());

    private static final Path TOP = Path.of("..").toAbsolutePath().normalize();
    private static final Path DOCS = TOP.resolve("app/docs");
    private static final Path TROUBLESHOOTING = DOCS.resolve("how-to/troubleshooting.md");

    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
    /** A block with its language; one without a language shows lines of the log. */
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(\\w*\\n.+?)^```$");

    private static final Pattern CODE = Pattern.compile("`([^`\\n]+)`");
    /** String literals that are joined over several lines count as one. */
    private static final Pattern JOINT = Pattern.compile("\"\\s*\\+\\s*\"");

    private static final Pattern LITERAL = Pattern.compile("\"((?:[^\"\\\\\\n]|\\\\.)+)\"");

    /** A quoted type, member or call. Only mixed case tells it from a key, a command or a variable. */
    private static final Pattern JAVA_NAME =
            Pattern.compile("`@?((?:[A-Z]\\w*[a-z]|[a-z]+[A-Z])\\w*(?:[.#]\\w+)*)(?:[(<][^`\\n]*)?`");

    private static final Pattern COMMENT_OR_STRING =
            Pattern.compile("(?s)/\\*.*?\\*/|//[^\\n]*|\"\"\".*?\"\"\"|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"");

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final SchemaRegistry SCHEMAS = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_7);
    private static final Schema CONFIGURATION = SCHEMAS.getSchema(JsonSchema.ofConfiguration(ScrimpModules.schema()));
    private static final Schema APPLICATIONS = SCHEMAS.getSchema(JsonSchema.ofApplications());

    static List<Path> pages() throws IOException {
        List<Path> pages = new ArrayList<>();
        pages.addAll(files(DOCS, Integer.MAX_VALUE, ".md"));
        for (String directory : List.of("", "app/dist/docker", "proxy-core/bench", "membership/bench")) {
            pages.addAll(files(TOP.resolve(directory), 1, ".md"));
        }
        return pages;
    }

    @ParameterizedTest
    @MethodSource("pages")
    void everyLinkLeadsToAFileOrHeadingThatExists(Path page) throws IOException {
        assumeModules(FILES, FLEET);
        for (String link : found(LINK, Files.readString(page))) {
            if (!link.matches("https?://.+")) {
                String[] parts = link.split("#", 2);
                Path target = parts[0].isEmpty()
                        ? page
                        : page.resolveSibling(parts[0]).normalize();
                assertThat(target).as(link).exists();
                if (parts.length == 2) {
                    assertThat(headings(target)).as(link).contains(parts[1]);
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("pages")
    void everyExampleLoadsAndFitsTheSchemaForEditors(Path page, @TempDir Path directory) throws Exception {
        assumeModules(FLEET);
        Path authority = Path.of("platform", "src", "test", "resources", "certificates", "rsa.pem");
        for (String format : List.of("json", "yaml")) {
            for (String example : blocks(format, Files.readString(page))) {
                // Some show only the filters of an application.
                String text = (example.startsWith("filters:") ? "name: a\napplication-port: 3000\n" + example : example)
                        .replace("/etc/ssl/own-ca.pem", authority.toString());
                JsonNode json = format.equals("json") ? JSON.readTree(text) : JSON.valueToTree(new Yaml().load(text));
                if (json.isArray() || json.has("name") || json.has("domains")) {
                    Path applications = Files.createTempDirectory(directory, "apps");
                    Files.copy(authority, applications.resolve("ca.pem"));
                    Files.writeString(applications.resolve("example.scrimp." + format), text);
                    assertThat(new ApplicationDirectory(applications, List.of(Path.of("/")), List.of())
                                    .read()
                                    .problems())
                            .as(example)
                            .isEmpty();
                    assertThat(APPLICATIONS.validate(json)).as(example).isEmpty();
                } else if (!json.has("services") && !json.has("scrape_configs")) {
                    Role role = json.has("join-token") ? Role.BACKEND : Role.LOAD_BALANCER;
                    assertThat(LOADING.text(directory, "example." + format, text)
                                    .as(role)
                                    .load())
                            .as(example)
                            .isNotNull();
                    assertThat(CONFIGURATION.validate(json)).as(example).isEmpty();
                }
            }
        }
    }

    @Test
    void theSchemaMarksAnUnknownKeyAndAFileMayNameIt(@TempDir Path directory) throws Exception {
        assertThat(APPLICATIONS.validate(JSON.readTree("{\"name\": \"a\", \"filters\": [{\"alow\": \"::1\"}]}")))
                .isNotEmpty();
        assertThat(CONFIGURATION.validate(JSON.readTree("{\"acme\": {\"mail\": 1}}")))
                .isNotEmpty();

        String named = "{\"$schema\": \"scrimp.schema.json\"}";
        assertThat(CONFIGURATION.validate(JSON.readTree(named))).isEmpty();
        assertThat(LOADING.text(directory, "example.json", named).load()).isNotNull();
    }

    @Test
    void everyErrorCauseIsExplained() throws IOException {
        assertThat(Files.readString(TROUBLESHOOTING))
                .contains(Stream.of(ErrorCause.values())
                        .map(cause -> "`" + cause.label() + "`")
                        .toList());
    }

    @Test
    @Tag(Part.SLOW)
    void everyQuotedLogLineIsOneThatTheProgramWrites() throws IOException {
        assumeModules(FILES, FLEET);
        String page = Files.readString(TROUBLESHOOTING);
        StringBuilder sources = new StringBuilder();
        for (Path file : mainSources()) {
            sources.append(JOINT.matcher(Files.readString(file)).replaceAll(""));
        }
        List<Pattern> templates = found(LITERAL, sources.toString()).stream()
                // A short one such as "{}: {}" would match any line.
                .filter(literal ->
                        literal.contains("{}") && literal.replace("{}", "").length() > 40)
                .map(literal -> Pattern.compile("\\Q" + literal.replace("{}", "\\E.+\\Q") + "\\E"))
                .toList();

        for (String line : blocks("", page)) {
            assertThat(templates)
                    .as(line)
                    .anyMatch(template -> template.matcher(line.strip()).matches());
        }
        for (String quoted : found(CODE, BLOCK.matcher(page).replaceAll(""))) {
            // Three words or more are a message and not a key.
            if (quoted.split(" ").length > 2) {
                assertThat(sources.toString()).contains(quoted.split(" ?… ?"));
            }
        }
    }

    @Test
    @Tag(Part.SLOW)
    void everyJavaNameInTheDevelopmentPagesExists() throws IOException {
        assumeModules(FILES, FLEET);
        Map<String, Set<String>> namesByClass = namesInTheCode();
        Set<String> allNames = new HashSet<>();
        namesByClass.values().forEach(allNames::addAll);
        List<Path> pages = new ArrayList<>(files(DOCS.resolve("development"), 1, ".md"));
        pages.add(TOP.resolve("CONTRIBUTING.md"));

        List<String> unknown = new ArrayList<>();
        for (Path page : pages) {
            for (String name : found(JAVA_NAME, Files.readString(page))) {
                List<String> parts = List.of(name.split("[.#]"));
                if (!namesByClass.getOrDefault(parts.get(0), allNames).containsAll(parts)) {
                    unknown.add(page.getFileName() + ": " + name);
                }
            }
        }

        assertThat(unknown).isEmpty();
    }

    /** Returns the identifiers in each source file, without the words of its comments and strings. */
    private static Map<String, Set<String>> namesInTheCode() throws IOException {
        Map<String, Set<String>> names = new HashMap<>();
        Set<String> modules = mainSources().stream()
                .map(file -> file.toString().replaceFirst("/src/main/java/.*", ""))
                .collect(Collectors.toSet());
        for (String module : modules) {
            for (Path file : files(Path.of(module, "src"), Integer.MAX_VALUE, ".java")) {
                String code = COMMENT_OR_STRING.matcher(Files.readString(file)).replaceAll(" ");
                names.computeIfAbsent(file.getFileName().toString().replace(".java", ""), first -> new HashSet<>())
                        .addAll(List.of(code.split("\\W+")));
            }
        }
        return names;
    }

    @Test
    void everyPackageDescribesItself() throws IOException {
        assertThat(mainSources())
                .allSatisfy(source ->
                        assertThat(source.resolveSibling("package-info.java")).exists());
    }

    private static List<Path> mainSources() throws IOException {
        List<Path> files = new ArrayList<>(MainSources.withEnding(".java"));
        for (String module : List.of("membership", "proxy-core", "seed")) {
            files.addAll(files(TOP.resolve(module).resolve("src/main/java"), Integer.MAX_VALUE, ".java"));
        }
        return files;
    }

    private static List<String> blocks(String language, String page) {
        return found(BLOCK, page).stream()
                .filter(block -> block.startsWith(language + "\n"))
                .map(block -> block.substring(language.length() + 1))
                .toList();
    }

    private static List<String> found(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map((MatchResult result) -> result.group(1))
                .toList();
    }

    /** The anchors that GitHub gives to the headings of a page. */
    private static List<String> headings(Path page) throws IOException {
        return found(HEADING, Files.readString(page)).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\p{N} _-]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private static List<Path> files(Path directory, int depth, String ending) throws IOException {
        try (Stream<Path> files = Files.walk(directory, depth)) {
            return files.filter(file -> file.toString().endsWith(ending))
                    .sorted()
                    .toList();
        }
    }
}
