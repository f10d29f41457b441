package io.scrimplb.app.hosting.containers;

import static io.scrimplb.testing.Patience.NEVER;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.config.DockerConfig;
import io.scrimplb.app.hosting.containers.engine.EngineClient;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.testing.TestClock;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Plays Docker on a Unix socket. A test changes its containers, and it sends the events that Docker would. */
public final class ScriptedEngine implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();

    static final String STATISTICS = "GET /v4.0.0/libpod/containers/stats?interval=1";

    private final Path socket;
    private final Map<String, ObjectNode> containers = new ConcurrentHashMap<>();
    private final Map<String, ObjectNode> images = new ConcurrentHashMap<>();
    private final List<SocketChannel> subscribers = new CopyOnWriteArrayList<>();
    private final Map<String, ObjectNode> tags = new ConcurrentHashMap<>();
    private final List<SocketChannel> statisticsReaders = new CopyOnWriteArrayList<>();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final Set<String> dropped = ConcurrentHashMap.newKeySet();
    private final Set<String> failing = ConcurrentHashMap.newKeySet();
    private final AtomicInteger runs = new AtomicInteger();
    private volatile boolean podman;
    private volatile boolean rootless;
    private @Nullable ServerSocketChannel server;

    /** Does not listen yet. */
    public ScriptedEngine(Path directory) {
        this.socket = directory.resolve("engine.sock");
    }

    /**
     * A running container as the engine describes it. Its id is its name.
     *
     * @param labels each as {@code NAME=VALUE}
     */
    public static ObjectNode container(String name, String address, int port, String... labels) {
        ObjectNode json = JSON.createObjectNode()
                .put("Id", name)
                .put("Name", "/" + name)
                .put("Created", Instant.now().toString());
        json.putObject("State").put("Status", "running").put("StartedAt", Instant.EPOCH.toString());
        ObjectNode config = json.putObject("Config");
        config.putObject("ExposedPorts").putObject(port + "/tcp");
        ObjectNode all = config.putObject("Labels");
        for (String label : labels) {
            all.put(label.split("=", 2)[0], label.split("=", 2)[1]);
        }
        json.putObject("HostConfig").put("NetworkMode", "bridge");
        json.withObject("/NetworkSettings/Networks/bridge").put("IPAddress", address);
        return json;
    }

    /**
     * A running container in the network of another one, as with {@code network_mode: service:vpn}. Docker reports no
     * address for it. It loses the network when the owner stops, and regains it only if it starts after the owner.
     */
    public static ObjectNode sharingNetwork(String name, String ownerId, int port, String... labels) {
        ObjectNode json = container(name, "", port, labels);
        json.putObject("HostConfig").put("NetworkMode", "container:" + ownerId);
        json.putObject("NetworkSettings").putObject("Networks");
        return json;
    }

    /** Returns the default settings, with additional kinds of labels. */
    static DockerConfig reading(DockerConfig.Labels... kinds) {
        return new DockerConfig(
                true,
                Optional.empty(),
                Set.of(kinds),
                false,
                Optional.empty(),
                Map.of(),
                false,
                true,
                Map.of(),
                Optional.empty(),
                Optional.empty(),
                0);
    }

    /** Creates a watcher of this engine. Its clock stands still, and its timeouts never expire. */
    public ContainerWatcher watcher() {
        return watcher(Optional.empty());
    }

    ContainerWatcher watcher(Optional<SavedStates> files) {
        return new ContainerWatcher(
                reading(),
                Map.of("DOCKER_HOST", "unix://" + socket),
                true,
                new TraefikConfirmation(),
                files,
                new EngineClient(NEVER, NEVER, EngineClient.FORWARDER),
                new ContainerWatcher.Timing(new TestClock(), NEVER));
    }

    public Path socket() {
        return socket;
    }

    /** From now on it says that it is Podman, and sends Podman's form of events. */
    public void playPodman() {
        podman = true;
    }

    /** From now on it says that it is a rootless Podman. */
    public void playRootlessPodman() {
        playPodman();
        rootless = true;
    }

    /** Such as {@code POST /containers/web/stop}. */
    public List<String> requests() {
        return requests;
    }

    /** The requests that get 500. */
    public Set<String> failing() {
        return failing;
    }

    public void listen() throws IOException {
        ServerSocketChannel bound =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
        server = bound;
        daemon(() -> {
            try {
                while (true) {
                    SocketChannel client = bound.accept();
                    daemon(() -> serve(client));
                }
            } catch (IOException closed) {
                // The engine has stopped.
            }
        });
    }

    /**
     * Runs a container of an image with labels. As Docker does, it copies those that the container lacks.
     *
     * @param labels of the image, each as {@code NAME=VALUE}
     */
    public void runFromImage(ObjectNode container, String... labels) {
        String id = "sha256:" + container.path("Id").asText();
        ObjectNode image = container(id, "", 0, labels);
        images.put(id, image);
        image.at("/Config/Labels")
                .properties()
                .forEach(label -> container.withObject("/Config/Labels").putIfAbsent(label.getKey(), label.getValue()));
        container.withObject("/Config").put("Image", container.path("Id").asText() + ":latest");
        container.putObject("ImageManifestDescriptor").put("digest", manifestOf(labels));
        run(container.put("Image", id));
    }

    /**
     * Builds the image of a container again. With the containerd store, Docker drops the old image although the container
     * still uses it. The new image has another ID even if nothing has changed, but then it has the same manifest.
     */
    public void rebuild(String container, String... labels) {
        ObjectNode image = container("sha256:rebuilt", "", 0, labels);
        ArrayNode manifests = image.putArray("Manifests");
        manifests.addObject().put("ID", manifestOf(labels)).put("Kind", "image").put("Available", true);
        manifests
                .addObject()
                .put("ID", "sha256:origin")
                .put("Kind", "attestation")
                .put("Available", true);
        tags.put("GET /images/" + container + ":latest/json?manifests=1", image);
        images.remove("sha256:" + container);
        dropped.add("sha256:" + container);
    }

    private static String manifestOf(String... labels) {
        return "sha256:" + List.of(labels).hashCode();
    }

    /** Begins to stop a container as Podman 5.6 does: without an event, and with the status {@code running}. */
    public void beginStopInPodman(String id) {
        change(id, json -> json.withObject("/State").put("Running", false));
    }

    private static boolean isStopping(JsonNode container) {
        return !container.at("/State/Running").asBoolean(true);
    }

    /** Sends Podman's statistics of the running containers, which it does every second. */
    public synchronized void reportStatistics() {
        ObjectNode report = JSON.createObjectNode().putNull("Error");
        ArrayNode statistics = report.putArray("Stats");
        containers.forEach((id, json) -> {
            if (json.at("/State/Status").asText().equals("running") && !isStopping(json)) {
                statistics.addObject().put("ContainerID", id).put("SystemNano", 1_799_000_000_000_000_000L);
            }
        });
        sendLine(statisticsReaders, report + "\n");
    }

    public void run(ObjectNode container) {
        String id = container.path("Id").asText();
        containers.put(id, container);
        event(id, "start");
    }

    /** Changes a container without an event. */
    public void change(String id, Consumer<ObjectNode> change) {
        containers.computeIfPresent(id, (same, before) -> {
            ObjectNode after = before.deepCopy();
            change.accept(after);
            return after;
        });
    }

    public void health(String id, String status) {
        change(id, json -> json.withObject("/State/Health").put("Status", status));
        event(id, "health_status: " + status);
    }

    /** @param action of the event; empty for none */
    public void state(String id, String status, String action) {
        change(id, json -> json.withObject("/State").put("Status", status));
        if (!action.isEmpty()) {
            event(id, action);
        }
    }

    public void start(String id) {
        change(
                id,
                json -> json.withObject("/State")
                        .put(
                                "StartedAt",
                                Instant.ofEpochSecond(runs.incrementAndGet()).toString()));
        state(id, "running", "start");
    }

    public void destroy(String id) {
        containers.remove(id);
        event(id, "destroy");
    }

    public void kill(String id, int signal) {
        send("container", id, "kill", Map.of("signal", Integer.toString(signal)));
    }

    /** Sends an event about a container. Connecting and disconnecting it are events of the network. */
    public void event(String id, String action) {
        if (!action.endsWith("connect")) {
            send("container", id, action, Map.of());
        } else if (podman) {
            send("network", id, action, Map.of("image", "", "name", id, "network", "bridge", "podId", ""));
        } else {
            send("network", "id-of-bridge", action, Map.of("container", id, "name", "bridge", "type", "bridge"));
        }
    }

    /** In two chunks, because a client must not count on their borders. */
    private synchronized void send(String type, String id, String action, Map<String, String> attributes) {
        ObjectNode event = JSON.createObjectNode().put("Type", type).put("Action", action);
        event.putObject("Actor").put("ID", id).set("Attributes", JSON.valueToTree(attributes));
        sendLine(subscribers, event + "\n");
    }

    private static void sendLine(List<SocketChannel> readers, String line) {
        for (SocketChannel subscriber : readers) {
            try {
                write(subscriber, chunk(line.substring(0, 10)) + chunk(line.substring(10)));
            } catch (IOException gone) {
                readers.remove(subscriber);
            }
        }
    }

    private static String chunk(String text) {
        return Integer.toHexString(text.getBytes(UTF_8).length) + "\r\n" + text + "\r\n";
    }

    private void serve(SocketChannel client) {
        try {
            BufferedReader in = new BufferedReader(Channels.newReader(client, UTF_8));
            String request = String.valueOf(in.readLine()).replace(" HTTP/1.1", "");
            in.lines().takeWhile(line -> !line.isEmpty()).forEach(header -> {});
            requests.add(request);
            if (request.equals("GET /events")) {
                subscribe(client, subscribers);
                return;
            }
            if (request.equals(STATISTICS) && !failing.contains(request)) {
                subscribe(client, statisticsReaders);
                reportStatistics();
                return;
            }
            try (client) {
                if (request.contains("/logs?")) {
                    write(client, head(200) + chunk(framedOutput(request.split("/", -1)[2])) + "0\r\n\r\n");
                    return;
                }
                JsonNode body = answer(request);
                int status = failing.contains(request) ? 500 : body == null ? 404 : 200;
                write(
                        client,
                        head(status) + chunk(status == 200 ? String.valueOf(body) : "{\"message\":\"no\"}")
                                + "0\r\n\r\n");
            }
        } catch (IOException | UncheckedIOException gone) {
            // The client has closed the connection.
        }
    }

    private synchronized void subscribe(SocketChannel client, List<SocketChannel> readers) throws IOException {
        if (server == null) {
            client.close();
            return;
        }
        write(client, head(200));
        readers.add(client);
    }

    /** Returns the states of the containers, such as "running", by name. */
    public Map<String, String> states() {
        return containers.values().stream()
                .collect(Collectors.toMap(
                        json -> json.path("Name").asText().substring(1),
                        json -> json.at("/State/Status").asText()));
    }

    public boolean isRunning(String id) {
        return containers
                .getOrDefault(id, JSON.createObjectNode())
                .at("/State/Status")
                .asText()
                .equals("running");
    }

    /** A container with the made-up field {@code Crashes} exits at once. {@code Output} has up to 127 characters that a container has written to its standard error. */
    private String framedOutput(String id) {
        String text = containers
                .getOrDefault(id, JSON.createObjectNode())
                .path("Output")
                .asText();
        return "\2\0\0\0\0\0\0" + (char) text.length() + text;
    }

    private String head(int status) {
        return "HTTP/1.1 " + status + " \r\nTransfer-Encoding: chunked\r\n"
                + (podman ? "Libpod-Api-Version: 4.3.1\r\n" : "") + "\r\n";
    }

    private @Nullable JsonNode answer(String request) {
        if (request.equals("GET /info")) {
            ObjectNode info = JSON.createObjectNode();
            info.putArray("SecurityOptions").add(rootless ? "name=rootless" : "name=seccomp");
            return info;
        }
        if (request.startsWith("GET /containers/json")) {
            ArrayNode list = JSON.createArrayNode();
            containers.forEach((id, json) -> list.addObject()
                    .put("Id", id)
                    .put("Status", isStopping(json) ? "Stopping" : "")
                    .put("State", json.at("/State/Status").asText()));
            return list;
        }
        String id = request.split("/", -1)[2];
        if (request.startsWith("GET /images/")) {
            if (request.endsWith("?manifests=1")) {
                return tags.get(request);
            }
            return images.getOrDefault(id, dropped.contains(id) ? null : JSON.createObjectNode());
        }
        if (request.startsWith("DELETE ") && containers.containsKey(id)) {
            destroy(id);
            return JSON.createObjectNode();
        }
        if (request.contains("/rename?name=")) {
            change(id, json -> json.put("Name", "/" + request.replaceFirst(".*=", "")));
            event(id, "rename");
        } else if (request.endsWith("/start") && !isRunning(id)) {
            start(id);
            if (containers.getOrDefault(id, JSON.createObjectNode()).has("Crashes")) {
                state(id, "exited", "die");
            }
        } else if (request.endsWith("/restart")) {
            state(id, "exited", "die");
            start(id);
        } else if (request.endsWith("/stop")) {
            kill(id, 15);
            state(id, "exited", "die");
        }
        return containers.get(id);
    }

    private static void write(SocketChannel client, String text) throws IOException {
        ByteBuffer bytes = UTF_8.encode(text);
        while (bytes.hasRemaining()) {
            client.write(bytes);
        }
    }

    private static void daemon(Runnable task) {
        Thread thread = new Thread(task, "scripted-engine");
        thread.setDaemon(true);
        thread.start();
    }

    /** Stops the engine. Its containers stay, and it may {@link #listen} again. */
    @Override
    public synchronized void close() throws IOException {
        if (server != null) {
            server.close();
            server = null;
        }
        Files.deleteIfExists(socket);
        for (List<SocketChannel> readers : List.of(subscribers, statisticsReaders)) {
            for (SocketChannel reader : readers) {
                reader.close();
            }
            readers.clear();
        }
    }
}
