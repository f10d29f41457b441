package io.scrimplb.app.it.fleet;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.fleet.DatabaseRelay.Loses;
import io.scrimplb.app.it.rig.Figures;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.PostgresServer;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.TestEndpoint;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.TestSize;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three load balancers move to PostgreSQL, live through its failures, and move back. With {@code -Dscrimp.test.real-times=true} they
 * have the default time limits and get 1,000 changes at once, which takes some minutes.
 */
@Tag(Part.PROGRAMS)
class PostgresFleetIT {
    private static final boolean REAL_TIMES = Boolean.getBoolean("scrimp.test.real-times");
    private static final int CHANGES = REAL_TIMES ? 1_000 : TestSize.of(45, 150);
    private static final String BLOG = "applications/blog";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final List<DatabaseBalancer> all = new ArrayList<>();
    private final List<DatabaseRelay> relays = new ArrayList<>();
    private final int listen = Ports.listen();
    private PostgresServer database;
    private PostgresServer standby;
    /** The way of the third load balancer to the standby. */
    private DatabaseRelay toStandby;

    private int value = 1;

    @Test
    void everyLoadBalancerGetsEveryChangeAndSaysByWhichWay() throws Exception {
        database = PostgresServer.create(rig);
        standby = database.standby(rig);
        List<Integer> ports = List.of(Ports.any(), Ports.any(), Ports.any());
        toStandby = rig.closing(new DatabaseRelay(standby.port()));
        for (int port : ports) {
            DatabaseRelay relay = rig.closing(new DatabaseRelay(database.port()));
            relays.add(relay);
            int second = port == ports.get(2) ? toStandby.port() : standby.port();
            String hosts = "127.0.0.1:" + relay.port() + ",127.0.0.1:" + second;
            DatabaseBalancer balancer = new DatabaseBalancer(rig, directory.resolve("lb" + port), port, ports, hosts);
            if (!REAL_TIMES) {
                balancer.store()
                        .put("timeout", "1s")
                        .put("probe-interval", "300ms")
                        .put("pull-interval", "2s");
            }
            all.add(balancer);
        }
        moveToTheDatabase();
        pushes();
        notificationsAreLost();
        oneLosesTheDatabase();
        theDatabaseFreezes();
        threeWriteAtOnce();
        allRestartWithoutTheDatabase();
        theStandbyTakesOver();
        moveBack();
    }

    @ParameterizedTest
    @ValueSource(strings = {"password", "type"})
    void aLoadBalancerThatHasNeverReadTheDatabaseDoesNotServeWithoutItsFilters(String wrongKey) throws Exception {
        database = PostgresServer.create(rig);
        List<Integer> ports = List.of(Ports.any(), Ports.any());
        int endpoint = rig.closing(TestEndpoint.named("hello")).port();
        for (int port : ports) {
            var balancer = new DatabaseBalancer(
                    rig, directory.resolve("lb" + port), port, ports, "127.0.0.1:" + database.port());
            balancer.ownApplication(endpoint);
            all.add(balancer);
        }
        DatabaseBalancer first = all.get(0);
        DatabaseBalancer second = all.get(1);
        all.forEach(balancer -> balancer.store().put("type", "postgresql"));
        assertThat(first.storeCommand("migrate --owner scrimp_owner").awaitExit())
                .isZero();
        first.start().awaitLog("load balancer ready");
        assertThat(first.send("PUT", "defaults/applications", "{\"allow\": \"192.0.2.1\"}")
                        .statusCode())
                .isEqualTo(200);
        ObjectNode right = second.store().deepCopy();

        second.store().put(wrongKey, wrongKey.equals("type") ? "embedded" : "wrong");
        second.start().awaitLog("joined the cluster");

        Waiting.until("it answers", () -> second.ownStatus() > 0);
        assertThat(second.ownStatus()).isEqualTo(503);
        Waiting.until("it says why", () -> second.problems().contains("default-filters-unread"));
        assertThat(first.ownStatus()).isEqualTo(403);

        second.process().term();
        second.process().awaitExit();
        second.store().setAll(right);
        second.start().awaitLog("load balancer ready");
        assertThat(second.ownStatus()).isEqualTo(403);
    }

