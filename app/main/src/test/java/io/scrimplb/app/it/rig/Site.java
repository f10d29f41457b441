package io.scrimplb.app.it.rig;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.main.backend.Backend;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One cluster on loopback and the files of its members, in a directory of the test: every member finds the others through a
 * seed file.
 */
public final class Site {
    public static final String SECRET = "kq3Zr8vN1xTb7LwYp5HdC2mGf9JsA4eUo6RiXn0BtVc";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Rig rig;
    private final Path directory;
    private int members;

    public Site(Rig rig, Path directory) {
        this.rig = rig;
        this.directory = directory;
    }

    public Path seedFile() {
        return directory.resolve("seeds.json");
    }

    public static ObjectNode object() {
        return JSON.createObjectNode();
    }

    /** What every member's file says; the admin address has a free port. */
    public ObjectNode member(int adminPort) {
        ObjectNode config = object();
        config.put("bind-address", "127.0.0.1");
        config.put("port", 0);
        config.put("admin-address", "127.0.0.1:" + adminPort);
        config.put("open-cluster", true);
        config.put("provider", "file");
        config.putObject("provider-config").put("path", seedFile().toString());
        return config;
    }

    public Path write(String name, ObjectNode config) throws IOException {
        Path file = directory.resolve(name);
        JSON.writeValue(file.toFile(), config);
        return file;
    }

    public static JsonNode read(Path file) throws IOException {
        return JSON.readTree(file.toFile());
    }

    /** Appears at once and complete, as a careful deployment does it. */
    public static void replace(Path file, String text) throws IOException {
        Path fresh = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(fresh, text);
        Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** A load balancer and its admin address. */
    public record Balancer(Scrimp process, Admin admin, Path file) {}

    /** Starts a load balancer and waits until it is in its cluster. */
    public Balancer balancer() throws IOException {
        return balancer(config -> {});
    }

    public Balancer balancer(Consumer<ObjectNode> change, String... jvm) throws IOException {
        int adminPort = Ports.any();
        ObjectNode config = member(adminPort);
        change.accept(config);
        Path file = write("lb" + members++ + ".json", config);
        Rig.Launch launch = rig.scrimp("lb", "-c", file.toString());
        if (jvm.length > 0) {
            launch.jvm(jvm);
        }
        Scrimp process = launch.start();
        Admin admin = new Admin(adminPort);
        admin.awaitStarted(process);
        return new Balancer(process, admin, file);
    }

    /** Starts a load balancer again that has ended. Waits for nothing. */
    public Balancer again(Balancer ended) throws IOException {
        return new Balancer(rig.scrimp("lb", "-c", ended.file().toString()).start(), ended.admin(), ended.file());
    }

    /** Writes a backend's file that offers applications by flags only. */
    public Path backendFile() throws IOException {
        return backendFile(config -> {});
    }

    public Path backendFile(Consumer<ObjectNode> change) throws IOException {
        ObjectNode config = member(0);
        config.put("admin-address", "off");
        change.accept(config);
        return write("backend" + members++ + ".json", config);
    }

    /** Starts a backend with one application; does not wait for anything. */
    public Scrimp backend(String name, int applicationPort, String domain, int listenPort) throws IOException {
        return rig.scrimp(
                        "backend",
                        "-c",
                        backendFile().toString(),
                        "--app",
                        name + "=" + applicationPort + "," + domain + "@" + listenPort)
                .start();
    }

    /**
     * Starts a backend with one application in this JVM, which takes less processor time than a process. Only for a backend that sets the
     * scene: nobody can kill it, and the {@link Rig} does not look for stack traces in its log.
     */
    public void embeddedBackend(String name, int applicationPort, String domain, int listenPort) throws Exception {
        embeddedBackend(backendFile(config -> config.putObject("backend-config")
                .putArray("applications")
                .addObject()
                .put("name", name)
                .put("application-port", applicationPort)
                .put("domains", domain)
                .put("listen-port", listenPort)));
    }

    /** As the other one, with the applications of this file. */
    public void embeddedBackend(Path file) throws Exception {
        rig.closing(Backend.start(load(file, Role.BACKEND)));
    }

    /** The configuration for a member in this JVM, whatever the environment says. */
    public static LoadedConfig load(Path file, Role role) throws ConfigException {
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(role), Overrides.NONE));
    }
}
