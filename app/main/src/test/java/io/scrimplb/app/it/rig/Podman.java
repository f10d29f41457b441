package io.scrimplb.app.it.rig;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Podman on a host of a {@link Fabric}, with its API on a socket. It has its own mounts and processes, so nothing of it is left after the
 * test. Its images are empty but for {@code /app.py}; the containers get {@code /usr} of this machine, with Python.
 */
public final class Podman {
    private static final String STORAGE = """
            [storage]
            driver = "vfs"
            graphroot = "/run/images"
            runroot = "/run/storage"
            """;

    private static final String ENGINE = """
            [containers]
            cgroups = "disabled"
            log_driver = "k8s-file"
            default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
            [engine]
            runtime = "crun"
            cgroup_manager = "cgroupfs"
            events_logger = "file"
            lock_type = "file"
            [network]
            network_backend = "netavark"
            network_config_dir = "/run/networks"
            """;

    /** The first process. A host of the fabric has no cgroups mounted, which crun needs. */
    private static final String INIT = """
            set -e
            mount -t tmpfs none /run
            for kept in /var/lib/containers /var/tmp; do [ ! -d $kept ] || mount -t tmpfs none $kept; done
            mount -t cgroup2 none /sys/fs/cgroup
            podman system service --time 0 "unix://$1" &
            wait
            """;

    private final Rig rig;
    private final Path directory;
    private final Map<String, String> environment;
    private final Scrimp namespaces;

    /** Starts it, and waits for its socket. Without Podman the test is skipped, but never in a build that counts. */
    public Podman(Rig rig, Fabric fabric, String host, Path directory) throws IOException {
        for (String program : List.of("podman", "crun", "iptables", "python3")) {
            Rig.find(program, program);
        }
        if (!Files.exists(Path.of("/usr/lib/podman/netavark"))) {
            Prerequisite.missing("netavark is missing: apt-get install netavark");
        }
        this.rig = rig;
        this.directory = directory;
        this.environment = Map.of(
                "CONTAINERS_STORAGE_CONF",
                        Files.writeString(directory.resolve("storage.conf"), STORAGE)
                                .toString(),
                "CONTAINERS_CONF",
                        Files.writeString(directory.resolve("containers.conf"), ENGINE)
                                .toString(),
                // There is no systemd for the timers of health checks. A test runs them itself.
                "DISABLE_HC_SYSTEMD", "true");
        List<String> command = new ArrayList<>(fabric.on(host));
        command.addAll(List.of(
                "unshare",
                "--mount",
                "--pid",
                "--fork",
                "--kill-child",
                "--mount-proc",
                "sh",
                "-c",
                INIT,
                "sh",
                socket().toString()));
        this.namespaces = rig.installed("env", "coreutils", directory, environment, command.toArray(String[]::new));
        Waiting.until("Podman listens", () -> Files.exists(socket()) || !namespaces.isAlive());
        assertThat(namespaces.isAlive()).as(namespaces::report).isTrue();
    }

    public Path socket() {
        return directory.resolve("podman.sock");
    }

    /** Makes an image that exposes port 80 and runs a Python script. */
    public void image(String name, String script) throws IOException, InterruptedException {
        Path root = Files.createDirectory(directory.resolve("image-" + name));
        Files.writeString(root.resolve("app.py"), script);
        for (String link : List.of("bin", "lib", "lib64")) {
            Files.createSymbolicLink(root.resolve(link), Path.of("usr", link));
        }
        String archive = root + ".tar";
        assertThat(rig.installed("tar", "tar", root, Map.of(), "-cf", archive, ".")
                        .awaitExit())
                .isZero();
        command(
                "import",
                "--quiet",
                "-c",
                "EXPOSE 80",
                "-c",
                "CMD [\"/usr/bin/python3\", \"-IS\", \"/app.py\"]",
                archive,
                name);
    }

    /** Creates a container whose host name is its name. It does not run yet. */
    public void create(String name, String image, String... options) throws IOException, InterruptedException {
        List<String> all =
                new ArrayList<>(List.of("create", "--name", name, "--hostname", name, "--volume", "/usr:/usr:ro"));
        all.addAll(List.of("--stop-timeout", Long.toString(PATIENCE.toSeconds())));
        all.addAll(List.of(options));
        all.add(image);
        command(all.toArray(String[]::new));
    }

    /** Runs {@code podman} with these arguments, and returns what it prints. It has to succeed. */
    public String command(String... arguments) throws IOException, InterruptedException {
        long first = ProcessHandle.of(namespaces.pid())
                .orElseThrow()
                .children()
                .findFirst()
                .orElseThrow()
                .pid();
        List<String> all =
                new ArrayList<>(List.of("--target", Long.toString(first), "--mount", "--pid", "--net", "podman"));
        all.addAll(List.of(arguments));
        Scrimp process = rig.installed("nsenter", "util-linux", directory, environment, all.toArray(String[]::new));
        assertThat(process.awaitExit()).as(process::report).isZero();
        return String.join("\n", process.stdout());
    }
}
