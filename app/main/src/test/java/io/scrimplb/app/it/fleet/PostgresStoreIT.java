package io.scrimplb.app.it.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.scrimplb.app.fleet.config.StoreConfig;
import io.scrimplb.app.fleet.database.Database;
import io.scrimplb.app.fleet.database.Migrations;
import io.scrimplb.app.fleet.postgresql.PostgresStore;
import io.scrimplb.app.fleet.postgresql.StoreMaintenance;
import io.scrimplb.app.it.rig.PostgresServer;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Edit;
import io.scrimplb.app.platform.store.Edits;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.StoreException;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.app.roles.balancer.DocumentRules;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The store in this process, against PostgreSQL: what its roles may do, and what people can do wrong with SQL. */
@Tag(Part.PROGRAMS)
class PostgresStoreIT {
    private static final DocumentKey OLD = DocumentKey.parse("static-backends/old");
    private static final DocumentKey BLOG = DocumentKey.parse("applications/blog");
    private static final String VALID = "{\"address\":[\"10.0.0.1:80\"]}";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private PostgresServer database;
    private PostgresStore store;

    @Test
    void nothingThatPeopleWriteHarmsTheLoadBalancer() throws Exception {
        database = PostgresServer.create(rig);
        store = start("first");
        awaitProblem(store, "run 'scrimp config store migrate'");
        try (Connection owner = open("scrimp_owner")) {
            assertThat(Migrations.apply(owner, "scrimp")).isZero();
            assertThat(Migrations.apply(owner, "scrimp")).isEqualTo(Migrations.LATEST);
        }
        database.allowAlice();

        editsAreCheckedAsInTheEmbeddedStore();
        rolesHaveFewRights();
        anInvalidRowLeavesTheRevisionBefore();
        theDatabaseKeepsTheLimits();
        anOpenTransactionIsNotSeenAndRefusesOtherChanges();
        historyMovesBackAndForth();
        pruningKeepsWhatIsInForce();
        renamingAndTruncatingAreCaptured();
        aDamagedCopyOrAnEmptyDatabaseIsNotBelieved();
    }

    @Test
    void changesTakeEffectWhileTheDiskHangs() throws Exception {
        database = PostgresServer.create(rig);
        try (Connection owner = open("scrimp_owner")) {
            Migrations.apply(owner, "scrimp");
        }
        // Opening a pipe for writing blocks until somebody reads.
        Path lock = Files.createDirectories(directory.resolve("first/database-copy"))
                .resolve("lock");
        assertThat(new ProcessBuilder("mkfifo", lock.toString()).start().waitFor())
                .isZero();
        store = start("first");
        AtomicReference<Configuration> inForce = new AtomicReference<>();
        store.listen(inForce::set);
        try {
            store.save(Edits.put(OLD, VALID, "bob", ""));
            Waiting.until("the copy hangs", PostgresStoreIT::isWritingTheCopy);

            store.save(Edits.put(BLOG, "{}", "bob", ""));

            Waiting.until("it is in force", () -> inForce.get().content(BLOG).isPresent());
        } finally {
            new RandomAccessFile(lock.toFile(), "rw").close();
        }
    }

    @Test
    void anEmptyConfigurationHasACopyToo() throws Exception {
        database = PostgresServer.create(rig);
        try (Connection owner = open("scrimp_owner")) {
            Migrations.apply(owner, "scrimp");
        }
        store = start("first");
        Waiting.until("it has read the database", store::isCaughtUp);
        Waiting.until(
                "the copy is written", () -> Files.exists(directory.resolve("first/database-copy/documents.jsonl")));
        database.stop();
        awaitProblem(store, "The database cannot be used");
        assertThat(store.status().problems().toString()).contains("serves its last good copy");
        store.close();

        PostgresStore again = start("first");

        Waiting.until("it is ready with its copy", again::isCaughtUp);
    }

