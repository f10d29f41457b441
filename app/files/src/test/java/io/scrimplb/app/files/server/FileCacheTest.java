package io.scrimplb.app.files.server;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.scrimplb.app.core.config.AllowedDirs;
import io.scrimplb.app.core.config.LocalTarget;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FileCacheTest {

    private final TestClock clock = new TestClock(Instant.now());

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
        long settled = System.currentTimeMillis() + FileCache.SETTLE_MILLIS;
        await().until(() -> System.currentTimeMillis() > settled);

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
        assertThat(ask(port, "GET " + path, "Accept-Encoding: gzip").body()).isEqualTo("old");
        change.make();
        return ask(port, "GET " + path, "Accept-Encoding: gzip").body();
    }

    @Test
    void keepsAResponseOnlyForOneDirectoryAndOneSecond() throws IOException {
        clock.advance(Duration.ofHours(1));
        FileCache cache = new FileCache(clock, 100_000);

        assertThat(keeps(cache, "/a.txt")).isTrue();
        assertThat(lookUp(cache, "another", "/a.txt").response()).isNull();

        clock.advance(Duration.ofSeconds(1));
        assertThat(lookUp(cache, site, "/a.txt").response()).isNull();
    }

    @Test
    void doesNotKeepAFileThatHasJustChanged() throws IOException {
        assertThat(keeps(new FileCache(clock, 100_000), "/a.txt")).isFalse();
    }

    @Test
    void keepsNoMoreThanItsLimit() throws IOException {
        site.write("one", "x".repeat(30_000));
        site.write("two", "x".repeat(30_000));
        clock.advance(Duration.ofHours(1));
        FileCache cache = new FileCache(clock, 50_000);

        assertThat(keeps(cache, "/one")).isTrue();
        assertThat(keeps(cache, "/two")).isFalse();

        clock.advance(Duration.ofSeconds(1));
        assertThat(keeps(cache, "/two")).isTrue();
    }

    private boolean keeps(FileCache cache, String path) throws IOException {
        FileCache.Lookup lookup = lookUp(cache, site, path);
        assertThat(lookup.response()).isNull();
        DocumentRoot.Entry file = new DocumentRoot(site.settings(Optional.empty(), false, Optional.empty()))
                .find(path)
                .orElseThrow();
        Response response = new Response(
                Response.head(HttpResponseStatus.OK), List.of(Response.text(Files.readString(file.real()))), () -> {});
        lookup.keep(response, site.root(), List.of(file));
        return lookUp(cache, site, path).response() != null;
    }

    private static FileCache.Lookup lookUp(FileCache cache, Object server, String path) {
        return cache.lookUp(server, new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path));
    }
}
