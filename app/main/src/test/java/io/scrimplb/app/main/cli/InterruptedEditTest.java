package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * One edit changes a site's target in its file and its allow list in its override. Whichever write fails, the old state or
 * the new one remains, and a stranger who keeps asking never reaches the private target.
 */
@Tag(Part.SLOW)
class InterruptedEditTest {

    private static final int PUBLIC_PAGE = 200;
    private static final int PRIVATE_PAGE = 202;
    private static final int REFUSED = 403;

    /** The place that a direction writes first is the one that keeps strangers from the private target. */
    enum Direction {
        TO_PRIVATE(PUBLIC_PAGE, REFUSED),
        TO_PUBLIC(REFUSED, PUBLIC_PAGE);

        final int before;
        final int after;

        Direction(int before, int after) {
            this.before = before;
            this.after = after;
        }
    }

    @TempDir
    Path directory;

    private final Set<Integer> answers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean asking = new AtomicBoolean(true);
    private OperatedSites sites;
    private HttpServer secret;
    private Thread stranger;

    @BeforeEach
    void start() throws Exception {
        sites = new OperatedSites(directory);
        secret = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        secret.createContext("/", exchange -> {
            exchange.sendResponseHeaders(PRIVATE_PAGE, -1);
            exchange.close();
        });
        secret.start();
        stranger = new Thread(() -> {
            while (asking.get()) {
                try {
                    answers.add(sites.stranger("a.test/"));
                } catch (IOException | IndexOutOfBoundsException restarting) {
                    Thread.onSpinWait();
                }
            }
        });
    }

    @AfterEach
    void noStrangerGotIn() throws Exception {
        asking.set(false);
        stranger.join();
        sites.close();
        secret.stop(0);
        assertThat(answers).isNotEmpty().doesNotContain(PRIVATE_PAGE);
    }

    private int port(boolean isPrivate) {
        return isPrivate ? secret.getAddress().getPort() : sites.balancer.originPort();
    }

    private void define(Direction direction) throws IOException {
        boolean isPrivate = direction == Direction.TO_PUBLIC;
        sites.call(
                "PUT",
                "config/applications/site",
                isPrivate ? "{'allow': '192.0.2.1'}" : "{'allow': ['127.0.0.0/8', '192.0.2.1']}");
        sites.save("site", "port: " + port(isPrivate), "domains: a.test");
        stranger.start();
        await().until(() -> answers.contains(direction.before));
    }

    private AdminClient.Reply edit(Direction direction) throws IOException {
        boolean isPrivate = direction == Direction.TO_PRIVATE;
        String request = "{\"target\": \"%d\", \"settings\": {\"allow\": %s}}"
                .formatted(port(isPrivate), isPrivate ? "\"192.0.2.1\"" : "null");
        return sites.balancer.send(CommandedBalancer.ADMIN_TOKEN, "PATCH", "application-settings/site", request);
    }

    private String saved() throws IOException {
        return Files.readString(sites.file("site")) + sites.call("GET", "config/applications/site", "");
    }

    private Path documents() {
        return directory.resolve("state/shared-configuration/documents.jsonl");
    }

    /** Makes the writes of a file fail, and returns the action that repairs it. */
    private AutoCloseable breakWrites(String place) throws IOException {
        Path path = place.equals("file")
                ? sites.file("site")
                : place.equals("document") ? documents() : sites.state("last-changes.json");
        Path aside = directory.resolve("aside");
        if (place.equals("file")) {
            Files.copy(path, aside, StandardCopyOption.COPY_ATTRIBUTES);
            Files.move(
                    Files.createSymbolicLink(directory.resolve("link"), aside), path, StandardCopyOption.ATOMIC_MOVE);
            return () -> Files.move(aside, path, StandardCopyOption.ATOMIC_MOVE);
        }
        Files.deleteIfExists(path);
        Files.createDirectories(path.resolve("in-the-way"));
        return () -> {
            Files.delete(path.resolve("in-the-way"));
            Files.delete(path);
        };
    }

