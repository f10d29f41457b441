package io.scrimplb.app.it.access;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.CpuWait;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.platform.admin.Operator;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.io.Json;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The processes {@code lb1}, {@code lb2} and {@code backend} with their disks, as an operator sets them up: the first
 * starts alone, and the others join by invitation. They run as in the image, but on loopback.
 */
final class Members implements AutoCloseable {
    private static final String TOKEN = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";

    final Links links = new Links();

    private final Rig rig;
    private final Path directory;
    private final Path hostsFile;
    private final Map<String, ObjectNode> configs = new HashMap<>();
    private final Map<String, Integer> httpPorts = new HashMap<>();
    private final Map<String, Scrimp> running = new HashMap<>();
    private int discarded;

    Members(Rig rig, Path directory, Path hostsFile) throws IOException {
        this.rig = rig;
        this.directory = directory;
        this.hostsFile = hostsFile;
        for (String name : List.of("lb1", "lb2", "backend")) {
            int clusterPort = RefusingAddress.portForLater();
            ObjectNode config = Site.object()
                    .put("bind-address", "127.0.0.1")
                    .put("port", clusterPort)
                    .put("admin-address", "127.0.0.1:" + RefusingAddress.portForLater())
                    .put("admin-token", TOKEN);
            config.putObject("backend-config")
                    .put(
                            "application-config-dir",
                            Files.createDirectories(applications(name)).toString());
            if (!name.equals("backend")) {
                config.put("advertise-address", "127.0.0.1").put("advertise-port", links.relayTo(name, clusterPort));
                httpPorts.put(name, Ports.listen());
            }
            configs.put(name, config);
        }
    }

    /** Returns the configuration that the member gets at its next start or reload. */
    ObjectNode config(String member) {
        return configs.get(member);
    }

    Path applications(String member) {
        return directory.resolve(member).resolve("apps.d");
    }

    Path state(String member) {
        return directory.resolve(member).resolve("state");
    }

    Map<String, Integer> httpPorts() {
        return httpPorts;
    }

    boolean isInstalled(String member) {
        return Files.exists(state(member));
    }

    boolean isRunning(String member) {
        return running.containsKey(member);
    }

    List<String> runningBalancers() {
        return Stream.of("lb1", "lb2").filter(this::isRunning).toList();
    }

    /** Returns the response to {@code scrimp invite}, and gives the invitation to the member. */
    JsonNode invite(String member, String inviter) throws Exception {
        ObjectNode request = Site.object().put("role", member.equals("backend") ? "backend" : "lb");
        JsonNode response = Json.parse(call(inviter, "POST", "invitations", request.toString()));
        config(member).put("invitation", response.path("invitation").asText());
        return response;
    }

    /** Starts a member, and waits until its admin address answers. */
    void start(String member) throws IOException {
        start(
                member,
                rig.scrimp(
                        member.equals("backend") ? "backend" : "lb",
                        "-c",
                        save(member).toString()));
    }

    /** Runs {@code scrimp lb --replace}, and waits until the old process has ended. */
    void replace(String balancer) throws Exception {
        Scrimp old = running.get(balancer);
        start(balancer, rig.scrimp("lb", "--replace", "-c", save(balancer).toString()));
        old.awaitExit();
    }

    /** Starts a load balancer whose configuration file is gone. As with Compose, variables still say where things are. */
    void startWithoutFile(String balancer) throws IOException {
        Files.deleteIfExists(configFile(balancer));
        Rig.Launch launch = rig.scrimp("lb")
                .environment(
                        "SCRIMP_APPLICATION_CONFIG_DIR", applications(balancer).toString())
                .environment(
                        "SCRIMP_DOCKER_SOCKET",
                        config(balancer).findPath("socket").asText());
        config(balancer).forEachEntry((key, value) -> {
            if (value.isValueNode()) {
                launch.environment("SCRIMP_" + key.toUpperCase(Locale.ROOT).replace('-', '_'), value.asText());
            }
        });
        start(balancer, launch);
    }

