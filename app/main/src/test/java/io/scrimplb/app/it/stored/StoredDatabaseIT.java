package io.scrimplb.app.it.stored;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.fleet.database.Migrations;
import io.scrimplb.app.it.rig.Admin;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.PostgresServer;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.roles.balancer.ListenDefaults;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Upgrades a database of every schema version. Nothing in these samples expires. */
@Tag(Part.PROGRAMS)
class StoredDatabaseIT {
    /** The samples up to this schema do not say on which machine their loopback address was saved. */
    private static final int LAST_WITH_UNMARKED_LOOPBACK = 4;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    static List<Sample> samples() throws IOException {
        return Sample.all("postgresql");
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("samples")
    void aMigratedDatabaseOpensWholeAndAcceptsChanges(Sample sample) throws Exception {
        PostgresServer database = PostgresServer.create(rig);
        database.psql("scrimp_owner", Files.readString(sample.directory().resolve("dump.sql")));
        var client = new BalancerClient("127.0.0.1", Ports.listen(), 0, Ports.any(), Site.SECRET);
        String file = writeConfiguration(database, client).toString();

        Scrimp migration = rig.scrimp("config", "store", "migrate", "--owner", "scrimp_owner", "-c", file)
                .environment("PGPASSWORD", PostgresServer.PASSWORD)
                .run();
        assertThat(migration.awaitExit()).as(migration::report).isZero();
        assertThat(database.psql("scrimp", "SELECT max(version) FROM scrimp.migrations"))
                .isEqualTo("" + Migrations.LATEST);

        Scrimp added = start(file, client);
        sample.awaitAnswers(client);
        if (sample.version() <= LAST_WITH_UNMARKED_LOOPBACK) {
            Waiting.until(
                    "a load balancer with an empty disk does not take a loopback address for its own",
                    () -> client.get("problems").findValuesAsText("code").contains("shared-address-local"));
            added.term();
            assertThat(added.awaitExit()).as(added::report).isZero();

            // With its copy of the database, it now looks like a load balancer that was present at the upgrade.
            Files.writeString(state().resolve("format"), "2\n");
            start(file, client);
            sample.awaitAnswers(client);
        }
        sample.awaitVisits(client);
        sample.awaitNoNewProblem(client);

        // Schemas 1 and 2 refused a name with these characters.
        client.call("PUT", "config/members/web1@192.0.2.1", "{\"state\": \"draining\"}");
        database.psql("alice", "UPDATE scrimp.documents SET content = '{\"max-in-flight\": 60}' WHERE name = 'by-sql'");
        Waiting.until(
                "the history continues with the change by SQL",
                () -> client.get("config/applications/by-sql/revisions")
                                .at("/revisions/0/number")
                                .asInt()
                        == 2);
    }

    private Path state() {
        return directory.resolve("state");
    }

    private Scrimp start(String file, BalancerClient client) throws Exception {
        Scrimp balancer = rig.scrimp("lb", "-c", file)
                .environment("STATE_DIRECTORY", state().toString())
                .property(ListenDefaults.HTTP_PORT_PROPERTY, client.httpPort())
                .start();
        new Admin(client.adminPort()).awaitStarted(balancer);
        return balancer;
    }

    private Path writeConfiguration(PostgresServer database, BalancerClient client) throws IOException {
        ObjectNode config = Site.object()
                .put("bind-address", "127.0.0.1")
                .put("port", 0)
                .put("listen-address", client.address())
                .put("admin-address", "127.0.0.1:" + client.adminPort())
                .put("admin-token", client.adminToken());
        config.putObject("store")
                .put("type", "postgresql")
                .put("url", "jdbc:postgresql://127.0.0.1:" + database.port() + "/scrimp?sslmode=disable")
                .put("password", PostgresServer.PASSWORD)
                .put("timeout", "1m");
        // It reads the ledger, and has no reason to change it.
        config.putObject("orchestrator")
                .put("max", 2)
                .put("join-timeout", "1d")
                .putObject("actuator")
                .put("type", "command")
                .put("command", "/bin/true")
                .put("start", "scrimp lb");
        return Files.writeString(directory.resolve("scrimp.json"), config.toString());
    }
}