    @ParameterizedTest
    @CsvSource({
        "TO_PRIVATE, record",
        "TO_PRIVATE, document",
        "TO_PRIVATE, file",
        "TO_PUBLIC, record",
        "TO_PUBLIC, file",
        "TO_PUBLIC, document"
    })
    void aWriteThatFailsLeavesTheOldStateAndTheEditCanBeRepeated(Direction direction, String place) throws Exception {
        define(direction);
        String old = saved();

        try (var ignored = breakWrites(place)) {
            assertThat(edit(direction).ok()).isFalse();
            assertThat(saved()).isEqualTo(old);
            sites.awaitAnswer("a.test/", direction.before);
        }

        AdminClient.Reply repeated = edit(direction);
        assertThat(repeated.ok()).as(repeated.body()).isTrue();
        assertThat(sites.stranger("a.test/")).isEqualTo(direction.after);
    }

    @Test
    void aWiderListTakesEffectOnlyAfterThePrivateTargetIsGone() throws Exception {
        define(Direction.TO_PUBLIC);

        sites.call(
                "PATCH",
                "application-settings/site",
                "{'target': '" + port(false) + "', 'settings': {'allow': ['192.0.2.1', '127.0.0.0/8']}}");

        await().until(() -> answers.contains(PUBLIC_PAGE));
    }

    @Test
    void anEditThatHasNoSafeOrderIsRefusedAndWorksInTwoSteps() throws Exception {
        define(Direction.TO_PRIVATE);
        String old = saved();
        String settings = "'settings': {'allow': null, 'password': '" + OperatedSites.ANNA + "'}";
        String target = "'target': '" + port(true) + "'";

        var refusal = sites.balancer.send(
                CommandedBalancer.ADMIN_TOKEN,
                "PATCH",
                "application-settings/site",
                ("{" + target + ", " + settings + "}").replace('\'', '"'));

        assertThat(refusal.body()).contains("two steps");
        assertThat(saved()).isEqualTo(old);
        sites.call("PATCH", "application-settings/site", "{" + settings + "}");
        sites.call("PATCH", "application-settings/site", "{" + target + "}");
        assertThat(sites.anna("a.test/")).isEqualTo(PRIVATE_PAGE);
    }

    /** The disk is put back to where it was after the first or the second write. */
    @ParameterizedTest
    @CsvSource({"TO_PRIVATE, 1", "TO_PRIVATE, 2", "TO_PUBLIC, 1", "TO_PUBLIC, 2"})
    void aCrashAfterAWriteLeavesTheOldStateOrTheNewOne(Direction direction, int writes) throws Exception {
        define(direction);
        String old = saved();
        Path second = direction == Direction.TO_PRIVATE ? sites.file("site") : documents();
        Path unwritten = Files.copy(second, directory.resolve("unwritten"), StandardCopyOption.COPY_ATTRIBUTES);
        assertThat(edit(direction).ok()).isTrue();
        String edited = saved();
        sites.balancer.stop();

        Path record = sites.state("last-changes.json");
        assertThat(record)
                .content()
                .containsSubsequence(
                        direction == Direction.TO_PRIVATE
                                ? List.of("applications/site", "site.yaml")
                                : List.of("site.yaml", "applications/site"));
        Files.writeString(record, Files.readString(record).replace("\"unfinished\":false", "\"unfinished\":true"));
        if (writes == 1) {
            Files.move(unwritten, second, StandardCopyOption.ATOMIC_MOVE);
        }
        sites.balancer.start();

        await().untilAsserted(() -> assertThat(record).content().doesNotContain("\"unfinished\":true"));
        assertThat(saved()).isEqualTo(writes == 1 ? old : edited);
        sites.awaitAnswer("a.test/", writes == 1 ? direction.before : direction.after);
    }
}
