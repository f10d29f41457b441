package io.scrimplb.app.it.floods;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.ClassArchive;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.JarOnly;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Processes that keep small: with the options that {@code jvm-options} prints for them, and with none. */
@Tag(Part.FLOODS)
@JarOnly
class SmallProcessesIT {
    private static final Pattern LOADED = Pattern.compile("([\\w.$]+)(?:/\\w+)? source: .*");
    /** What was seen, and a few hundred more. Each thousand classes are 3 to 5 MB. */
    private static final int MOST_OF_A_BACKEND = 6_100;

    private static final int MOST_OF_A_LOAD_BALANCER = 8_600;

    /** The training run does not load every library class that a process may need. */
    private static final int MOST_FROM_THE_JAR = 100;

    private static final long MOST_JAR_BYTES = 48_000_000;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void processesMapTheirArchiveAndLoadOnlyWhatTheirRoleNeeds() throws Exception {
        Site site = new Site(rig, directory);
        Path balancerClasses = directory.resolve("lb.classes");
        Path backendClasses = directory.resolve("backend.classes");
        site.balancer(config -> {}, options("lb", balancerClasses));
        TestEndpoint origin = rig.closing(TestEndpoint.named("blog"));
        int port = Ports.listen();
        Scrimp backend = rig.scrimp(
                        "backend",
                        "-c",
                        site.backendFile().toString(),
                        "--app",
                        "blog=" + origin.port() + ",blog.test@" + port)
                .jvm(options("backend", backendClasses))
                .start();

        Waiting.routed(port, "blog.test", "blog");

        assertThat(Files.readString(Path.of("/proc/" + backend.pid() + "/maps")))
                .as("what the backend has mapped")
                .contains("/classes-");
        List<String> ofBackend = classes(backendClasses);
        List<String> ofBalancer = classes(balancerClasses);
        Figures.tell("classes of a backend", ofBackend.size() + "");
        Figures.tell("classes of a load balancer", ofBalancer.size() + "");
        assertThat(ofBackend)
                .hasSizeBetween(1_000, MOST_OF_A_BACKEND)
                // It knows the settings of applications, two of which are filters. Its admin address uses the channels.
                .noneMatch(name -> name.startsWith("io.scrimplb.proxy.")
                        && !name.matches("io\\.scrimplb\\.proxy\\.((spec|transport|telemetry)\\.|ProxyOptions).*")
                        && !name.matches(".*[.]filter[.](Request|Response|ErrorPages|BodyLimit)Filter"));
        assertThat(ofBalancer)
                .hasSizeBetween(1_000, MOST_OF_A_LOAD_BALANCER)
                // The configuration's keys need the first, and a method reference loads the second without using it.
                .filteredOn(name -> !name.contains(".DnsProviderSchema") && !name.endsWith(".ContainerWatcher"))
                // Every load balancer keeps the table of removed users, which its peers may need.
                .filteredOn(name -> !name.contains(".RemovedUsers"))
                // Features that are not configured.
                .noneMatch(
                        name -> name.matches(
                                ".*app.(acme.order|platform.dnsprovider|fleet.(dns|vip|tree|postgresql|database|orchestrator.(scaling|actuator)))[.].*"))
                .noneMatch(name -> name.matches(".*app.hosting.(containers[.]|announce.Container).*"))
                .noneMatch(name -> name.startsWith("io.scrimplb.proxy.compress.") || name.contains(".zstd."))
                .noneMatch(name -> name.matches(".*[.](quic|http3|h3)[.].*"))
                .noneMatch(name -> name.contains(".auth.oidc.") || name.startsWith("org.jose4j."))
                .noneMatch(name -> name.endsWith(".ConsoleDomain") || name.endsWith(".AdminResponder"))
                .doesNotContain("org.jgroups.protocols.AuthHeader");
        for (Path log : List.of(backendClasses, balancerClasses)) {
            assertThat(Files.readAllLines(log))
                    .filteredOn(line -> line.contains("source: file:"))
                    .as("classes from the jar")
                    .hasSizeLessThan(MOST_FROM_THE_JAR)
                    .noneMatch(line -> line.startsWith("io.scrimplb."));
        }
    }