    private void moveToTheDatabase() throws Exception {
        DatabaseBalancer first = all.get(0);
        int endpoint = rig.closing(TestEndpoint.named("hello")).port();
        int disabled = rig.closing(TestEndpoint.named("disabled")).port();
        all.forEach(balancer -> balancer.ownApplication(endpoint, disabled));
        Path classes = directory.resolve("classes");
        first.start("-Xlog:class+load:file=" + classes).awaitLog("load balancer ready");
        String decision = "{\"endpoints\":{\"127.0.0.1:" + disabled + "\":{\"state\":\"disabled\"}}}";
        assertThat(first.send("PUT", "applications/own", decision).statusCode()).isEqualTo(200);
        String backend = "{\"listen-port\":%d,\"domains\":[\"blog.test\"],\"address\":[\"127.0.0.1:%d\"]}";
        assertThat(first.send("PUT", "static-backends/blog", backend.formatted(listen, endpoint))
                        .statusCode())
                .isEqualTo(200);
        console(first);
        console(first);
        JsonNode history = history(first);
        assertThat(history).hasSize(2);

        assertThat(first.storeCommand("move --to postgresql --owner scrimp_owner")
                        .stdout())
                .contains("copied 3 documents with 4 revisions to the database");
        database.allowAlice();
        first.process().term();
        first.process().awaitExit();
        // Only a JVM loads classes.
        if (Rig.EXECUTABLE == null) {
            assertThat(Files.readAllLines(classes))
                    .as("classes of a load balancer with the embedded store")
                    .anyMatch(line -> line.contains("EmbeddedStore"))
                    .noneMatch(line -> line.contains("postgresql.") || line.contains("app.fleet.database."));
        }
        startAll();
        ways("push", "push", "push");
        for (DatabaseBalancer balancer : all) {
            Waiting.until("it has the history", () -> history(balancer).equals(history));
        }
    }

    private void pushes() throws Exception {
        Waiting.until("the answer names all", () -> console(all.get(1)).contains("saved on 3 of 3"));
        long start = System.nanoTime();
        console(all.get(1));
        arrives("by the console", start);
        psql("by psql");
        assertThat(history(all.get(2)).get(0).path("author").asText()).isEqualTo("alice");

        database.psql("alice", upsert("blog", -1));
        Waiting.until(
                "the history shows it",
                () -> history(all.get(2)).get(0).path("state").asText().equals("refused"));
        Waiting.until(
                "the status names it", () -> all.get(2).problems().contains("the change of " + BLOG + " by alice"));
        assertThat(all.get(2).get("config/" + BLOG).path("max-in-flight").asInt())
                .isEqualTo(value);
    }

    private void notificationsAreLost() throws Exception {
        relays.forEach(relay -> relay.lose(Loses.NOTIFICATIONS));
        Figures.tell("half-dead notifications are noticed after", ways("pull", "pull", "pull"));
        Waiting.until(
                "the status says so",
                () -> all.get(0).problems().contains("Notifications from the database do not arrive"));
        Waiting.until(
                "the metrics say so",
                () -> all.get(0)
                        .metrics()
                        .lines()
                        .filter(line -> line.startsWith("scrimp_config_way") && line.endsWith(" 1.0"))
                        .toList()
                        .equals(List.of("scrimp_config_way{way=\"pull\"} 1.0")));
        psql("by psql without notifications");
        long start = System.nanoTime();
        console(all.get(0));
        arrives("by the console without notifications", start);
    }

    /** Both failures at once: nobody gets notifications, and the third one does not reach the database. */
    private void oneLosesTheDatabase() throws Exception {
        relays.get(2).lose(Loses.EVERYTHING);
        assertThat(console(all.get(0))).contains("saved on 2 of 3");
        ways("pull", "pull", "copy");
        assertThat(all.get(2).get("config/" + BLOG).path("max-in-flight").asInt())
                .isEqualTo(value - 1);
        assertThat(all.get(2).send("PUT", BLOG, "{}").statusCode()).isEqualTo(503);
        all.get(0).process().awaitLog("Check whether a firewall");
        relays.forEach(relay -> relay.lose(Loses.NOTHING));
        Figures.tell("back to push after", ways("push", "push", "push"));
        arrives("that one has missed", System.nanoTime());
    }

