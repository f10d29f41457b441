package io.scrimplb.app.files.server;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.app.routing.local.server.ApplicationProblem;
import io.scrimplb.proxy.filter.RequestInfo;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileCacheTest {

    private volatile long nowNanos;

    @TempDir
    Path directory;

    private TestSite site;
    private int port;

    @BeforeEach
    void create() throws IOException {
        site = new TestSite(directory);
    }

    @AfterEach
    void close() {
        site.close();
    }

    @Test
    void aClientNeverGetsTheAnswerToAnotherRequest() throws IOException {
        site.write("v1/i/f", "plain");
        site.write("v1/i/f.gz", "packed");
        site.link("current", "v1");
        port = site.serve(new LocalTarget.Directory(
                site.root().resolve("current"),
                List.of("first.html", "index.html"),
                Optional.empty(),
                false,
                Optional.empty(),
                AllowedDirs.ANY,
                SiteRules.NONE));

        try (RawHttp client = new RawHttp(port)) {
            assertThat(client.ask("HEAD /i/f").status()).isEqualTo(200);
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
    }

    @Test
    void keepsAResponseOnlyForOneDirectoryAndOneSecond() throws IOException {
        FileCache cache = new FileCache(() -> nowNanos, 100_000);
        Site served = siteAt(site.root());

        assertThat(keeps(cache, served, "/a.txt")).isTrue();
        assertThat(hits(cache, siteAt(site.root()), "/a.txt")).isFalse();

        nowNanos += Duration.ofMillis(749).toNanos();
        assertThat(hits(cache, served, "/a.txt")).isTrue();
        nowNanos = Duration.ofSeconds(1).toNanos() - 1;
        assertThat(hits(cache, served, "/a.txt"))
                .as("the request that renews it")
                .isFalse();
        assertThat(hits(cache, served, "/a.txt")).isTrue();
        nowNanos++;
        assertThat(hits(cache, served, "/a.txt")).isFalse();
    }

    @Test
    void holdsNoMoreThanItsCapacity() throws IOException {
        site.write("one", "x".repeat(30_000));
        site.write("two", "x".repeat(30_000));
        FileCache cache = new FileCache(() -> nowNanos, 50_000);
        Site served = siteAt(site.root());

        assertThat(keeps(cache, served, "/one")).isTrue();
        assertThat(keeps(cache, served, "/two")).isFalse();
        assertThat(keeps(cache, served, "/a.txt")).isTrue();

        nowNanos += Duration.ofSeconds(1).toNanos();
        assertThat(keeps(cache, served, "/two")).isTrue();
    }

    private static Site siteAt(Path root) {
        var settings = new LocalTarget.Directory(
                root, List.of(), Optional.empty(), false, Optional.empty(), AllowedDirs.ANY, SiteRules.NONE);
        return new Site(
                settings,
                new DiskQueue("site"),
                new TemporaryFiles(Optional.empty(), Long.MAX_VALUE, NEVER),
                new ApplicationProblem("site", () -> false),
                Optional.empty(),
                new ResponseLimits(),
                new RefusalLog(InstantSource.system(), line -> {}));
    }

    private static boolean keeps(FileCache cache, Site served, String path) throws IOException {
        String text = Files.readString(Path.of(served.settings().dir() + path));
        cache.lookUp(served, request(path))
                .keep(new Response(Response.head(200, List.of(), -1), Response.text(text), null));
        return hits(cache, served, path);
    }

    private static boolean hits(FileCache cache, Site served, String path) throws IOException {
        return cache.lookUp(served, request(path)).response() != null;
    }

    private static RequestInfo request(String path) throws IOException {
        return new RequestInfo("GET", "site.test", path, path, List.of(), InetAddress.getLoopbackAddress(), false);
    }
}
