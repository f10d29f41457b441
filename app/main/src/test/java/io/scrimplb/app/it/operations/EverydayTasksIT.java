package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.order.Pebble;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs our column of the table of everyday tasks as it is written, on a machine of its own. */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag(Part.PROGRAMS)
class EverydayTasksIT {
    private static final Path PAGE = Path.of("docs/getting-started/tasks.md");
    private static final Pattern CODE = Pattern.compile("`([^`]+)`");
    private static final String VPS = "vps";
    private static final String BLOG = "https://blog.example.com/";
    private static final String WIKI = "https://wiki.example.com/";
    private static final String LOGIN = "anna:open sesame";
    private static final int CLIENT = 7;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;
    private Pebble pebble;
    private ScriptedEngine engine;
    private Iterator<List<String>> tasks;

    /** The cells of each row. */
    private static List<String[]> rows() throws IOException {
        return Files.readAllLines(PAGE).stream()
                .filter(line -> line.startsWith("| ") && line.contains("`"))
                .map(line -> line.substring(2).split(" \\| ?", -1))
                .toList();
    }

    private static List<String> code(String cell) {
        return CODE.matcher(cell).results().map(match -> match.group(1)).toList();
    }

    private static long words(String cell) {
        return code(cell).stream()
                .flatMap(Pattern.compile("[\\s,=]+")::splitAsStream)
                .filter(Pattern.compile("\\p{Alnum}").asPredicate())
                .count();
    }

    @Test
    void weNeedMoreWordsThanOtherProxiesInThreeTasksAtMost() throws IOException {
        assertThat(rows()).hasSize(15);
        assertThat(rows()).filteredOn(row -> words(row[1]) > words(row[2])).hasSizeLessThanOrEqualTo(3);
    }

    @Test
    void allTasksWorkAsTheyAreWritten() throws Exception {
        tasks = rows().stream().map(row -> code(row[1])).iterator();
        Path root = prepareMachine();

        Scrimp balancer = startBalancer(tasks.next().get(0));
        Waiting.until(
                "a certificate of the authority",
                () -> curl(BLOG, "--cacert", root.toString()).equals("blog"));

        applicationsComeAndGo();
        optionsAddFilters();
        balancer = aContainerIsServed(balancer);
        versionsChange();

        assertThat(run(tasks.next().get(0))).contains("blog.example.com/ at port 443", ":3002");
        Scrimp logs = start(tasks.next().get(0));
        logs.awaitStdout(line -> line.endsWith("GET " + BLOG), "the past requests");
        get(BLOG + "later?secret");
        logs.awaitStdout(
                line -> line.contains(fabric.address(CLIENT)) && line.endsWith("GET " + BLOG + "later"),
                "the new request");
        logs.kill();

        run(tasks.next().get(0).replace("203.0.113.7", fabric.address(CLIENT)));
        Waiting.until("the client is kept out", () -> get(BLOG).isEmpty());

        run(tasks.next().get(0));
        assertThat(tasks).isExhausted();
        theBackupBringsEverythingBack(balancer, root);
    }

