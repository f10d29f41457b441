package io.scrimplb.app.it.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A machine whose own name is not in the hosts file, and whose name server never answers. */
@Tag(Part.NETWORK)
class SilentNameServerIT {
    private static final String NAME_SERVER = """
            import socket
            server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            server.bind(("127.0.0.1", 53))
            with open("queries", "w", buffering=1) as queries:
                while True:
                    print(server.recv(512)[12:], file=queries)
            """;
    private static final String MACHINE = "hostname unlisted && mount --bind resolv.conf /etc/resolv.conf"
            + " && mount --bind hosts /etc/hosts && exec \"$@\"";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<String> onMachine = new ArrayList<>();

    @Test
    void aConfigurationWithoutNamesNeedsNoLookup() throws Exception {
        Fabric fabric = rig.closing(Fabric.createOrSkip());
        fabric.server("lb", 1);
        Files.writeString(directory.resolve("resolv.conf"), "nameserver 127.0.0.1\n");
        Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
        List<String> server = new ArrayList<>(fabric.on("lb"));
        server.addAll(List.of(Rig.find("python3", "python3").toString(), "-c", NAME_SERVER));
        rig.installed("env", "coreutils", directory, Map.of(), server.toArray(String[]::new));
        Path queries = directory.resolve("queries");
        Waiting.until("the name server listens", () -> Files.exists(queries));
        onMachine.addAll(fabric.on("lb"));
        onMachine.addAll(List.of("unshare", "--uts", "--mount", "sh", "-c", MACHINE, "sh"));

        Scrimp balancer = scrimp("lb").start();
        balancer.awaitLog("listening on *:80");
        scrimp("backend", "--app", "web=3000").start();
        balancer.awaitLog("web");
        scrimp("status").run();
        assertThat(scrimp("invite").run().awaitExit()).isZero();

        assertThat(Files.readAllLines(queries)).isEmpty();
    }

    private Rig.Launch scrimp(String... arguments) {
        return rig.scrimp(arguments)
                .in(directory)
                .under(onMachine)
                .environment("STATE_DIRECTORY", directory.resolve("state").toString());
    }
}
