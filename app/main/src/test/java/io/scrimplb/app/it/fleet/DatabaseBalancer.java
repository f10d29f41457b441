package io.scrimplb.app.it.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.HttpClientConnection;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.PostgresServer;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.platform.admin.Operator;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A load balancer on loopback that has a database in its configuration, and keeps its files over restarts. */
final class DatabaseBalancer {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Rig rig;
    private final Path directory;
    private final int listen = Ports.listen();
    private final int admin = Ports.any();
    private final ObjectNode config = JSON.createObjectNode();
    private final ObjectNode store;
    private final List<Integer> clusterPorts;
    private @Nullable Scrimp process;

    /**
     * @param clusterPorts of all load balancers
     * @param hosts of the database, as in its URL
     */
    DatabaseBalancer(Rig rig, Path directory, int clusterPort, List<Integer> clusterPorts, String hosts)
            throws IOException {
        this.rig = rig;
        this.directory = Files.createDirectories(directory);
        config.put("bind-address", "127.0.0.1").put("port", clusterPort).put("admin-address", "127.0.0.1:" + admin);
        this.clusterPorts = clusterPorts;
        store = config.putObject("load-balancer-config")
                .put("state-dir", directory.resolve("state").toString())
                .putObject("store")
                .put("url", "jdbc:postgresql://" + hosts + "/scrimp?sslmode=disable")
                .put("password", PostgresServer.PASSWORD);
    }

    /** Gives it the application {@code own} at a port that no other load balancer has. */
    void ownApplication(int... endpoints) {
        ObjectNode own = config.withObjectProperty("load-balancer-config")
                .putArray("static-backends")
                .addObject();
        own.put("name", "own").put("listen-port", listen).put("balance", "round-robin");
        for (int endpoint : endpoints) {
            own.withArrayProperty("address").add("127.0.0.1:" + endpoint);
        }
    }

    String ownAnswer() throws IOException {
        return HttpClientConnection.get(listen, "own.test", "/").body();
    }

    int ownStatus() throws IOException {
        return HttpClientConnection.get(listen, "own.test", "/").status();
    }

    /** The keys of {@code store} for the next start. */
    ObjectNode store() {
        return store;
    }

    private String file() throws IOException {
        return Files.writeString(directory.resolve("lb.json"), config.toString())
                .toString();
    }

    Scrimp start(String... jvm) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("lb", "-c", file()));
        clusterPorts.forEach(port -> arguments.addAll(List.of("--join", "127.0.0.1:" + port)));
        process = rig.scrimp(arguments.toArray(String[]::new))
                .environment("SCRIMP_OPEN_CLUSTER", "true")
                .jvm(Rig.smallJvmWith(jvm))
                .start();
        return process;
    }

    /** The file of its last good copy. */
    Path copy() {
        return directory.resolve("state/database-copy/documents.jsonl");
    }

    Scrimp process() {
        return Objects.requireNonNull(process);
    }

    /** Runs {@code scrimp config store} on its machine, with only those parts of Java that the container image has. */
    Scrimp storeCommand(String arguments) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of(("config store " + arguments).split(" ", -1)));
        List<String> modules = Files.readAllLines(Path.of("dist/docker/java-modules")).stream()
                // As in app/dist/build, because the list has modules that only some versions of Java have.
                .filter(line -> ModuleFinder.ofSystem().find(line).isPresent())
                .toList();
        words.addAll(List.of("-c", file()));
        return rig.scrimp(words.toArray(String[]::new))
                .jvm("-XX:TieredStopAtLevel=1", "--limit-modules", String.join(",", modules))
                .environment("PGPASSWORD", PostgresServer.PASSWORD)
                // A command has one attempt, for which the short limit of a test may not suffice.
                .environment("SCRIMP_STORE_TIMEOUT", "30s")
                .run();
    }

    /** @param path below {@code /api/v1/} */
    JsonNode get(String path) throws IOException {
        return JSON.readTree(new Admin(admin).get("/api/v1/" + path).body());
    }

    /** Changes a document as the console does. */
    HttpResponse<String> send(String method, String document, String body) throws IOException, InterruptedException {
        return Operator.send(
                HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + admin + "/api/v1/config/" + document))
                        .header("Content-Type", "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build());
    }

    /** What it says about its store and the cluster, without the documents. */
    JsonNode summary() throws IOException {
        return get("config?kind=none");
    }

    String way() throws IOException {
        return summary().path("store").path("way").asText();
    }

    String metrics() throws IOException {
        return new Admin(admin).get("/metrics").body();
    }

    String problems() throws IOException {
        return get("status").path("problems").toString();
    }
}
