package io.scrimplb.app.files.server;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.EOFException;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileServerTest {

    @TempDir
    Path directory;

    private TestSite site;

    @BeforeEach
    void create() throws IOException {
        site = new TestSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    void sendsNothingThatIsOutsideHiddenOrSource() throws Exception {
        assertThat(new ProcessBuilder("mkfifo", site.root() + "/pipe").start().waitFor())
                .isZero();
        try (RawHttp client = new RawHttp(site.serve())) {
            for (String path : List.of(
                    "/out",
                    "/up/outside.txt",
                    "/up/",
                    "/sibling/key",
                    "/absolute",
                    "/loop",
                    "/pipe",
                    "/.env",
                    "/%2eenv",
                    "/env.txt",
                    "/repository/",
                    "/repository/config",
                    "/sub/.git/config",
                    "/.well-known/.x",
                    "/config.php",
                    "/config.php.bak",
                    "/config.php~",
                    "/config.php.gz",
                    "/OLD.PHP",
                    "/page.phtml",
                    "/source.txt",
                    "/sub/index.html")) {
                assertThat(client.ask("GET " + path).status()).as(path).isEqualTo(404);
            }
            assertThat(client.ask("GET /sub/").status()).isEqualTo(403);
            assertThat(client.ask("GET /a.txt", "Accept-Encoding: gzip, br, zstd")
                            .body())
                    .startsWith("0123");
            assertThat(client.ask("GET /inside").body()).isEqualTo("b");
            assertThat(client.ask("GET /.well-known/security.txt").body()).isEqualTo("contact");
        }
    }

    @Test
    void followsTheLinksOfAKubernetesConfigMap() throws IOException {
        site.write("..2026_01_02_03_04_05.678/page.html", "page");
        site.write("..2026_01_02_03_04_05.678/.token", TestSite.SECRET);
        site.link("..data", "..2026_01_02_03_04_05.678");
        site.link("page.html", "..data/page.html");
        site.link("token", "..data/.token");
        int port = site.serve();

        assertThat(ask(port, "GET /page.html").body()).isEqualTo("page");
        assertThat(ask(port, "GET /token").status()).isEqualTo(404);
        assertThat(ask(port, "GET /..data/page.html").status()).isEqualTo(404);
    }

    @Test
    void theFallbackAnswersForWhatIsMissingButNotForHiddenNames() throws IOException {
        int port = site.serve(site.settings(Optional.of("/index.html"), false, Optional.empty()));

        for (String path : List.of("/users/7?tab=2", "/sub", "/a.txt/x", "/out")) {
            Reply reply = ask(port, "GET " + path);
            assertThat(reply.status() + " " + reply.header("content-type") + " " + reply.body())
                    .as(path)
                    .isEqualTo("200 text/html home");
        }
        assertThat(ask(port, "GET /docs/").body()).isEqualTo("docs");
        assertThat(ask(port, "GET /app.js", "Accept: text/html").body()).isEqualTo("home");
        assertThat(ask(port, "GET /app.js").status())
                .as("the fallback is not cached")
                .isEqualTo(404);
        assertThat(ask(port, "GET /.env").status()).isEqualTo(404);
        assertThat(ask(port, "DELETE /users/7").header("allow")).isEqualTo("GET, HEAD");
    }

    @Test
    void namesTheFileThatWouldAnswerAndUsesNoOtherSubstituteThanTheOneThatWasChecked() throws IOException {
        int port = site.serve(site.settings(Optional.of("/index.html"), false, Optional.empty()));

        assertThat(ask(port, "GET /users/7", "Scrimp-File: ?").header("scrimp-file"))
                .isEqualTo("/index.html");
        assertThat(ask(port, "GET /docs/", "Scrimp-File: ?").header("scrimp-file"))
                .isEqualTo("/docs/index.html");
        assertThat(ask(port, "GET /a.txt", "Scrimp-File: ?").header("scrimp-file"))
                .isEqualTo("none");
        assertThat(ask(port, "GET /users/7", "Scrimp-File: /index.html").body()).isEqualTo("home");
        assertThat(ask(port, "GET /users/7", "Scrimp-File: none").status()).isEqualTo(503);
        assertThat(ask(port, "GET /docs/", "Scrimp-File: /index.html").status()).isEqualTo(503);
    }

    @Test
    void aRedirectToADirectoryStaysOnThisHostAndKeepsTheQuery() throws IOException {
        site.write("evil.test/index.html", "x");
        site.write("\\a b\r\n/index.html", "x");
        int port = site.serve();

        assertThat(ask(port, "GET //evil.test?q=%2F").header("location")).isEqualTo("/evil.test/?q=%2F");
        assertThat(ask(port, "GET /%5ca%20b%0d%0a").header("location")).isEqualTo("/%5Ca%20b%0D%0A/");
    }

    @Test
    void choosesAPrecompressedCopyThatHasItsOwnTag() throws IOException {
        for (String suffix : List.of("", ".gz", ".br", ".zst")) {
            site.write("app.js", "plain");
            site.write("app.js" + suffix, "in" + suffix);
        }
        Instant written =
                Files.getLastModifiedTime(site.root().resolve("app.js")).toInstant();
        Files.setLastModifiedTime(site.root().resolve("app.js.gz"), FileTime.from(written.minusSeconds(59)));
        int port = site.serve();
        Set<String> tags = new HashSet<>();

        for (String row : List.of(
                "|plain|",
                "gzip|in.gz|gzip",
                "gzip, zstd|in.zst|zstd",
                "gzip, br, zstd|in.br|br",
                "br;q=0.5, GZIP|in.gz|gzip",
                "gzip;q=0|plain|",
                "*, br;q=0|in.zst|zstd",
                "x-gzip|in.gz|gzip",
                "identity, gzip;q=0.5|plain|",
                "notgzip|plain|")) {
            String[] cells = row.split("\\|", -1);
            Reply reply = ask(port, "GET /app.js", "Accept-Encoding: " + cells[0]);
            assertThat(List.of(
                            reply.body(),
                            reply.header("content-encoding"),
                            reply.header("vary"),
                            reply.header("content-type")))
                    .as(row)
                    .containsExactly(cells[1], cells[2], "Accept-Encoding", "text/javascript");
            tags.add(reply.header("etag"));
            Reply again =
                    ask(port, "GET /app.js", "Accept-Encoding: " + cells[0], "If-None-Match: " + reply.header("etag"));
            assertThat(again.status() + " " + again.header("vary")).isEqualTo("304 Accept-Encoding");
        }
        assertThat(tags).hasSize(4);

        Files.setLastModifiedTime(site.root().resolve("app.js.gz"), FileTime.from(written.minusSeconds(60)));
        await("the stale copy is skipped")
                .until(() ->
                        ask(port, "GET /app.js", "Accept-Encoding: gzip").body().equals("plain"));
    }

    @Test
    void aFileOfAnyTypeVariesIfItHasACompressedCopy() throws IOException {
        site.write("data.bin", "plain");
        site.write("data.bin.gz", "compressed");

        Reply reply = ask(site.serve(), "GET /data.bin");

        assertThat(reply.body()).isEqualTo("plain");
        assertThat(reply.header("vary")).isEqualTo("Accept-Encoding");
    }

    @Test
    void aChangeWithinOneSecondChangesTheTag() throws IOException {
        int port = site.serve();
        Files.setLastModifiedTime(site.write("x", "1"), FileTime.fromMillis(1_000_100));
        String tag = ask(port, "GET /x").header("etag");

        Files.setLastModifiedTime(site.write("x", "2"), FileTime.fromMillis(1_000_200));

        assertThat(ask(port, "GET /x", "If-None-Match: " + tag).body()).isEqualTo("2");
    }

    @Test
    void listsOnlyWhatCanBeFetchedAndKeepsTheBytesOfNames() throws IOException {
        site.write("sub/<b>\"&.txt", "x");
        site.write("sub/x.php", TestSite.SECRET);
        Files.writeString(Path.of(URI.create(site.root().toUri() + "sub/%C3%BC%FF")), "odd");
        int port = site.serve(site.settings(Optional.empty(), true, Optional.empty()));

        String page = ask(port, "GET /sub/").body();

        assertThat(links(page)).containsExactly("../", "%3Cb%3E%22%26.txt", "b.txt", "%C3%BC%FF");
        assertThat(page).contains("&lt;b&gt;").doesNotContain("<b>");
        assertThat(ask(port, "GET /sub/%C3%BC%FF").body()).isEqualTo("odd");
    }

    @Test
    void aLinkIntoANeighbourWhoseNameBeginsWithTheRootsIsNeitherServedNorListed() throws IOException {
        site.link("sub/folder", "../../site-private");
        site.link("sub/key", "../../site-private/key");
        int port = site.serve(site.settings(Optional.empty(), true, Optional.empty()));

        for (String path : List.of("/sub/key", "/sub/folder/key", "/sub/folder/")) {
            assertThat(ask(port, "GET " + path).status()).as(path).isEqualTo(404);
        }
        assertThat(ask(port, "GET /sub/").body()).contains("b.txt").doesNotContain("folder", "key");
    }

    @Test
    void aConnectionGoesOnAfterHeadAndAfterALongHeader() throws IOException {
        try (RawHttp client = new RawHttp(site.serve())) {
            assertThat(client.ask("HEAD /a.txt").header("content-length")).isEqualTo("36");
            assertThat(client.ask("HEAD /missing").status()).isEqualTo(404);
            assertThat(client.ask("GET /", "Cookie: " + "x".repeat(30_000)).body())
                    .isEqualTo("home");
            assertThat(client.ask("GET /sub/b.txt").body()).isEqualTo("b");
        }
    }

    @Test
    @Tag(Part.SLOW)
    void onlySomeClientsAtATimeGetSeveralRanges() throws IOException {
        try (RandomAccessFile big =
                new RandomAccessFile(site.root().resolve("big").toFile(), "rw")) {
            big.setLength(1L << 30);
        }
        int port = site.serve();
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < ResponseLimits.Kind.MULTIPART.capacity; i++) {
                Socket client = new Socket("127.0.0.1", port);
                stalled.add(client);
                client.getOutputStream()
                        .write("GET /big HTTP/1.1\r\nHost: a\r\nRange: bytes=0-0,9-\r\n\r\n"
                                .getBytes(StandardCharsets.US_ASCII));
                assertThat(client.getInputStream().readNBytes(12)).asString().endsWith("206");
            }
            assertThat(ask(port, "GET /a.txt", "Range: bytes=0-0,9-9").status()).isEqualTo(200);
        } finally {
            for (Socket client : stalled) {
                client.close();
            }
        }
        Awaitility.await()
                .until(() -> ask(port, "GET /a.txt", "Range: bytes=0-0,9-9").status() == 206);
    }

    @Test
    void followsTheLinkOfADeploymentOnlyWithinTheAllowedDirectories() throws IOException {
        Path current = site.root().resolve("current");
        int port = site.serve(new LocalTarget.Directory(
                current,
                List.of("index.html"),
                Optional.empty(),
                false,
                Optional.empty(),
                AllowedDirs.of(List.of(site.root())),
                SiteRules.NONE));
        assertThat(ask(port, "GET /").status()).isEqualTo(503);
        assertThat(ask(port, "GET /").headers()).containsEntry("x-scrimp-error", "file-unavailable");

        site.link("current", "docs");
        assertThat(ask(port, "GET /").body()).isEqualTo("docs");

        Files.delete(current);
        site.link("current", "../site-private");
        assertThat(ask(port, "GET /key").status()).isEqualTo(503);
        await().untilAsserted(() ->
                assertThat(site.problems()).singleElement().asString().contains("points outside allowed-dirs"));
    }

    @Test
    void aLinkThatAppearsBetweenFindingAndOpeningIsNotFollowed() throws IOException {
        site.write("swapped/key", "harmless");
        DocumentRoot root = new DocumentRoot(site.settings(Optional.empty(), false, Optional.empty()), refusal -> {});
        DocumentRoot.Entry file = root.find("/swapped/key").orElseThrow();
        DocumentRoot.Entry folder = root.find("/swapped/").orElseThrow();

        Files.move(site.root().resolve("swapped"), site.root().resolve("away"));
        site.link("swapped", "../site-private");

        assertThatThrownBy(() -> root.open(file)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> root.names(folder, 10)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> root.children(folder)).isInstanceOf(IOException.class);
    }

    @Test
    void aLinkThatReplacesADirectoryDuringItsListingRevealsNothing() throws IOException {
        site.write("swapped/key", "x");
        DocumentRoot root = new DocumentRoot(site.settings(Optional.empty(), true, Optional.empty()), refusal -> {});
        try (DocumentRoot.Children children =
                root.children(root.find("/swapped/").orElseThrow())) {
            Files.move(site.root().resolve("swapped"), site.root().resolve("away"));
            site.link("swapped", "../site-private");

            assertThat(children.find("key").map(entry -> entry.attributes().size()))
                    .isNotEqualTo(Optional.of((long) TestSite.SECRET.length()));
        }
    }

    @Test
    void aListingOmitsWhatTheRulesClose() throws IOException {
        site.write("sub/.htaccess", "<Files *.sql>\nRequire all denied\n</Files>");
        site.write("sub/dump.sql", TestSite.SECRET);
        site.write("sub/closed/.htaccess", "Require all denied");
        site.write("sub/closed/a.txt", TestSite.SECRET);
        site.write("sub/open/a.txt", "a");
        site.link("sub/into", "closed/a.txt");
        site.link("sub/same", "b.txt");
        site.link("alias", "sub");
        int port = site.serve(site.settings(Optional.empty(), true, Optional.empty()));

        for (String path : List.of("/sub/", "/alias/")) {
            assertThat(links(ask(port, "GET " + path).body())).containsExactly("../", "b.txt", "open/", "same");
        }
    }

    @Test
    void sendsALargeFileAndItsRangesIntactOverOneConnection() throws IOException {
        byte[] bytes = new byte[4 << 20];
        new Random(1).nextBytes(bytes);
        Files.write(site.root().resolve("big"), bytes);
        try (RawHttp client = new RawHttp(site.serve())) {
            for (int first : List.of(0, 1_000_003)) {
                client.begin("GET /big", "Range: bytes=" + first + "-" + (bytes.length - 8));
                client.head();
                byte[] expected = Arrays.copyOfRange(bytes, first, bytes.length - 7);
                assertThat(Arrays.mismatch(
                                client.bytes(expected.length).getBytes(StandardCharsets.ISO_8859_1), expected))
                        .isEqualTo(-1);
            }
            assertThat(client.ask("HEAD /big").header("content-length")).isEqualTo("4194304");
            assertThat(client.ask("GET /sub/b.txt").body()).isEqualTo("b");
        }
    }

    @Test
    void onlyAnOrdinaryLocalFileSystemIsSentFromThePageCache() {
        Path memory = Path.of("/dev/shm");
        if (!Files.isDirectory(memory)) {
            Prerequisite.missing("this test needs Linux");
        }
        PageCache cache = new PageCache();

        assertThat(cache.covers(memory)).isTrue();
        assertThat(cache.covers(Path.of("/proc/version"))).isFalse();
        assertThat(cache.covers(memory)).isTrue();
    }

    private static Stream<String> links(String page) {
        return Pattern.compile("href=\"(.*?)\"").matcher(page).results().map(link -> link.group(1));
    }

    @Test
    @Tag(Part.SLOW)
    void sendsRangesAndListingsThatNeedSeveralReads() throws IOException {
        String content = IntStream.range(0, 200_000).mapToObj(Integer::toString).collect(Collectors.joining());
        site.write("big", content);
        for (int i = 0; i < 2000; i++) {
            site.write("many/" + i, "");
        }
        try (RawHttp client = new RawHttp(site.serve(site.settings(Optional.empty(), true, Optional.empty())))) {
            assertThat(client.ask("GET /big").body()).isEqualTo(content);
            assertThat(client.ask("GET /big", "Range: bytes=7-262000,500000-")
                            .body()
                            .split("\r\n"))
                    .containsSubsequence(content.substring(7, 262_001), content.substring(500_000));
            assertThat(client.ask("HEAD /many/").status()).isEqualTo(200);
            assertThat(client.ask("GET /many/").body())
                    .containsOnlyOnce("<h1>")
                    .endsWith("</table>\n")
                    .hasLineCount(2008);
        }
    }

    @Test
    void closesTheFileOfAnAbandonedDownload() throws IOException {
        Path descriptors = Path.of("/proc/self/fd");
        if (!Files.exists(descriptors)) {
            Prerequisite.missing("this test needs /proc");
        }
        File big = site.write("big", "x".repeat(16 << 20)).toRealPath().toFile();
        Callable<Boolean> isOpen = () -> {
            for (File descriptor : descriptors.toFile().listFiles()) {
                if (descriptor.getCanonicalFile().equals(big)) {
                    return true;
                }
            }
            return false;
        };
        try (RawHttp client = new RawHttp(site.serve())) {
            client.begin("GET /big");
            await().until(isOpen);
        }

        await().until(() -> !isOpen.call());
    }

    @Test
    void aFileThatShrinksDuringItsDownloadCutsTheResponse() throws IOException {
        int size = 16 << 20;
        site.write("big", "x".repeat(size));
        try (RawHttp client = new RawHttp(site.serve())) {
            client.begin("GET /big");
            client.head();

            site.write("big", "");

            assertThatThrownBy(() -> client.bytes(size)).isInstanceOf(EOFException.class);
        }
    }
}
