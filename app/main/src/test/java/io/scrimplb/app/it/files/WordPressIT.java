package io.scrimplb.app.it.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Debian's WordPress with php-fpm and MariaDB. The load balancer is the only web server. */
@Tag(Part.BROWSERS)
class WordPressIT {

    private static final String CONTENT = "/var/lib/wordpress/wp-content";

    private static final String WP_CONFIG = """
            <?php
            define('DB_NAME', 'blog');
            define('DB_USER', 'blog');
            define('DB_PASSWORD', 'SECRET');
            define('DB_HOST', 'localhost:/run/db.sock');
            define('WP_SITEURL', 'https://blog.example.com');
            define('DISABLE_WP_CRON', true);
            define('FS_METHOD', 'direct');
            """;

    /** Neither WordPress nor its pages may ask the Internet. */
    private static final String OFFLINE = """
            <?php
            add_filter('pre_http_request', fn() => new WP_Error('offline', 'offline'));
            add_filter('pre_wp_mail', '__return_true');
            add_filter('pre_option_show_avatars', '__return_zero');
            """;

    /** Serves the same directory, but blocks uploaded scripts with a filter instead of {@code no-scripts-in}. */
    private static final String FILTERED = """
            domains: filtered.example.com
            files: {dir: /srv/wordpress, php: "unix:/run/php/php-fpm.sock", follow-links: true}
            filters:
              - when: {paths: /wp-content/uploads, suffixes: .php}
                respond: 404
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private RecipeSite site;

    @Test
    void isInstalledAndUsedInABrowserWhileUploadsDoNotRunAndNoSourceIsSent() throws Exception {
        site = new RecipeSite(
                rig, directory, "WordPress", "wordpress", "wordpress-theme-twentytwentythree", "mariadb-server");
        startDatabase();
        site.runDocumentedCommands();
        site.write("/etc/wordpress/config-example.com.php", WP_CONFIG);
        site.write(CONTENT + "/mu-plugins/offline.php", OFFLINE);
        site.addApplication("filtered", FILTERED);
        Scrimp balancer = site.startBalancer();

        assertThat(site.get("/").status()).as("without php-fpm").isEqualTo(502);
        balancer.awaitLog("application wordpress: This machine cannot reach php-fpm at unix:/run/php");
        site.startPhp();
        Waiting.until(
                "WordPress reaches its database",
                () -> site.get("/").header("location").endsWith("/wp-admin/install.php"));

        Browser browser = site.startBrowser();
        installAndLogIn(browser);
        publishPostWithPicture(browser);
        RecipeSite.assertNoErrors(browser);
        attack();
        uploadInChunks();
    }

    private void startDatabase() throws Exception {
        // A directory is an empty database.
        site.run("mkdir -p /srv/db/blog");
        site.start("mariadbd --no-defaults --datadir=/srv/db --socket=/run/db.sock --skip-networking --user=root"
                + " --skip-grant-tables --innodb-log-file-size=8M --innodb-buffer-pool-size=16M");
    }

    private void installAndLogIn(Browser browser) {
        browser.open(site.url("/"));
        browser.type("#weblog_title", "Scrimping");
        browser.type("#user_login", "anna");
        browser.type("#admin_email", "anna@example.com");
        Waiting.until(
                "WordPress has suggested a password",
                () -> !"".equals(browser.run("return document.querySelector('#pass1').value")));
        submit(browser, "#setup", "pass1.value = pass2.value = '" + RecipeSite.PASSWORD + "'; pass2.disabled = false");
        await(browser, "h1", "Success");

        browser.open(site.url("/wp-admin"));
        submit(browser, "#loginform", "user_login.value = 'anna'; user_pass.value = '" + RecipeSite.PASSWORD + "'");
        await(browser, "#wpbody h1", "Dashboard");
    }

    private void publishPostWithPicture(Browser browser) throws IOException {
        browser.open(site.url("/wp-admin/media-new.php?browser-uploader"));
        browser.choose("#async-upload", site.picture());
        browser.click("#html-upload");
        RecipeSite.awaitPicture(browser, "/uploads/");

        browser.open(site.url("/wp-admin/options-permalink.php"));
        browser.click("#permalink-input-post-name");
        browser.click("#submit");
        Waiting.until(
                "the permalinks are saved",
                () -> site.get("/?p=1").header("location").equals(site.url("/hello-world/")));
        browser.open(site.url("/hello-world/"));
        await(browser, "h1.wp-block-post-title", "Hello world!");

        // The block editor finds the picture and saves the post through the REST API, which needs the front controller.
        browser.open(site.url("/wp-admin/post-new.php"));
        browser.awaitText(".edit-post-header", "Publish");
        browser.run("""
                return wp.apiFetch({path: '/wp/v2/media'}).then(([picture]) => {
                  const editor = wp.data.dispatch('core/editor');
                  editor.editPost({title: 'Small servers', status: 'publish', content: `<img src="${picture.source_url}">`});
                  return editor.savePost();
                })""");
        browser.open(site.url("/small-servers/"));
        await(browser, "h1.wp-block-post-title", "Small servers");
        site.assertIsUploadedPicture(browser, RecipeSite.awaitPicture(browser, "/noise.png"));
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

    private void attack() throws IOException {
        for (String name : List.of(
                "uploads/shell.php", "uploads/index.php", "uploads/d/index.php", "plugins/form/uploads/shell.php")) {
            site.write(CONTENT + "/" + name, "<?php touch('" + CONTENT + "/ran'); // SECRET");
        }
        site.write("/srv/wordpress/wp-config.php.bak", WP_CONFIG);
        site.assertPrivate("/wp-content/uploads/d/", "/wp-content/plugins/form/uploads/shell.php");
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
            for (String host : List.of("blog.example.com", "filtered.example.com")) {
                Reply reply = site.ask(host, "GET " + path);
                assertThat(reply.status()).as(host + path).isIn(301, 400, 403, 404);
                assertThat(reply.body()).as(host + path).doesNotContain("SECRET");
            }
        }
        Reply configuration = site.get("/wp-config.php");
        assertThat(configuration.body()).doesNotContain("SECRET", "<?php");
        // Dot segments are removed first, so this request runs the script too, and does not get its source as an
        // upload.
        Reply byDotSegments = site.get("/wp-content/uploads/../../wp-config.php");
        assertThat(byDotSegments.status()).isEqualTo(configuration.status());
        assertThat(byDotSegments.body()).doesNotContain("SECRET", "<?php");
        assertThat(site.file(CONTENT + "/ran")).doesNotExist();
    }

    private void uploadInChunks() throws IOException {
        site.write(
                "/srv/wordpress/echo.php",
                "<?php echo $_SERVER['REMOTE_ADDR'], $_SERVER['PATH_INFO'], ' ', file_get_contents('php://input');");
        String body = "0123456789".repeat(30_000);
        try (RawHttp client = site.connect()) {
            client.begin(
                    "PUT /echo.php/a%20b",
                    "Host: blog.example.com", "Transfer-Encoding: chunked", "X-Real-IP: 6.6.6.6", "X_Real_IP: 6.6.6.6");
            client.send(Integer.toHexString(body.length()) + "\r\n" + body + "\r\n0\r\n\r\n");

            assertThat(client.reply().body()).isEqualTo("127.0.0.1/a b " + body);
        }
    }
}
