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
import io.scrimplb.proxy.cache.ObjectStore;
import io.scrimplb.proxy.cache.StoredBody;
import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.transport.loop.MemoryBudget;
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

final class StoredFileTest {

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
            assertThat(client.ask("HEAD /i/f").status()).isEqualTo(200);
            assertThat(ask(port, "GET /i/f", "Connection: close").body()).isEqualTo("plain");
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
        ObjectStore cache = storeOf(1 << 20);
        Site served = siteAt(site.root());

        assertThat(keeps(cache, served, "/a.txt")).isFalse();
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
    void storesOnlyWhatIsRequestedAgainWithinASecond() throws IOException {
        ObjectStore cache = storeOf(1 << 20);
        Site served = siteAt(site.root());

        assertThat(keeps(cache, served, "/a.txt")).isFalse();
        assertThat(keeps(cache, served, "/index.html")).isFalse();
        nowNanos += Duration.ofSeconds(1).toNanos();
        assertThat(keeps(cache, served, "/a.txt")).isFalse();
        nowNanos += Duration.ofMillis(999).toNanos();
        assertThat(keeps(cache, served, "/a.txt")).isTrue();
    }

    @Test
    void storesALargeFileOnlyForItsCompressedCopies() throws IOException {
        site.write("large", "x".repeat(1_100_000));
        site.write("huge", "x".repeat(2_200_000));
        ObjectStore store = storeOf(32 << 20);
        Site served = siteAt(site.root());

        assertThat(keep(store, served, "/large", "text/css", false)).isNull();
        assertThat(keep(store, served, "/large", "image/png", true)).isNull();
        assertThat(keep(store, served, "/large", "text/css", true)).isNotNull();
        assertThat(keep(store, served, "/huge", "text/css", true)).isNull();
    }

    @Test
    void keepsTheBodyWithItsCopiesOnlyWhileItsBytesAreTheSame() throws IOException {
        site.write("f", "one");
        ObjectStore store = storeOf(1 << 20);
        Site served = siteAt(site.root());
        StoredBody first = keep(store, served, "/f", "text/css", true).body();

        assertThat(keep(store, served, "/f", "text/css", true).body()).isSameAs(first);
        site.write("f", "two");
        assertThat(keep(store, served, "/f", "text/css", true).body().content())
                .asString()
                .isEqualTo("two");
    }

    private ObjectStore storeOf(long heapBytes) {
        return new ObjectStore(new MemoryBudget(1, heapBytes, heapBytes, heapBytes), () -> nowNanos);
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
                new RepeatedRequests(),
                new PageCache(),
                new RefusalLog(InstantSource.system(), line -> {}));
    }

    private static boolean keeps(ObjectStore cache, Site served, String path) throws IOException {
        keep(cache, served, path, "text/plain", false);
        return hits(cache, served, path);
    }

    private static StoredFile.Entry keep(ObjectStore store, Site served, String path, String type, boolean mayCompress)
            throws IOException {
        String text = Files.readString(Path.of(served.settings().dir() + path));
        Response response = new Response(Response.head(200, List.of(), text.length()), Response.text(text), null);
        return new StoredFile(store, served, request(path), mayCompress).keep(response, type);
    }

    private static boolean hits(ObjectStore cache, Site served, String path) throws IOException {
        return new StoredFile(cache, served, request(path), false).find() != null;
    }

    private static RequestInfo request(String path) throws IOException {
        return new RequestInfo("GET", "site.test", path, path, List.of(), InetAddress.getLoopbackAddress(), false);
    }
}
