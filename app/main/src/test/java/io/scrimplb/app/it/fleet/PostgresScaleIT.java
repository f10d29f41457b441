package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.PostgresServer;
import io.scrimplb.app.it.rig.ResidentMemory;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * More applications than the embedded store takes, read with TLS, and what they cost. Try it with more by
 * {@code -Dscrimp.test.applications=10000}.
 */
@Tag(Part.FLOODS)
class PostgresScaleIT {
    private static final int APPLICATIONS = Integer.getInteger("scrimp.test.applications", 1_100);
    private static final String HEAP = "-Xmx" + System.getProperty("scrimp.test.heap", "256m");

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aLoadBalancerServesAllApplicationsOfTheDatabaseWithAndWithoutIt() throws Exception {
        PostgresServer database = PostgresServer.create(rig);
        int port = Ports.any();
        int listen = Ports.listen();
        DatabaseBalancer balancer =
                new DatabaseBalancer(rig, directory, port, List.of(port), "127.0.0.1:" + database.port());
        balancer.store().put("type", "postgresql").put("timeout", "30s").put("pull-interval", "1h");
        String rest = ":" + database.port() + "/scrimp?sslmode=verify-full&sslrootcert=" + database.certificate();
        balancer.store().put("url", "jdbc:postgresql://localhost" + rest);
        assertThat(balancer.storeCommand("migrate").stderr())
                .as("the certificate is for the address, not for the name")
                .singleElement()
                .asString()
                .contains("localhost could not be verified");
        balancer.store().put("url", "jdbc:postgresql://127.0.0.1" + rest);
        assertThat(balancer.storeCommand("migrate --owner scrimp_owner").stdout())
                .containsExactly("the tables are now at version 4, and scrimp may use them");
        List<Integer> endpoints = List.of(
                rig.closing(TestEndpoint.named("0")).port(),
                rig.closing(TestEndpoint.named("1")).port());
        long start = System.nanoTime();
        database.psql(
                "scrimp_owner",
                ("INSERT INTO scrimp.documents SELECT 'static-backends', 'app' || i, jsonb_build_object('listen-port', %d,"
                                + " 'domains', ARRAY['app' || i || '.test'], 'address', ARRAY['127.0.0.1:%d'],"
                                + " 'local-to', jsonb_build_object('127.0.0.1:%d', 'each', '127.0.0.1:%d', 'each'))"
                                + " FROM generate_series(1, %d) i")
                        .formatted(listen, endpoints.get(0), endpoints.get(0), endpoints.get(1), APPLICATIONS));
        Figures.tell("inserting " + APPLICATIONS + " applications", Figures.since(start));

        String last = "app" + (APPLICATIONS - 1) + ".test";
        Scrimp process = balancer.start(HEAP);
        Figures.tell("first answer after the first start", Waiting.routed(listen, last, "0"));
        Waiting.routed(listen, "app" + APPLICATIONS + ".test", "0");

        List<Duration> changes = new ArrayList<>();
        Duration before = processorTime(process);
        for (int i = 1; i <= 3; i++) {
            database.psql(
                    "scrimp_owner",
                    "UPDATE scrimp.documents SET content = content || '{\"address\": [\"127.0.0.1:%d\"]}' WHERE name = 'app7'"
                            .formatted(endpoints.get(i % 2)));
            changes.add(Waiting.routed(listen, "app7.test", "" + i % 2));
        }
        Figures.tell("one change until requests follow it", changes);
        Figures.tell(
                "processor time for one change",
                processorTime(process).minus(before).dividedBy(changes.size()));
        try (ResidentMemory memory = new ResidentMemory(process.pid())) {
            Figures.tell("resident memory with " + HEAP, memory.nowKiB() / 1024 + " MiB");
        }

        assertThat(balancer.storeCommand("prune --keep-days 0 --owner scrimp_owner")
                        .stdout())
                .containsExactly("deleted 3 old revisions");

        Waiting.until("the copy is written", () -> Files.exists(balancer.copy()));
        process.kill();
        process.awaitExit();
        database.stop();
        balancer.start(HEAP);
        Figures.tell("first answer after a restart without the database", Waiting.routed(listen, last, "0"));
    }

    private static Duration processorTime(Scrimp process) {
        return ProcessHandle.of(process.pid())
                .flatMap(handle -> handle.info().totalCpuDuration())
                .orElseThrow();
    }
}
