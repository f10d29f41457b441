package io.scrimplb.app.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Debian's WordPress with php-fpm and MariaDB. The load balancer is the only web server. */
@Tag(Part.BROWSERS)
class WordPressIT {

    private static final Path WORDPRESS = Path.of("/usr/share/wordpress");

    private static final String WP_CONFIG = """
            <?php
            define('DB_NAME', 'blog');
            define('DB_USER', 'blog');
            define('DB_PASSWORD', 'SECRET');
            define('DB_HOST', 'localhost:%s');
            define('DISABLE_WP_CRON', true);
            define('FS_METHOD', 'direct');
            $table_prefix = 'wp_';
            require_once ABSPATH . 'wp-settings.php';
            """;

    /** Neither WordPress nor its pages may ask the Internet. */
    private static final String OFFLINE = """
            <?php
            add_filter('pre_http_request', fn() => new WP_Error('offline', 'offline'));
            add_filter('pre_wp_mail', '__return_true');
            add_filter('pre_option_show_avatars', '__return_zero');
            """;

    private static final String APPLICATIONS = """
            [ { "name": "blog", "listen-port": %1$d, "timeouts": { "first-byte": "10m" },
                "files": { "dir": "%2$s/blog", "fallback": "/index.php", "php": "unix:%2$s/fpm.sock" } },
              { "name": "uploads", "listen-port": %1$d, "paths": ["/wp-content/uploads"], "files": "%2$s/blog" },
              { "name": "filtered", "listen-port": %1$d, "domains": "filtered.test",
                "files": { "dir": "%2$s/blog", "php": "unix:%2$s/fpm.sock" },
                "filters": [ { "when": { "paths": ["/wp-content/uploads"], "suffixes": [".php"] },
                               "respond": { "status": 404 } } ] } ]
            """;

    private static final String PASSWORD = "a long Password 4 this test";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private int port;

    @Test
    void isInstalledAndUsedInABrowserWhileUploadsDoNotRunAndNoSourceIsSent() throws Exception {
        if (!Files.isDirectory(WORDPRESS.resolve("wp-content/themes/twentytwentythree"))) {
            Prerequisite.missing("WordPress is missing: apt-get install wordpress wordpress-theme-twentytwentythree");
        }
        Path blog = directory.resolve("blog");
        startDatabase();
        // Debian's directory has links that lead out of it.
        assertThat(rig.installed("cp", "coreutils", directory, Map.of(), "-rL", WORDPRESS.toString(), "blog")
                        .awaitExit())
                .isZero();
        Files.writeString(blog.resolve("wp-config.php"), WP_CONFIG.formatted(directory.resolve("db.sock")));
        Files.writeString(
                Files.createDirectories(blog.resolve("wp-content/mu-plugins")).resolve("offline.php"), OFFLINE);
        port = Ports.listen();
        JsonNode applications = new ObjectMapper().readTree(APPLICATIONS.formatted(port, directory));
        Scrimp balancer = new Site(rig, directory)
                .balancer(config -> config.putObject("load-balancer-config").set("static-backends", applications))
                .process();

        assertThat(get("/").status()).as("without php-fpm").isEqualTo(502);
        balancer.awaitLog("application blog: This machine cannot reach php-fpm at unix:" + directory);
        PhpFpm.start(rig, directory);
        Waiting.until(
                "WordPress reaches its database",
                () -> get("/").header("location").endsWith("/wp-admin/install.php"));

        useInBrowser(rig.closing(Browser.start()), "http://localhost:" + port);
        attack(blog);
        uploadInChunks(blog);
    }

    private void startDatabase() throws IOException {
        // A directory is an empty database.
        Files.createDirectories(directory.resolve("db/blog"));
        rig.installed(
                "mariadbd",
                "mariadb-server",
                directory,
                Map.of(),
                "--no-defaults",
                "--datadir=" + directory.resolve("db"),
                "--socket=" + directory.resolve("db.sock"),
                "--skip-networking",
                "--skip-grant-tables",
                "--user=" + System.getProperty("user.name"),
                "--innodb-log-file-size=8M",
                "--innodb-buffer-pool-size=16M",
                "--innodb-flush-log-at-trx-commit=0",
                "--debug-no-sync");
    }

