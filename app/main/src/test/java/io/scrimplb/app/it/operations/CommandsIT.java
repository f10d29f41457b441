package io.scrimplb.app.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The commands for operators, on a fleet with faults that operators know. */
@Tag(Part.NETWORK)
class CommandsIT {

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
                .environment("SCRIMP_OPEN_CLUSTER", "true")
                .environment("SCRIMP_TLS_CHAIN_LOCATION", chain.toString())
                .environment("SCRIMP_TLS_KEY_LOCATION", key.toString())
                .start();
        Scrimp two = launch("two", "lb", "--join", fabric.address(1))
                .environment("SCRIMP_OPEN_CLUSTER", "true")
                .start();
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
                () -> fabric.api("one", "/api/v1/status")
                        .matches("(?s).*shop is down.*Nothing is listening on web:8082.*"));

        Scrimp doctor = launch("one", "doctor").run();

        assertThat(doctor.awaitExit()).isEqualTo(1);
        assertThat(faults(doctor))
                .satisfiesExactlyInAnyOrder(
                        application -> assertThat(application)
                                .contains("shop is down", "web:8082", "Start")
                                .doesNotContain("blog"),
                        certificate -> assertLacksCertificates("one", certificate),
                        certificate -> assertLacksCertificates("two", certificate));

        Scrimp drain = launch("one", "drain", "--backend", "web", "--wait").run();
        assertThat(drain.awaitExit()).isZero();
        assertThat(drain.stdout()).contains("draining: web (saved on 2 of 2)").endsWith("drained: web");
        assertThat(launch("two", "status").run().stdout())
                .anyMatch(line -> line.startsWith("- error: blog is down: web:8081 was taken out of service"));
    }

    private static void assertLacksCertificates(String machine, String fault) {
        assertThat(fault)
                .contains(
                        "on " + machine + ": No certificate covers blog.example.com, shop.example.com",
                        "Upload a certificate");
    }

    private Rig.Launch launch(String host, String... arguments) {
        return rig.scrimp(arguments).under(fabric.on(host)).in(directory).environment("HOSTNAME", host);
    }

    private static List<String> faults(Scrimp doctor) {
        return doctor.stdout().stream().filter(line -> line.startsWith("FAULT")).toList();
    }
}