    @Test
    void aCommandFindsItsParserInTheArchiveAndInitializesNoCostlyLibrary() throws Exception {
        Path log = directory.resolve("command.classes");
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        Files.writeString(applications.resolve("blog.yaml"), "application-port: 3000");
        Path file = Files.writeString(
                directory.resolve("scrimp.yaml"), "backend-config: {application-config-dir: " + applications + "}");

        Scrimp command = rig.scrimp("config", "validate", "-c", file.toString())
                .jvm(options("backend", log))
                .run();

        assertThat(command.awaitExit()).isZero();
        assertThat(Files.readAllLines(log))
                .noneMatch(line -> line.startsWith("picocli.") && line.contains("source: file:"));
        assertThat(classes(log))
                .contains("picocli.CommandLine")
                .doesNotContain("org.slf4j.LoggerFactory", "com.fasterxml.jackson.databind.ObjectMapper");
    }

    @Test
    void theJarStaysSmallAndHasQuicOnlyForLinux() throws IOException {
        assertThat(Files.size(Rig.jar())).isLessThan(MOST_JAR_BYTES);
        try (ZipFile jar = new ZipFile(Rig.jar().toFile())) {
            assertThat(jar.stream().map(ZipEntry::getName).filter(name -> name.matches("META-INF/native/.*quiche.*")))
                    .hasSize(2)
                    .allMatch(name -> name.endsWith(".so"));
        }
    }

    @Test
    void aLoadBalancerOpensItsPortsFirstAndIsReadyWhenItIsWarm() throws Exception {
        int port = Ports.listen();
        Scrimp balancer = new Site(rig, directory)
                .balancer(
                        config -> listenOn(config, port),
                        Rig.smallJvmWith(
                                "-Dscrimp.warm-up.limit-millis=50000",
                                "-Dorg.slf4j.simpleLogger.log.io.scrimplb.app.main.warmup.WarmUp=debug"))
                .process();
        balancer.awaitLog("load balancer ready");

        assertThat(String.join("\n", balancer.stderr()))
                .containsSubsequence("listening on", "warmed up with 1200 requests", "load balancer ready");
    }

    @Test
    void aReloadDuringTheWarmUpIsNotLost() throws Exception {
        Site site = new Site(rig, directory);
        ObjectNode config = site.member(Ports.any());
        listenOn(config, Ports.listen());
        Path file = site.write("lb.json", config);
        Scrimp balancer = rig.scrimp("lb", "-c", file.toString())
                .jvm(Rig.smallJvmWith("-Dscrimp.warm-up.limit-millis=50000"))
                .start();
        balancer.awaitLog("listening on");

        balancer.signal("USR1");

        balancer.awaitLog("configuration reloaded");
    }

    /** The default port may belong to another process. */
    private static void listenOn(ObjectNode config, int port) {
        config.putObject("load-balancer-config")
                .putArray("static-backends")
                .addObject()
                .put("name", "unused")
                .put("address", "127.0.0.1:9")
                .put("listen-port", port);
    }

    @Test
    void aBackendWithoutJvmOptionsDoesWithoutTheOptimizingCompiler() throws Exception {
        Scrimp backend = rig.scrimp(
                        "backend", "-c", new Site(rig, directory).backendFile().toString(), "--app", "blog=1,blog.test")
                .jvm()
                .start();

        backend.awaitLog("offers [blog]");

        Waiting.until(
                "the JVM excludes its optimizing compiler",
                () -> directives(backend).contains("Exclude:true"));
    }

    private static String directives(Scrimp process) throws IOException {
        Process command = new ProcessBuilder(
                        Rig.thisJava().resolveSibling("jcmd").toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        process.pid() + "",
                        "Compiler.directives_print")
                .redirectErrorStream(true)
                .start();
        return new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private String[] options(String role, Path classes) throws IOException, InterruptedException {
        Scrimp printed = rig.scrimp("jvm-options", role).run();
        assertThat(printed.awaitExit()).isZero();
        List<String> options = new ArrayList<>(printed.stdout());
        assertThat(options).contains("-XX:+UseSerialGC");
        options.addAll(ClassArchive.OPTIONS);
        options.add("-Xlog:class+load:file=" + classes + ":none");
        return options.toArray(String[]::new);
    }

    private static List<String> classes(Path log) throws IOException {
        return Files.readAllLines(log).stream()
                .map(LOADED::matcher)
                .filter(Matcher::matches)
                .map(line -> line.group(1))
                .toList();
    }
}
