package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The commands for operators, on a fleet with faults that operators know. */
@Tag(Part.NETWORK)
class CommandsIT {
    /** Runs a command in a terminal, presses q once it shows a table, and tells whether the terminal is as before. */
    private static final String IN_A_TERMINAL = """
            import os, pty, sys, termios
            pid, terminal = pty.fork()
            if pid == 0:
                os.execv(sys.argv[1], sys.argv[1:])
            before = termios.tcgetattr(terminal)
            text = b''
            while b'APPLICATION' not in text:
                text += os.read(terminal, 65536)
            changed = termios.tcgetattr(terminal) != before
            os.write(terminal, b'q')
            try:
                while True:
                    text += os.read(terminal, 65536)
            except OSError:
                pass
            print('exit', os.waitpid(pid, 0)[1], 'taken', changed, 'restored', termios.tcgetattr(terminal) == before)
            print('left', text.endswith(b'\\x1b[?1049l'))
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @Test
    void doctorNamesTheFaultsWithTheirCureAndTheOtherCommandsWorkMeanwhile() throws Exception {
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("one", 1);
        fabric.host("two", 2);
        fabric.host("web", 11);
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        TestCertificateAuthority.root("root").issue("other.test").write(chain, key);

        rig.applications(fabric, "web", "hello=8081");
        launch("one", "lb", "--join", fabric.address(2))
                .environment("SCRIMP_LOAD_BALANCER_CONFIG_TLS_CHAIN_LOCATION", chain.toString())
                .environment("SCRIMP_LOAD_BALANCER_CONFIG_TLS_KEY_LOCATION", key.toString())
                .start();
        Scrimp two = launch("two", "lb", "--join", fabric.address(1)).start();
        launch(
                        "web",
                        "backend",
                        "--join",
                        fabric.address(1),
                        "--app",
                        "blog=8081,blog.example.com",
                        "--app",
                        "shop=8082,shop.example.com")
                .start();
        two.awaitLog("application shop: routed");
        Waiting.until(
                "the first load balancer knows that one is down",
                () -> fabric.api("one", "/api/v1/status").contains("Nothing is listening on web:8082"));

        Scrimp doctor = launch("one", "doctor").run();

        assertThat(doctor.awaitExit()).isEqualTo(1);
        assertThat(faults(doctor))
                .satisfiesExactlyInAnyOrder(
                        application -> assertThat(application)
                                .contains("shop is down", "web:8082", "Start")
                                .doesNotContain("blog"),
                        open -> assertThat(open).contains("Anybody can join the cluster", "cluster-secret"),
                        certificate -> assertThat(certificate)
                                .contains(
                                        "No certificate covers blog.example.com, shop.example.com",
                                        "Add a certificate"));

        assertThat(fabric.output("one", terminal("top"))).contains("exit 0 taken True restored True", "left True");

        Scrimp drain = launch("one", "drain", "--backend", "web", "--wait").run();
        assertThat(drain.awaitExit()).isZero();
        assertThat(drain.stdout()).contains("draining: web (saved on 2 of 2)").endsWith("drained: web");
        assertThat(launch("two", "status").run().stdout())
                .anyMatch(line -> line.startsWith("- error: blog is down: web:8081 was taken out of service"));
    }

    private static String[] terminal(String command) {
        List<String> line = new ArrayList<>(
                List.of("python3", "-c", IN_A_TERMINAL, Rig.thisJava().toString()));
        line.addAll(Rig.SMALL_JVM);
        line.addAll(ClassArchive.OPTIONS);
        line.addAll(List.of("-jar", Rig.jar().toString(), command));
        return line.toArray(String[]::new);
    }

    private Rig.Launch launch(String host, String... arguments) {
        return rig.scrimp(arguments).under(fabric.on(host)).in(directory).environment("HOSTNAME", host);
    }

    private static List<String> faults(Scrimp doctor) {
        return doctor.stdout().stream().filter(line -> line.startsWith("FAULT")).toList();
    }
}