    private void theDatabaseFreezes() throws Exception {
        database.freeze();
        Figures.tell("a frozen database is noticed after", ways("copy", "copy", "copy"));
        Waiting.routed(listen, "blog.test", "hello");
        database.thaw();
        psql("by psql right after the database was frozen");
        ways("push", "push", "push");
    }

    private void threeWriteAtOnce() throws Exception {
        String[] statements = IntStream.range(0, CHANGES - 2 * (CHANGES / 3))
                .mapToObj(i -> upsert("app" + i % 5, 30_000 + i))
                .toArray(String[]::new);
        ExecutorService writers = Executors.newCachedThreadPool();
        long start = System.nanoTime();
        try {
            List<Callable<String>> tasks = List.of(
                    () -> writeMany(all.get(0), 10_000),
                    () -> writeMany(all.get(1), 20_000),
                    () -> database.psql("alice", statements));
            for (Future<String> writer : writers.invokeAll(tasks)) {
                writer.get();
            }
        } finally {
            writers.shutdownNow();
        }
        Figures.tell(CHANGES + " changes from two consoles and psql", Figures.since(start));
        String written = "SELECT count(DISTINCT content) FROM scrimp.changes WHERE name LIKE 'app_'";
        String forks = "SELECT count(*) - count(DISTINCT (kind, name, number)) FROM scrimp.changes";
        assertThat(database.psql("scrimp", written, forks)).isEqualTo(CHANGES + "\n0");
        long last = Long.parseLong(database.psql("scrimp", "SELECT max(serial) FROM scrimp.changes"));
        for (DatabaseBalancer balancer : all) {
            Waiting.until(
                    "it has the last change",
                    () -> balancer.summary().path("store").path("serial").asLong() == last);
            assertThat(balancer.get("config").path("documents"))
                    .isEqualTo(all.get(0).get("config").path("documents"));
        }
        for (int i = 0; i < 5; i++) {
            String row = database.psql(
                    "alice", "SELECT content -> 'max-in-flight' FROM scrimp.documents WHERE name = 'app" + i + "'");
            for (DatabaseBalancer balancer : all) {
                assertThat(balancer.get("config/applications/app" + i)
                                .path("max-in-flight")
                                .asText())
                        .isEqualTo(row);
            }
        }
    }

    private static String writeMany(DatabaseBalancer balancer, int first) {
        for (int i = 0; i < CHANGES / 3; i++) {
            put(balancer, "applications/app" + i % 5, first + i);
        }
        return "";
    }

    private void allRestartWithoutTheDatabase() throws Exception {
        console(all.get(0));
        arrives("before the outage", System.nanoTime());
        database.stop();
        ways("copy", "copy", "copy");
        HttpResponse<String> refused = all.get(0).send("PUT", BLOG, "{}");
        assertThat(refused.statusCode()).isEqualTo(503);
        assertThat(refused.body()).contains("the change was not saved");
        for (DatabaseBalancer balancer : all) {
            Path copy = balancer.copy();
            Waiting.until(
                    "its copy is written",
                    () -> Files.readString(copy).contains("\\\"max-in-flight\\\":" + value + "}"));
            balancer.process().kill();
            balancer.process().awaitExit();
        }
        startAll();
        ways("copy", "copy", "copy");
        for (DatabaseBalancer balancer : all) {
            balancer.process().awaitLog("this load balancer serves its last good copy");
            assertThat(balancer.get("config/" + BLOG).path("max-in-flight").asInt())
                    .isEqualTo(value);
            Waiting.until(
                    "it routes",
                    () -> balancer.get("status").path("applications").toString().contains("blog.test"));
            Waiting.until("it serves", () -> balancer.ownAnswer().equals("hello"));
            assertThat(List.of(balancer.ownAnswer(), balancer.ownAnswer())).containsOnly("hello");
        }
        Waiting.routed(listen, "blog.test", "hello");
        database.start();
        psql("by psql right after an outage");
        ways("push", "push", "push");
    }

