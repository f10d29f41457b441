package io.scrimplb.app.it.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.PhpFpm;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the rules of a site with php-fpm. The directory has a non-ASCII name, and the process has no UTF-8 locale. */
@Tag(Part.PROGRAMS)
class SiteRulesIT {
    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private final int port = Ports.listen();

    @Test
    void aPhpSiteKeepsItsPrivateFiles() throws Exception {
        write("site/index.php", "<?php if (isset($_GET['f'])) header('X-Accel-Redirect: ' . $_GET['f']); echo 'home';");
        write("site/data/.htaccess", "Require all denied");
        write("site/data/anna/secret.txt", "secret");
        write("site/admin/.htaccess", "Require valid-user");
        write("site/admin/a.txt", "open");
        write("site/content/uploads/d/index.php", "<?php echo 'ran';");
        write("storage/a.txt", "stored");
        write("invoices/a.txt", "invoice");
        Files.createSymbolicLink(file("site/storage"), file("storage"));
        Files.createSymbolicLink(file("site/etc"), Path.of("/etc"));
        Scrimp balancer = start("{dir: 'WWW/site', fallback: /index.php, no-scripts-in: uploads, follow-links: true,"
                + " internal: [/data/anna, '/dl=WWW/invoices'], php: '" + PhpFpm.start(rig, directory) + "'}");

        assertThat(get("/data/").status()).isEqualTo(403);
        assertThat(get("/data/anna/secret.txt").status()).isEqualTo(404);
        assertThat(get("/?f=/data/anna/secret.txt").body()).isEqualTo("secret");
        assertThat(get("/?f=/dl/a.txt").body()).isEqualTo("invoice");
        assertThat(get("/?f=/admin/a.txt").status()).isEqualTo(502);
        assertThat(get("/content/uploads/d/").status()).isEqualTo(403);
        assertThat(get("/contact.php").body()).isEqualTo("home");
        assertThat(get("/storage/a.txt").body()).isEqualTo("stored");
        assertThat(get("/etc/passwd").body()).isEqualTo("home");
        assertThat(balancer.awaitLog("site/etc is not followed")).contains("files.follow-links");
        assertThat(String.join(
                        "\n",
                        rig.scrimp("doctor", "-c", directory + "/lb.yaml").run().stdout()))
                .contains("admin/.htaccess")
                .doesNotContain("data/.htaccess");

        assertThat(get("/admin/a.txt").status()).isEqualTo(403);
        assertThat(balancer.awaitLog("admin/.htaccess")).contains("cannot evaluate");
    }

    @Test
    void aReturningVisitorGetsTheNewReleaseOfASinglePageApplication() throws Exception {
        FileTime fixed = FileTime.from(Instant.parse("2024-01-01T00:00:00Z"));
        Files.setLastModifiedTime(write("site/index.html", "home"), fixed);
        start("{dir: 'WWW/site', spa: true}");
        Reply old = get("/users/7");
        assertThat(old.header("cache-control")).isEqualTo("no-cache");
        Reply unchanged = get("/", "If-None-Match: " + old.header("etag"));
        assertThat(unchanged.status() + " " + unchanged.header("cache-control")).isEqualTo("304 no-cache");
        assertThat(get("/projects/three.js", "Accept: text/html,*/*;q=0.8").body())
                .isEqualTo("home");
        assertThat(get("/assets/old.js").status()).isEqualTo(404);

        write("site/index.html", "next");

        Waiting.until(
                "the release is served",
                () -> get("/", "If-None-Match: " + old.header("etag")).body().equals("next"));
        assertThat(get("/", "If-Modified-Since: " + old.header("last-modified")).body())
                .isEqualTo("next");
        assertThat(get("/", "Range: bytes=2-", "If-Range: " + old.header("last-modified"))
                        .body())
                .isEqualTo("next");
        Files.setLastModifiedTime(file("site/index.html"), FileTime.fromMillis(1000));
        Waiting.until(
                "the time is not sent", () -> get("/").header("last-modified").isEmpty());
    }

    @Test
    void servesASingleFile() throws Exception {
        write("robots.txt", "home");
        write("secret.html", "secret");
        start("'WWW/robots.txt'");

        for (int i = 0; i < 5; i++) {
            assertThat(get("/robots.txt").header("content-type")).startsWith("text/plain");
        }
        write("robots.txt", "next");
        Waiting.until("the change is served", () -> get("/robots.txt").body().equals("next"));
        assertThat(get("/secret.html").body()).isEqualTo("next");
    }

    private Scrimp start(String files) throws IOException {
        String config = """
                admin-address: 127.0.0.1:%d
                backend-config:
                  allowed-dirs: 'WWW'
                  applications:
                    - {name: site, domains: site.test, listen-port: %d, files: %s}
                """.formatted(Ports.any(), port, files);
        Path file = Files.writeString(directory.resolve("lb.yaml"), config.replace("WWW", PathText.of(file(""))));
        Scrimp balancer = rig.scrimp("lb", "-c", file.toString())
                .environment("LC_ALL", "C")
                .start();
        Waiting.routed(port, "site.test", "home");
        return balancer;
    }

    private Reply get(String target, String... headers) throws IOException {
        return RawHttp.ask(port, "GET " + target, headers);
    }

    private Path file(String name) {
        return PathText.parse(directory + "/b\u00fccher").resolve(name);
    }

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(file(name).getParent());
        return Files.writeString(file(name), text);
    }
}