    private void useInBrowser(Browser browser, String site) throws IOException {
        browser.open(site + "/");
        browser.type("#weblog_title", "Scrimping");
        browser.type("#user_login", "anna");
        browser.type("#admin_email", "anna@example.com");
        Waiting.until(
                "WordPress has suggested a password",
                () -> !"".equals(browser.run("return document.querySelector('#pass1').value")));
        submit(browser, "#setup", "pass1.value = pass2.value = '" + PASSWORD + "'; pass2.disabled = false");
        await(browser, "h1", "Success");

        browser.open(site + "/wp-admin");
        submit(browser, "#loginform", "user_login.value = 'anna'; user_pass.value = '" + PASSWORD + "'");
        await(browser, "#wpbody h1", "Dashboard");

        BufferedImage picture = new BufferedImage(200, 120, BufferedImage.TYPE_INT_RGB);
        Random noise = new Random(1);
        picture.setRGB(0, 0, 200, 120, noise.ints(200 * 120).toArray(), 0, 200);
        ImageIO.write(picture, "png", directory.resolve("noise.png").toFile());
        browser.open(site + "/wp-admin/media-new.php?browser-uploader");
        browser.choose("#async-upload", directory.resolve("noise.png"));
        browser.click("#html-upload");
        Waiting.until(
                "the library shows the picture",
                () -> Boolean.TRUE.equals(
                        browser.run(
                                "return [...document.images].some(one => one.src.includes('/uploads/') && one.naturalWidth > 0)")));

        browser.open(site + "/wp-admin/options-permalink.php");
        browser.click("#permalink-input-post-name");
        browser.click("#submit");
        Waiting.until(
                "the permalinks are saved",
                () -> get("/?p=1").header("location").equals(site + "/hello-world/"));
        browser.open(site + "/hello-world/");
        await(browser, "h1.wp-block-post-title", "Hello world!");
    }

    /** The scripts of these pages move the focus and empty the fields at times of their own, so typing is not steady. */
    private static void submit(Browser browser, String form, String fill) {
        browser.run(fill + "; HTMLFormElement.prototype.submit.call(document.querySelector('" + form + "'))");
    }

    private static void await(Browser browser, String css, String text) {
        Waiting.until(
                css + " shows " + text,
                () -> browser.run("return document.querySelector('" + css + "').innerText")
                        .toString()
                        .contains(text));
    }

    private void attack(Path blog) throws IOException {
        String script = "<?php touch('" + directory.resolve("ran") + "'); // SECRET";
        for (String name : List.of("shell.php", "index.php")) {
            Files.writeString(blog.resolve("wp-content/uploads").resolve(name), script);
        }
        Files.copy(blog.resolve("wp-config.php"), blog.resolve("wp-config.php.bak"));
        for (String path : List.of(
                "/wp-content/uploads/shell.php",
                "/wp-content/uploads/shell.php/x.png",
                "/wp-content/uploads/",
                "/wp-content//uploads/shell.ph%70",
                "/wp-content/%75ploads/shell.php",
                "/wp-content%2fuploads/shell.php",
                "/wp-admin/../wp-content/uploads/shell.php",
                "/wp-content/uploads/shell.php%00.png",
                "/wp-config.php.bak",
                "/wp-config.PHP",
                "/wp-config.php.",
                "/wp-config.php%20",
                "/.htaccess")) {
            for (String host : List.of("localhost", "filtered.test")) {
                Reply reply = RawHttp.ask(port, "GET " + path, "Host: " + host + ":" + port);
                assertThat(reply.status()).as(host + path).isIn(301, 400, 403, 404);
                assertThat(reply.body()).as(host + path).doesNotContain("SECRET");
            }
        }
        Reply configuration = get("/wp-config.php");
        assertThat(configuration.body()).doesNotContain("SECRET");
        // Dot segments are removed first, so this request runs the script too, and does not get its source as an
        // upload.
        Reply byDotSegments = get("/wp-content/uploads/../../wp-config.php");
        assertThat(byDotSegments.status()).isEqualTo(configuration.status());
        assertThat(byDotSegments.body()).doesNotContain("SECRET");
        assertThat(directory.resolve("ran")).doesNotExist();
    }

    private void uploadInChunks(Path blog) throws IOException {
        Files.writeString(
                blog.resolve("echo.php"),
                "<?php echo $_SERVER['REMOTE_ADDR'], $_SERVER['PATH_INFO'], ' ', file_get_contents('php://input');");
        String body = "0123456789".repeat(30_000);
        try (RawHttp client = new RawHttp(port)) {
            client.begin(
                    "PUT /echo.php/a%20b", "Transfer-Encoding: chunked", "X-Real-IP: 6.6.6.6", "X_Real_IP: 6.6.6.6");
            client.send(Integer.toHexString(body.length()) + "\r\n" + body + "\r\n0\r\n\r\n");

            assertThat(client.reply().body()).isEqualTo("127.0.0.1/a b " + body);
        }
    }

    private Reply get(String path) throws IOException {
        return RawHttp.ask(port, "GET " + path, "Host: localhost:" + port);
    }
}
