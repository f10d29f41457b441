package io.scrimplb.app.files.server;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.epoll.Epoll;
import io.scrimplb.app.core.config.AllowedDirs;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.app.routing.local.server.DiskQueue;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileCacheTest {

    private static final String CLIENT = "192.0.2.1";

    private volatile long nowNanos;

    @TempDir
    Path directory;

    private TestSite site;
    private int port;

    private interface Change {
        void make() throws IOException;
    }

    @BeforeEach
    void create() throws IOException {
        site = new TestSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    void aClientGetsEachChangeAtOnceAndNeverTheAnswerToAnotherRequest() throws IOException {
        for (String name : List.of("a/f", "b/f", "c/f", "d/f", "d/f.gz", "e/index.html", "f/g/h/f", "g/f", "h/x/f")) {
            site.write("v1/" + name, "old");
        }
        site.write("v1/i/f", "plain");
        site.write("v1/i/f.gz", "packed");
        site.write("v2/g/f", "new");
        site.link("v1/h/f", "x/f");
        site.link("current", "v1");
        Path v1 = site.root().resolve("v1");
        port = site.serve(new LocalTarget.Directory(
                site.root().resolve("current"),
                List.of("first.html", "index.html"),
                Optional.empty(),
                false,
                Optional.empty(),
                AllowedDirs.ANY));

        try (RawHttp client = new RawHttp(port)) {
            assertThat(ask(port, "GET /i/f", "Connection: close").body()).isEqualTo("plain");
            RawHttp.Reply plain = client.ask("GET /i/f");
            assertThat(plain.body() + plain.header("connection")).isEqualTo("plain");
            assertThat(client.ask("HEAD /i/f").header("content-length")).isEqualTo("5");
            assertThat(client.ask("GET /i/f", "Accept-Encoding: gzip").body()).isEqualTo("packed");
            assertThat(client.ask("GET /i/f", "Range: bytes=1-2").body()).isEqualTo("la");
            assertThat(client.ask("GET /i/f", "If-None-Match: " + plain.header("etag"))
                            .status())
                    .isEqualTo(304);
            assertThat(client.ask("GET /i/f", "If-None-Match: " + plain.header("etag"))
                            .status())
                    .isEqualTo(304);
            assertThat(client.ask("GET /i/f", "If-Match: \"other\"").status()).isEqualTo(412);
            assertThat(client.ask("DELETE /i/f").status()).isEqualTo(405);
        }

        assertThat(after("/a/f", () -> {
                    FileTime before = Files.getLastModifiedTime(v1.resolve("a/f"));
                    Files.setLastModifiedTime(site.write("v1/a/f", "new"), before);
                }))
                .as("with the same size and time")
                .isEqualTo("new");
        assertThat(after("/b/f", () -> Files.delete(v1.resolve("b/f")))).startsWith("404");
        assertThat(after("/c/f", () -> site.write("v1/c/f.gz", "new"))).isEqualTo("new");
        assertThat(after("/d/f", () -> site.write("v1/d/f.gz", "new"))).isEqualTo("new");
        assertThat(after("/e/", () -> site.write("v1/e/first.html", "new"))).isEqualTo("new");
        assertThat(after("/f/g/h/f", () -> moveOutAndLink(v1.resolve("f/g")))).startsWith("404");
        assertThat(after("/h/f", () -> moveOutAndLink(v1.resolve("h/x")))).startsWith("404");
        assertThat(after("/g/f", () -> {
                    Files.delete(site.root().resolve("current"));
                    site.link("current", "v2");
                }))
                .isEqualTo("new");
    }

    private void moveOutAndLink(Path folder) throws IOException {
        Files.createSymbolicLink(folder, Files.move(folder, directory.resolve(folder.getFileName())));
    }

    /** What a client gets for a path that was requested just before a change. */
    private String after(String path, Change change) throws IOException {
        for (int i = 0; i < 3; i++) {
            assertThat(ask(port, "GET " + path, "Accept-Encoding: gzip").body()).isEqualTo("old");
        }
        change.make();
        return ask(port, "GET " + path, "Accept-Encoding: gzip").body();
    }

    @Test
    void keepsAResponseOnlyForOneDirectoryAndOneSecond() throws IOException {
        FileCache cache = new FileCache(() -> nowNanos, 100_000);
        Site served = siteAt(site.root());

        assertThat(keeps(cache, served, "/a.txt", CLIENT)).isTrue();
        assertThat(hits(cache, siteAt(site.root()), "/a.txt")).isFalse();

        nowNanos += FileCache.LIFETIME_NANOS - 1;
        assertThat(hits(cache, served, "/a.txt")).isTrue();
        nowNanos++;
        await("the renewal").until(() -> hits(cache, served, "/a.txt"));

        nowNanos += FileCache.LIFETIME_NANOS;
        assertThat(hits(cache, served, "/a.txt")).isFalse();
    }

    @Test
    void noticesEachKindOfDeployImmediately() throws IOException {
        FileCache cache = new FileCache(() -> nowNanos, 100_000);
        Path root = site.root();
        Path file = site.write("releases/1/public/d/f", "old");
        Path hardLink = Files.createLink(directory.resolve("hard"), file);
        site.write("releases/2/public/d/f", "new");
        site.link("live", "releases/1");
        site.link("next", "releases/2");
        site.link("current", "sub/../live");
        Site served = siteAt(root.resolve("current/public"));

        for (Change change : List.<Change>of(
                () -> Files.writeString(file, "one"),
                () -> Files.writeString(file, "two"),
                () -> Files.writeString(hardLink, "six"),
                () -> Files.setAttribute(file, "unix:mode", 0600),
                () -> site.write("releases/1/public/.htaccess", "# created"),
                () -> site.write("releases/1/public/.htaccess", "# edited"),
                () -> Files.createLink(file.resolveSibling(".htaccess"), Files.createFile(directory.resolve("rules"))),
                () -> Files.writeString(directory.resolve("rules"), "# edited"),
                () -> Files.move(root.resolve("next"), root.resolve("live"), StandardCopyOption.ATOMIC_MOVE),
                () -> Files.move(root.resolve("releases"), root.resolve("away")))) {
            assertThat(keeps(cache, served, "/d/f", CLIENT)).isTrue();
            change.make();
            assertThat(hits(cache, served, "/d/f")).isFalse();
        }
    }

    @Test
    void oneClientFillsOnlyItsShare() throws IOException {
        site.write("one", "x".repeat(30_000));
        site.write("two", "x".repeat(30_000));
        FileCache cache = new FileCache(() -> nowNanos, 150_000);
        Site served = siteAt(site.root());

        assertThat(keeps(cache, served, "/one", CLIENT)).isTrue();
        assertThat(keeps(cache, served, "/two", CLIENT)).isFalse();
        assertThat(keeps(cache, served, "/a.txt", "192.0.2.2")).isTrue();

        nowNanos += FileCache.LIFETIME_NANOS;
        assertThat(keeps(cache, served, "/two", CLIENT)).isTrue();
    }

    @Test
    void dropsItsWatchesAtTheLimit() throws IOException {
        ChangeWatcher watcher = watcher();
        Path root = site.root().toRealPath();
        List<Path> files = new ArrayList<>();
        for (int i = 0; i < ChangeWatcher.MAX_WATCHES; i++) {
            files.add(Files.createFile(root.resolve("f" + i)));
        }
        ChangeWatcher.Watched first = watcher.watch(root, List.of());

        watcher.watch(root, files);

        assertThat(first.hasChanged()).isTrue();
        assertThat(watcher.watch(root, List.of()).hasChanged()).isFalse();
    }

    @Test
    void doesNotTrustAFileSystemThatChangesSilently() {
        ChangeWatcher watcher = watcher();

        assertThatThrownBy(() -> watcher.watch(Path.of("/proc/sys"), List.of()))
                .hasMessageContaining("does not report");
    }

    private static ChangeWatcher watcher() {
        requireLinux();
        return ChangeWatcher.open().orElseThrow();
    }

    private static void requireLinux() {
        if (!Epoll.isAvailable()) {
            Prerequisite.missing("this test needs inotify");
        }
    }

    private static Site siteAt(Path root) {
        requireLinux();
        var settings =
                new LocalTarget.Directory(root, List.of(), Optional.empty(), false, Optional.empty(), AllowedDirs.ANY);
        return new Site(
                "site",
                settings,
                new DiskQueue("site"),
                new TemporaryFiles(Optional.empty()),
                new ApplicationProblem("site", () -> false),
                Optional.empty(),
                new ResponseLimits(),
                new FileVersions(InstantSource.system()),
                new BackgroundChecksums(step -> {}),
                new RefusalLog(InstantSource.system(), line -> {}));
    }

    /** Requests a file twice, and returns whether it is then cached. */
    private static boolean keeps(FileCache cache, Site served, String path, String client) throws IOException {
        for (int i = 0; i < 2; i++) {
            FileCache.Lookup lookup = cache.lookUp(served, request(path, client));
            lookup.watch();
            DocumentRoot.Entry file = entryOf(served, path);
            lookup.keep(
                    new Response(Response.head(200, List.of(), -1), Response.text(Files.readString(file.real())), null),
                    List.of(file));
        }
        return hits(cache, served, path);
    }

    private static DocumentRoot.Entry entryOf(Site served, String path) throws IOException {
        Path real = Path.of(served.settings().dir() + path).toRealPath();
        return new DocumentRoot.Entry(
                path, real, Files.readAttributes(real, BasicFileAttributes.class), real.getParent());
    }

    private static boolean hits(FileCache cache, Site served, String path) throws IOException {
        return cache.lookUp(served, request(path, CLIENT)).response() != null;
    }

    private static RequestInfo request(String path, String client) throws IOException {
        return new RequestInfo("GET", "site.test", path, path, List.of(), InetAddress.getByName(client), false);
    }
}
