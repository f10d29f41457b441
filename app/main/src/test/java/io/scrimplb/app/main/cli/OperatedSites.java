package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The sites of a {@link CommandedBalancer}, as their operator changes them and as visitors see them. An address is written
 * as {@code HOST[:PORT]/PATH}. In the keys of a definition, {@code ORIGIN} stands for the port of the origin.
 */
final class OperatedSites implements AutoCloseable {
    /** The hash of "secret". */
    static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    /** The value of the key {@code password} that admits Anna. */
    static final String ANNA = "anna:" + HASH;

    static final String PASSWORD = "password: '" + ANNA + "'";

    /** An allow list that no client of a test is on. */
    static final String ALLOW = "allow: 192.0.2.0/24";

    private static final Pattern REOPEN = Pattern.compile("'scrimp (reopen [^']+)'");

    final CommandedBalancer balancer;
    final ScriptedEngine engine;

    private final Path directory;

    OperatedSites(Path directory) throws Exception {
        this(directory, "", "");
    }

    /** @see CommandedBalancer#CommandedBalancer(Path, String, String) */
    OperatedSites(Path directory, String clusterKeys, String keys) throws Exception {
        this.directory = Files.createDirectories(directory);
        engine = new ScriptedEngine(directory);
        engine.listen();
        balancer = new CommandedBalancer(directory, clusterKeys, keys.replace("ENGINE", engineAddress()));
    }

    /** Returns the value of {@code docker.socket}, for which {@code ENGINE} stands in the constructor's keys. */
    String engineAddress() {
        return "unix:" + engine.socket();
    }

    Path file(String application) {
        return directory.resolve("apps.d/" + application + ".yaml");
    }

    Path state(String name) {
        return directory.resolve("state/cluster").resolve(name);
    }

    /** Saves the file of an application as an editor does, and reloads. */
    void save(String application, String... keys) throws IOException {
        String text = String.join("\n", keys).replace("ORIGIN", Integer.toString(balancer.originPort()));
        Path fresh = Files.writeString(directory.resolve("fresh"), text + "\n");
        Files.move(fresh, file(application), StandardCopyOption.ATOMIC_MOVE);
        balancer.command("reload");
    }

    void delete(String application) throws IOException {
        Files.delete(file(application));
        balancer.command("reload");
    }

    /** Creates or re-creates a container that leads to the origin. */
    void up(String name, String... labels) {
        ObjectNode container = ScriptedEngine.container(name, "127.0.0.1", balancer.originPort(), labels);
        engine.destroy(name);
        engine.run(container);
    }

    void restart() throws Exception {
        balancer.stop();
        balancer.launch();
    }

    /** Makes a call that must succeed. The JSON may have single quotes. */
    String call(String method, String path, String json) throws IOException {
        var reply = balancer.send(CommandedBalancer.ADMIN_TOKEN, method, path, json.replace('\'', '"'));
        assertThat(reply.ok()).as("%s %s: %s", method, path, reply.body()).isTrue();
        return reply.body();
    }

    Stream<JsonNode> problems() throws IOException {
        return Json.parse(call("GET", "status", "")).path("problems").valueStream();
    }

    /** Returns the text of a problem, once the status lists it or gives it as a cause. */
    String awaitProblem(String code) throws IOException {
        await().untilAsserted(() -> assertThat(problems()).anyMatch(problem -> hasCode(problem, code)));
        return problems().filter(problem -> hasCode(problem, code)).toList().toString();
    }

    void awaitNoProblem(String code) {
        await().untilAsserted(() -> assertThat(problems()).noneMatch(problem -> hasCode(problem, code)));
    }

    private static boolean hasCode(JsonNode problem, String code) {
        return problem.findValuesAsText("code").contains(code);
    }

    /** Runs the first {@code scrimp reopen} that a text gives, as it is printed. */
    void reopenAsAdvised(String text) {
        Matcher command = REOPEN.matcher(text);
        assertThat(command.find()).as(text).isTrue();
        balancer.command((command.group(1) + " --yes").split(" "));
    }

    int stranger(String address) throws IOException {
        return status(address, "");
    }

    int anna(String address) throws IOException {
        return status(address, "anna:secret");
    }

    private int status(String address, String login) throws IOException {
        int slash = address.indexOf('/');
        String[] host = address.substring(0, slash).split(":", 2);
        int port = host.length == 2 ? Integer.parseInt(host[1]) : balancer.port();
        return CommandedBalancer.status(port, host[0], address.substring(slash), login);
    }

    /** Waits until a stranger gets this status. */
    void awaitAnswer(String address, int status) {
        await().untilAsserted(() -> assertThat(stranger(address)).as(address).isEqualTo(status));
    }

    /** Waits until a stranger is refused with this status, and fails as soon as one gets in. */
    void awaitRefusal(String address, int status) {
        await().pollInSameThread()
                .alias(address + " answers " + status)
                .until(
                        () -> {
                            int answer = stranger(address);
                            assertThat(answer)
                                    .as("the answer to a stranger at %s", address)
                                    .isNotEqualTo(200);
                            return answer;
                        },
                        answer -> answer == status);
    }

    @Override
    public void close() throws IOException {
        balancer.close();
        engine.close();
    }
}
