package io.scrimplb.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.scrimplb.proxy.filter.FilteredRequest;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Holds the page about embedding to its word: the examples work, and the API that it lists is closed. */
class EmbeddingTest {
    private static final Path PAGE = Path.of("../app/docs/development/embedding.md");
    private static final Pattern EXAMPLE = Pattern.compile("```java\n(.*?)```", Pattern.DOTALL);
    private static final Pattern METHOD = Pattern.compile("`([a-z]\\w+)`");
    private static final Pattern PROMISE = Pattern.compile("// GET (\\S+) gives (.*)");

    @Test
    @Tag(Part.SLOW)
    void theExamplesGiveWhatTheirCommentsSay(@TempDir Path directory) throws Exception {
        List<String> blocks = EXAMPLE.matcher(Files.readString(PAGE))
                .results()
                .map(block -> block.group(1))
                .toList();
        String statements = String.join("", blocks.subList(1, blocks.size()));
        Path source = Files.writeString(
                directory.resolve("Examples.java"),
                blocks.get(0) + "public class Examples { public static void run(InetSocketAddress application,"
                        + " java.util.function.BiConsumer<InetSocketAddress, String> get) {"
                        + PROMISE.matcher(statements).replaceAll("get.accept(address, \"$1\");") + "}}");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                mainClasses().toString(),
                                source.toString()))
                .isZero();
        List<String> answers = new ArrayList<>();
        BiConsumer<InetSocketAddress, String> get = (proxy, target) -> {
            try (RawClient client = RawClient.connect(proxy)) {
                RawResponse response = client.get("a.test", target);
                answers.add(response.status() + " " + response.text());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };

        try (HttpEndpoint application = HttpEndpoint.named("hello");
                URLClassLoader loader = new URLClassLoader(
                        new URL[] {directory.toUri().toURL()}, getClass().getClassLoader())) {
            loader.loadClass("Examples")
                    .getMethod("run", InetSocketAddress.class, BiConsumer.class)
                    .invoke(null, application.address(), get);
        }

        assertThat(answers)
                .isNotEmpty()
                .isEqualTo(PROMISE.matcher(statements)
                        .results()
                        .map(promise -> promise.group(2))
                        .toList());
    }

    @Test
    @Tag(Part.SLOW)
    void thePublicApiLeaksNoInternalType() throws Exception {
        String page = Files.readString(PAGE);
        String table =
                page.lines().filter(line -> line.startsWith("| `io.scrimplb")).collect(Collectors.joining());
        List<JavaClass> api = new ClassFileImporter()
                .importPath(mainClasses()).stream()
                        .filter(type -> isListed(type, table))
                        .toList();

        assertThat(api)
                .extracting(JavaClass::getSimpleName)
                .containsAll(Pattern.compile("`([A-Z]\\w+)`")
                        .matcher(table)
                        .results()
                        .map(name -> name.group(1))
                        .toList());
        List<String> requestMethods = page.lines()
                .filter(line -> line.startsWith("Of `FilteredRequest`"))
                .flatMap(line -> METHOD.matcher(line).results())
                .map(name -> name.group(1))
                .toList();
        assertThat(requestMethods).isNotEmpty();
        assertThat(FilteredRequest.class.getMethods())
                .extracting(Method::getName)
                .containsAll(requestMethods);
        for (JavaClass type : api) {
            Set<JavaClass> exposed = new HashSet<>(type.getAllClassesSelfIsAssignableTo());
            type.getMembers().stream()
                    .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                    .filter(member ->
                            !type.isEquivalentTo(FilteredRequest.class) || requestMethods.contains(member.getName()))
                    .forEach(member -> exposed.addAll(member.getAllInvolvedRawTypes()));
            assertThat(exposed)
                    .as(type.getName())
                    .allMatch(used -> used.isPrimitive() || used.getName().startsWith("java.") || api.contains(used));
        }
    }

    private static boolean isListed(JavaClass type, String table) {
        boolean spec =
                type.getPackageName().endsWith(".spec") && !type.getName().endsWith("Validator");
        return type.getModifiers().contains(JavaModifier.PUBLIC)
                && type.getEnclosingClass()
                        .map(outer -> isListed(outer, table))
                        .orElse(spec || table.contains("`" + type.getSimpleName() + "`"));
    }

    private static Path mainClasses() throws URISyntaxException {
        return Path.of(ProxyServer.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
    }
}