    /** Returns the root certificate of the authority. */
    private Path prepareMachine() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip(Fabric.PUBLIC));
        fabric.server(VPS, 1);
        fabric.server("client", CLIENT);
        pebble = rig.closing(Pebble.startOrSkip(
                directory,
                fabric.on("client"),
                fabric.address(CLIENT),
                new Pebble.Validation(80, 443),
                Duration.ofDays(90),
                fabric.address(1)));
        rig.applications(
                fabric,
                VPS,
                "blog=127.0.0.1:3000",
                "second=127.0.0.1:3001",
                "third=127.0.0.1:3002",
                "wiki=127.0.0.1:8082",
                "api=127.0.0.1:8083",
                "private=127.0.0.1:8084",
                "shop=127.0.0.2:8085");
        engine = rig.closing(new ScriptedEngine(directory));
        engine.listen();
        Files.createDirectory(directory.resolve("apps.d"));
        Files.writeString(Files.createDirectory(directory.resolve("site")).resolve("index.html"), "site");
        Files.writeString(
                directory.resolve("scrimp.yaml"),
                "backend-config: {application-config-dir: " + directory.resolve("apps.d") + "}\n");
        Path root = directory.resolve("root.pem");
        Waiting.until("the authority answers", () -> {
            fabric.output("client", "sh", "-c", "curl -sfk -m 30 -o " + root + " " + pebble.rootUrl() + "; true");
            return Files.exists(root) && Files.readString(root).contains("END CERTIFICATE");
        });
        return root;
    }

    private void applicationsComeAndGo() throws Exception {
        run(tasks.next().get(0));
        served(WIKI, "wiki");
        run(tasks.next().get(0));
        served(BLOG + "api/x", "api");
        run(tasks.next().get(0).replace("/srv/site", directory.resolve("site").toString()));
        served("https://example.com/", "site");
        run(tasks.next().get(0));
        served(BLOG + "api/x", "blog");
    }

    private void optionsAddFilters() throws Exception {
        run(tasks.next().get(0));
        served("https://www.example.com/a?b", "https://example.com/a?b", "-o", "/dev/null", "-w", "%{redirect_url}");

        Scrimp adding = start(tasks.next().get(0));
        adding.say("open sesame");
        assertThat(adding.awaitExit()).as(adding.report()).isZero();
        assertThat(get(WIKI, "-o", "/dev/null", "-w", "%{http_code}")).isEqualTo("401");
        served(WIKI, "wiki", "-u", LOGIN);
    }

    /** Returns the load balancer that has taken the place of the first one. */
    private Scrimp aContainerIsServed(Scrimp first) throws Exception {
        List<String> task = tasks.next();
        engine.run(ScriptedEngine.container("shop", "127.0.0.2", 8085, task.get(1)));
        first.term();
        assertThat(first.awaitExit()).isZero();
        // Unlike the service, a process in the foreground does not remember its earlier flags.
        String earlierFlags = code(rows().get(0)[1]).get(0).substring("scrimp lb".length());
        Scrimp second = startBalancer(task.get(0) + earlierFlags);
        served("https://shop.example.com/", "shop");
        served(BLOG, "blog");
        return second;
    }

    private void versionsChange() throws Exception {
        run(tasks.next().get(0));
        assertThat(get(BLOG)).isEqualTo("second");
        assertThat(run(tasks.next().get(0).replace("systemctl", "echo"))).contains("\nrestart blog\n");
        assertThat(get(BLOG)).isEqualTo("second");
        for (String command : tasks.next()) {
            run(command);
        }
        assertThat(get(BLOG)).isEqualTo("third");
    }

    private void theBackupBringsEverythingBack(Scrimp balancer, Path root) throws Exception {
        balancer.term();
        assertThat(balancer.awaitExit()).isZero();
        for (String lost : List.of("state", "apps.d", "scrimp.yaml")) {
            Files.move(directory.resolve(lost), directory.resolve(lost + ".lost"));
        }
        fabric.dropFrom("client", 1);

        run("scrimp restore scrimp.zip");
        startBalancer(code(rows().get(0)[1]).get(0));

        // The authority cannot be reached any more, so this is the certificate from before.
        Waiting.until(
                "the deployed version",
                () -> curlOn(VPS, BLOG, "--cacert", root.toString()).equals("third"));
        Waiting.until(
                "the added application",
                () -> curlOn(VPS, WIKI, "-k", "-u", LOGIN).equals("wiki"));
    }

    private Rig.Launch launch(String command) {
        return rig.scrimp(command.substring("scrimp ".length()).split(" ", -1))
                .environment(StateDirectory.VARIABLE, directory.resolve("state").toString())
                .under(fabric.on(VPS))
                .in(directory);
    }

    private Scrimp start(String command) throws IOException {
        return launch(command).start();
    }

    private Scrimp startBalancer(String command) throws IOException {
        String acme = "SCRIMP_ACME_";
        Scrimp balancer = launch(command)
                .environment(acme + "DIRECTORY", pebble.directoryUrl().toString())
                .environment(acme + "CA", pebble.roots().toString())
                .environment(acme + "CHECK", "false")
                .environment("DOCKER_HOST", "unix://" + engine.socket())
                .start();
        balancer.awaitLog("load balancer ready");
        return balancer;
    }

    /** Returns its output. */
    private String run(String command) throws Exception {
        Scrimp process = start(command);
        assertThat(process.awaitExit()).as(process.report()).isZero();
        return String.join("\n", process.stdout());
    }

    private void served(String url, String answer, String... options) {
        Waiting.until(url + " answers " + answer, () -> get(url, options).equals(answer));
    }

    /** Takes any certificate. */
    private String get(String url, String... options) throws Exception {
        return curl(url, Stream.concat(Stream.of("-k"), Stream.of(options)).toArray(String[]::new));
    }

    private String curl(String url, String... options) throws Exception {
        return curlOn("client", url, options);
    }

    /** Empty if there is no answer. */
    private String curlOn(String host, String url, String... options) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("sh", "-c", "curl \"$@\"; true", "curl", "-s", "-m", "30", "--noproxy", "*"));
        command.addAll(List.of("--connect-to", "::" + fabric.address(1) + ":443", url));
        command.addAll(List.of(options));
        return fabric.output(host, command.toArray(String[]::new));
    }
}