    private void start(String member, Rig.Launch launch) throws IOException {
        Scrimp process = launch.property("jdk.net.hosts.file", hostsFile)
                .property("scrimp.bridged", true)
                .property(ListenDefaults.HTTP_PORT_PROPERTY, httpPorts.getOrDefault(member, 80))
                .environment("HOSTNAME", member)
                .environment("STATE_DIRECTORY", state(member).toString())
                .start();
        links.setProcess(member, process.pid());
        running.put(member, process);
        new Admin(URI.create(adminUrl(member)).getPort()).awaitStarted(process);
    }

    /** Makes a running member use its changed configuration. */
    void reload(String member) throws Exception {
        // The status is 422 while an application file is invalid, although everything else takes effect.
        assertThat(tryToReload(member)).containsPattern("^(reloaded|only partly)");
    }

    /** Like {@link #reload}, for a configuration that may be refused. Returns the answer. */
    String tryToReload(String member) throws Exception {
        save(member);
        return send(member, "POST", "reload", "").body();
    }

    private Path configFile(String member) {
        return directory.resolve(member).resolve("scrimp.json");
    }

    /** An unchanged file keeps its time. */
    private Path save(String member) throws IOException {
        Path file = configFile(member);
        boolean unchanged = Files.exists(file) && Site.read(file).equals(config(member));
        return unchanged ? file : Files.writeString(file, config(member).toString());
    }

    /** Returns a stopwatch that leaves out the time for which a busy machine holds up the members. Thread-safe. */
    Supplier<Duration> startStopwatch() {
        Instant start = Instant.now();
        CpuWait wait = CpuWait.fromNowOn(running.values().toArray(Scrimp[]::new));
        return () -> Duration.between(start, Instant.now()).minus(wait.longest());
    }

    void stop(String member, boolean cleanly) throws InterruptedException {
        Scrimp process = running.remove(member);
        if (process != null) {
            if (cleanly) {
                process.term();
            } else {
                process.kill();
            }
            process.awaitExit();
        }
    }

    void wipe(String member) throws Exception {
        stop(member, false);
        if (isInstalled(member)) {
            Files.move(state(member), directory.resolve("discarded" + ++discarded));
        }
    }

    private String backup(String member) {
        return directory.resolve(member).resolve("backup.zip").toString();
    }

    /** Runs {@code scrimp backup}, which saves the state, the configuration file and the application files. */
    void backUp(String member) throws Exception {
        runCommand(member, "backup", "-c", save(member).toString(), backup(member));
    }

    /** Runs {@code scrimp restore} for a member that has stopped. */
    void restore(String member) throws Exception {
        runCommand(member, "restore", backup(member));
    }

    private void runCommand(String member, String... arguments) throws Exception {
        Scrimp command = rig.scrimp(arguments)
                .environment("STATE_DIRECTORY", state(member).toString())
                .run();
        assertThat(command.awaitExit()).as(command::report).isZero();
    }

    /** In a stopped load balancer's state files of one name, cuts off the lines that contain a text. */
    void damage(String balancer, String name, String text) throws IOException {
        try (Stream<Path> files = Files.walk(state(balancer))) {
            for (Path file : files.filter(path -> path.endsWith(name)).toList()) {
                Files.write(
                        file,
                        Files.readAllLines(file).stream()
                                .map(line -> line.contains(text) ? line.substring(0, line.length() / 2) : line)
                                .toList());
            }
        }
    }

    private String adminUrl(String member) {
        return "http://" + config(member).path("admin-address").asText();
    }

    /** @param path below {@code /api/v1/} */
    HttpResponse<String> send(String member, String method, String path, String body) throws Exception {
        return Operator.send(HttpRequest.newBuilder(URI.create(adminUrl(member) + "/api/v1/" + path))
                .timeout(PATIENCE)
                .header("Authorization", "Bearer " + TOKEN)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build());
    }

    /** Like {@link #send}, for a call that must succeed. */
    String call(String member, String method, String path, String body) throws Exception {
        HttpResponse<String> response = send(member, method, path, body);
        assertThat(response.statusCode())
                .as("%s %s at %s: %s", method, path, member, response.body())
                .isBetween(200, 299);
        return response.body();
    }

    JsonNode status(String member) throws Exception {
        return Json.parse(call(member, "GET", "status", ""));
    }

    @Override
    public void close() throws IOException {
        running.values().forEach(Scrimp::close);
        links.close();
    }
}