    /** The standby lacks the last change, so its next change gets the same serial. At first, the third does not reach it. */
    private void theStandbyTakesOver() throws Exception {
        standby.start();
        String last = "SELECT max(serial) FROM scrimp.changes";
        String serial = database.psql("scrimp", last);
        Waiting.until("the standby follows", () -> standby.psql("scrimp", last).equals(serial));
        standby.stop();
        put(all.get(0), "applications/lost", 1);
        Waiting.until(
                "another has it", () -> all.get(2).get("config").toString().contains("applications/lost"));
        toStandby.lose(Loses.EVERYTHING);
        database.stop();
        standby.start();
        standby.promote();
        database = standby;
        database.psql("alice", upsert("blog", ++value));
        ways("push", "push", "copy");
        toStandby.lose(Loses.NOTHING);
        ways("push", "push", "push");
        arrives("by psql right after a failover", System.nanoTime());
        for (DatabaseBalancer balancer : all) {
            Waiting.until(
                    "the database counts",
                    () -> !balancer.get("config").toString().contains("applications/lost"));
        }

        long start = System.nanoTime();
        console(all.get(2));
        arrives("by the console after a failover", start);
    }

    private void moveBack() throws Exception {
        DatabaseBalancer first = all.get(0);
        ways("push", "push", "push");
        JsonNode documents = first.get("config").path("documents");
        JsonNode history = Awaitility.await().atMost(PATIENCE).until(() -> history(first), read -> read.size() > 2);
        assertThat(first.storeCommand("move --to embedded").awaitExit()).isZero();
        for (DatabaseBalancer balancer : all) {
            assertThat(balancer.process().report()).doesNotContain(PostgresServer.PASSWORD);
            balancer.process().kill();
            balancer.process().awaitExit();
        }
        database.stop();
        first.store().put("type", "embedded");
        start(first);
        all.get(1).store().put("type", "embedded");
        all.get(1).start();
        for (DatabaseBalancer balancer : all.subList(0, 2)) {
            Waiting.until(
                    "it has all documents",
                    () -> balancer.get("config").path("documents").equals(documents));
            assertThat(history(balancer))
                    .containsExactlyElementsOf(history.valueStream().limit(10).toList());
        }
    }

    private void startAll() throws IOException {
        for (DatabaseBalancer balancer : all) {
            balancer.store().put("type", "postgresql");
            start(balancer);
        }
        for (DatabaseBalancer balancer : all) {
            Waiting.until(
                    "they are one cluster",
                    () -> balancer.summary()
                                    .path("load-balancers")
                                    .path("present")
                                    .size()
                            == 3);
        }
    }

    /** Waits for the first one. If all start at once, each may found a cluster, and merging them takes long. */
    private void start(DatabaseBalancer balancer) throws IOException {
        Scrimp process = balancer.start();
        if (balancer.equals(all.get(0))) {
            process.awaitLog("founded the cluster");
        }
    }

    private Duration ways(String... expected) {
        return Waiting.until(
                "the ways are " + List.of(expected),
                () -> List.of(all.get(0).way(), all.get(1).way(), all.get(2).way())
                        .equals(List.of(expected)));
    }

    private String console(DatabaseBalancer balancer) {
        return put(balancer, BLOG, ++value);
    }

    /** On a busy machine, the short time limit of this test may pass. Then it tries again. */
    private static String put(DatabaseBalancer balancer, String document, int maxInFlight) {
        long start = System.nanoTime();
        try {
            while (true) {
                HttpResponse<String> answer = balancer.send("PUT", document, "{\"max-in-flight\":" + maxInFlight + "}");
                if (answer.statusCode() < 503 || Figures.since(start).compareTo(PATIENCE) > 0) {
                    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
                    return answer.body();
                }
            }
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private void psql(String how) throws Exception {
        database.psql("alice", upsert("blog", ++value));
        arrives(how, System.nanoTime());
    }

    private static String upsert(String application, int maxInFlight) {
        return "INSERT INTO scrimp.documents VALUES ('applications', '" + application + "', '{\"max-in-flight\": "
                + maxInFlight + "}') ON CONFLICT (kind, name) DO UPDATE SET content = excluded.content";
    }

    private void arrives(String how, long start) {
        for (DatabaseBalancer balancer : all) {
            Waiting.until(
                    "a change " + how + " arrives",
                    REAL_TIMES ? PATIENCE : Waiting.BEFORE_A_REPETITION,
                    () -> balancer.get("config/" + BLOG).path("max-in-flight").asInt() == value);
        }
        Figures.tell("all three have a change " + how + " after", Figures.since(start));
    }

    private static JsonNode history(DatabaseBalancer balancer) throws IOException {
        return balancer.get("config/" + BLOG + "/revisions").path("revisions");
    }
}