    @Test
    void aDatabaseThatFailsAfterItsNotificationsIsReportedBeforeTheNextPull() throws Exception {
        database = PostgresServer.create(rig);
        try (Connection owner = open("scrimp_owner")) {
            Migrations.apply(owner, "scrimp");
        }
        store = start("first");
        Waiting.until("it has read the database", store::isCaughtUp);
        database.psql("postgres", "ALTER ROLE scrimp NOLOGIN");
        Waiting.until("the status says that notifications do not arrive", () -> {
            database.psql(
                    "postgres",
                    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name LIKE '%listen%'");
            return store.status().problems().toString().contains("Notifications from the database do not arrive");
        });

        database.stop();

        awaitProblem(store, "The database cannot be used");
    }

    private static boolean isWritingTheCopy() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getClassName().endsWith("StateDirectory$Lock"));
    }

    private void editsAreCheckedAsInTheEmbeddedStore() throws Exception {
        Revision first = store.save(Edits.ifCurrent(Edits.put(OLD, VALID, "bob", "größer"), Edit.NO_DOCUMENT))
                .revision();
        assertThat(first).isEqualTo(first.withId());
        Waiting.until("it is in force", () -> store.current().content(OLD).equals(Optional.of(VALID)));
        assertThat(store.save(Edits.put(OLD, VALID, "carol", "")).revision()).isEqualTo(first);
        assertThat(refusal(Edits.ifCurrent(Edits.put(OLD, VALID, "", ""), Edit.NO_DOCUMENT)))
                .isEqualTo(StoreException.Kind.CHANGED);
        assertThat(refusal(Edits.delete(BLOG, "", ""))).isEqualTo(StoreException.Kind.CHANGED);
        assertThat(refusal(Edits.put(BLOG, "{\"max-in-flight\":-1}", "", ""))).isEqualTo(StoreException.Kind.INVALID);
        assertThat(refusal(Edits.put(BLOG, "{}", "", "\0"))).isEqualTo(StoreException.Kind.INVALID);
        // What a load balancer calls if somebody was faster between its read and its write.
        assertThat(database.psql("scrimp", "SELECT serial FROM scrimp.save('static-backends', 'old', '{}', '', '', 0)"))
                .isEmpty();
    }

    private void rolesHaveFewRights() {
        for (String role : List.of("scrimp", "alice")) {
            for (String sql : List.of(
                    "DELETE FROM scrimp.changes",
                    "CREATE TABLE scrimp.mine ()",
                    "SELECT scrimp.log_change('a', 'b', '{}', 'bob', '')")) {
                assertThatThrownBy(() -> database.psql(role, sql)).hasMessageContaining("permission denied");
            }
        }
        assertThatThrownBy(() -> database.psql("scrimp", "DELETE FROM scrimp.documents"))
                .hasMessageContaining("permission denied");
        assertThatThrownBy(() -> database.psql("alice", "SELECT scrimp.save('a', 'b', '{}', 'bob', '', 0)"))
                .hasMessageContaining("permission denied");
    }

    private void anInvalidRowLeavesTheRevisionBefore() throws Exception {
        String deep = "{\"a\":" + "[".repeat(500) + "]".repeat(500) + "}";
        database.psql(
                "alice",
                "UPDATE scrimp.documents SET content = '" + deep + "'",
                "UPDATE scrimp.documents SET content = '{\"address\": 7, \"\\u001b[2J\": 1e2000}'",
                "INSERT INTO scrimp.documents SELECT 'unknown', 'n' || i, '{}' FROM generate_series(1, 25) i",
                "INSERT INTO scrimp.documents VALUES ('applications', 'blog', '{\"max-in-flight\": 5}')");
        // One that has never seen the valid revision finds it, too.
        for (PostgresStore instance : List.of(store, start("second"))) {
            Waiting.until(
                    "the valid row arrives",
                    () -> instance.current().content(BLOG).isPresent());
            assertThat(instance.current().content(OLD)).contains(VALID);
            awaitProblem(instance, "the change of static-backends/old by alice at ");
            awaitProblem(instance, "6 more documents in the database are not valid");
            assertThat(instance.status().problems().toString()).doesNotContain("\u001b");
        }
        try (Connection connection = open("scrimp");
                EmbeddedFiles files = files("refused")) {
            assertThatThrownBy(
                            () -> StoreMaintenance.toEmbedded(connection, files, DocumentRules.withoutLoadBalancer()))
                    .hasMessageContaining("is not valid");
        }

        String inForce = store.current().documents().get(OLD).current().id();
        store.save(Edits.ifCurrent(Edits.put(OLD, VALID, "bob", ""), inForce));
        database.psql("alice", "DELETE FROM scrimp.documents WHERE kind = 'unknown'");
        Waiting.until("all is well", () -> store.status().problems().isEmpty());
    }

    private void theDatabaseKeepsTheLimits() {
        String insert = "INSERT INTO scrimp.documents ";
        assertThatThrownBy(() -> database.psql("alice", insert + "VALUES ('members', '../x', '{}')"))
                .hasMessageContaining("name_is_letters");
        assertThatThrownBy(() -> database.psql("alice", insert + "VALUES ('members', 'x', '[]')"))
                .hasMessageContaining("content_is_a_json_object");
        assertThatThrownBy(() -> database.psql(
                        "alice", insert + "VALUES ('members', 'x', jsonb_build_object('a', repeat('x', 24570)))"))
                .hasMessageContaining("24576 are allowed");
        // Without the trigger that logs, because that takes seconds for so much.
        for (String rows : List.of(
                "'{}' FROM generate_series(1, 20000) i",
                "jsonb_build_object('a', repeat('x', 20000)) FROM generate_series(1, 400) i")) {
            assertThatThrownBy(() -> database.psql(
                            "scrimp_owner",
                            "ALTER TABLE scrimp.documents DISABLE TRIGGER capture; " + insert
                                    + "SELECT 'members', 'n' || i, " + rows))
                    .hasMessageContaining("in total are allowed");
        }
    }

    private void anOpenTransactionIsNotSeenAndRefusesOtherChanges() throws Exception {
        try (Connection alice = open("alice");
                Statement statement = alice.createStatement()) {
            alice.setAutoCommit(false);
            statement.execute("SET LOCAL scrimp.comment = 'launch day'");
            statement.execute(
                    "UPDATE scrimp.documents SET content = '{\"maintenance\": {\"message\": \"a \\\"b\\\\\\\" ü\"}}' WHERE name = 'blog'");
            assertThatThrownBy(() -> store.save(Edits.delete(OLD, "bob", "")))
                    .hasMessageContaining("an open transaction");
            assertThat(store.current().content(BLOG)).contains("{\"max-in-flight\":5}");
            alice.commit();
        }
        Waiting.until(
                "it arrives", () -> store.current().content(BLOG).orElseThrow().contains("maintenance"));
        Revision latest = store.history(BLOG).get(0);
        assertThat(latest.content()).contains("{\"maintenance\":{\"message\":\"a \\\"b\\\\\\\" ü\"}}");
        assertThat(List.of(latest.author(), latest.comment())).containsExactly("alice", "launch day");
        assertThat(latest).isEqualTo(latest.withId());
    }

    private void historyMovesBackAndForth() throws Exception {
        try (Connection owner = open("scrimp_owner")) {
            try (EmbeddedFiles files = files("moved")) {
                StoreMaintenance.toEmbedded(owner, files, DocumentRules.withoutLoadBalancer());
            }
            try (EmbeddedFiles files = files("moved")) {
                assertThat(files.revisions(BLOG)).containsExactlyInAnyOrderElementsOf(store.history(BLOG));
                assertThat(files.current().content(OLD)).contains(VALID);
                assertThat(files.current().documents().get(OLD).lost()).isEmpty();
                assertThat(StoreMaintenance.toDatabase(files, owner, DocumentRules.withoutLoadBalancer())
                                .revisions())
                        .isZero();

                Revision later = change(files, "{\"max-in-flight\":6}");
                assertThat(StoreMaintenance.toDatabase(files, owner, DocumentRules.withoutLoadBalancer())
                                .revisions())
                        .isOne();
                Waiting.until("it arrives", () -> store.history(BLOG).get(0).equals(later));

                change(files, "{\"max-in-flight\":7}");
                store.save(Edits.put(BLOG, "{\"max-in-flight\":8}", "bob", ""));
                assertThatThrownBy(() -> StoreMaintenance.toDatabase(files, owner, DocumentRules.withoutLoadBalancer()))
                        .hasMessageContaining("changed both here and in the database");

                change(files, "{\"max-in-flight\":-1}");
                assertThatThrownBy(() -> StoreMaintenance.toDatabase(files, owner, DocumentRules.withoutLoadBalancer()))
                        .hasMessageContaining("max-in-flight");
            }
        }
    }

    private void pruningKeepsWhatIsInForce() throws Exception {
        try (Connection owner = open("scrimp_owner");
                EmbeddedFiles files = files("before pruning")) {
            StoreMaintenance.toEmbedded(owner, files, DocumentRules.withoutLoadBalancer());
            for (int value = 10; value < 13; value++) {
                store.save(Edits.put(BLOG, "{\"max-in-flight\":" + value + "}", "bob", ""));
            }
            database.psql("alice", "UPDATE scrimp.documents SET content = '{\"address\": 7}' WHERE name = 'old'");
            assertThat(StoreMaintenance.prune(owner, DocumentRules.withoutLoadBalancer(), 1))
                    .isZero();

            database.psql(
                    "scrimp_owner",
                    "UPDATE scrimp.changes SET changed_at = changed_at - interval '2 days'"
                            + " WHERE name = 'old' OR content = '{\"max-in-flight\":11}'");
            assertThat(StoreMaintenance.prune(owner, DocumentRules.withoutLoadBalancer(), 1))
                    .isPositive();
            assertThat(store.history(BLOG))
                    .as("what was current a day ago, and all after it")
                    .map(revision -> revision.content().orElseThrow())
                    .containsExactly("{\"max-in-flight\":12}", "{\"max-in-flight\":11}");
            StoreMaintenance.prune(owner, DocumentRules.withoutLoadBalancer(), 0);
            assertThat(store.history(BLOG)).hasSize(1);
            try (PostgresStore fresh = start("after pruning")) {
                Waiting.until("it has read", () -> fresh.current().content(BLOG).isPresent());
                assertThat(fresh.current().content(OLD)).contains(VALID);
            }

            store.save(Edits.put(OLD, VALID, "bob", ""));
            StoreMaintenance.toEmbedded(owner, files, DocumentRules.withoutLoadBalancer());
            assertThat(files.current().content(BLOG)).contains("{\"max-in-flight\":12}");
        }
    }

    private static Revision change(EmbeddedFiles files, String content) throws Exception {
        Revision before = files.current().documents().get(BLOG).current();
        Revision next = Revision.of(BLOG, List.of(before), Optional.of(content), "carol", Instant.now(), "");
        files.merge(List.of(next));
        return next;
    }

    private void renamingAndTruncatingAreCaptured() throws Exception {
        database.psql("alice", "UPDATE scrimp.documents SET name = 'shop' WHERE name = 'blog'");
        Waiting.until(
                "it is renamed",
                () -> List.copyOf(store.current().contents("applications").keySet())
                        .equals(List.of("shop")));
        database.psql("scrimp_owner", "TRUNCATE scrimp.documents");
        Waiting.until("all are deleted", () -> store.current().content(OLD).isEmpty());
        assertThat(store.history(OLD).get(0).author()).isEqualTo("scrimp_owner");
    }

    private void aDamagedCopyOrAnEmptyDatabaseIsNotBelieved() throws Exception {
        store.save(Edits.put(OLD, VALID, "bob", ""));
        store.save(Edits.put(BLOG, "{}", "bob", ""));
        Waiting.until("it is in force", () -> store.current().content(BLOG).isPresent());
        database.psql("scrimp_owner", "TRUNCATE scrimp.changes; NOTIFY scrimp_changes");
        awaitProblem(store, "it has none of the documents that this load balancer knows");
        // One row does not make it the right database.
        database.psql("alice", "INSERT INTO scrimp.documents VALUES ('applications', 'other', '{}')");
        assertThat(refusal(Edits.put(BLOG, "{}", "", ""))).isEqualTo(StoreException.Kind.UNAVAILABLE);
        assertThat(store.current().content(OLD)).contains(VALID);

        Path copy = directory.resolve("first/database-copy/documents.jsonl");
        // Depending on when the copy was last rewritten, a small change is saved in a file of its own.
        Path changes = copy.resolveSibling("changes.jsonl");
        Waiting.until("the copy is written", () -> hasEmptyDocument(copy) || hasEmptyDocument(changes));
        store.close();
        database.stop();
        try (PostgresStore again = start("first")) {
            assertThat(again.current().content(OLD)).contains(VALID);
        }
        Files.write(
                copy,
                Files.readAllLines(copy).stream()
                        .filter(line -> !line.contains("applications/blog"))
                        .toList());
        PostgresStore damaged = start("first");
        assertThat(damaged.current().documents()).isEmpty();
        awaitProblem(damaged, "has no local copy");
    }

    private static boolean hasEmptyDocument(Path file) throws IOException {
        return Files.exists(file) && Files.readString(file).contains("\"content\":\"{}\"");
    }

    private StoreException.Kind refusal(Edit edit) {
        return catchThrowableOfType(StoreException.class, () -> store.save(edit))
                .kind();
    }

    private static void awaitProblem(PostgresStore store, String words) {
        Waiting.until(
                "the status says " + words,
                () -> store.status().problems().toString().contains(words));
    }

    private PostgresStore start(String name) {
        StoreConfig config = new StoreConfig(
                StoreConfig.Type.POSTGRESQL, Optional.of(login("scrimp")), Duration.ofHours(1), Duration.ofHours(1));
        Peers peers = new Peers();
        PostgresStore started = rig.closing(new PostgresStore(
                config,
                new StateDirectory(directory.resolve(name)),
                DocumentRules.withoutLoadBalancer(),
                peers,
                Rosters.of(peers)));
        assertThatNoException().isThrownBy(() -> started.open(new FeatureContext()));
        started.start();
        return started;
    }

    private EmbeddedFiles files(String name) throws Exception {
        return new EmbeddedFiles(new StateDirectory(directory.resolve(name)));
    }

    private Connection open(String role) throws Exception {
        return new Database(login(role)).open("test");
    }

    /** Waits only briefly for the lock of the writers, but long for answers. */
    private StoreConfig.Login login(String role) {
        String url = "jdbc:postgresql://127.0.0.1:" + database.port() + "/scrimp?socketTimeout=60&connectTimeout=60";
        return new StoreConfig.Login(url, role, Optional.of(PostgresServer.PASSWORD), Duration.ofSeconds(4));
    }
}
