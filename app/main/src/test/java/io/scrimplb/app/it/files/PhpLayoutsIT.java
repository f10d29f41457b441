package io.scrimplb.app.it.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the recipes for applications that Debian does not package. The directories have the applications' layouts, and
 * the scripts only report how php-fpm called them.
 */
@Tag(Part.PROGRAMS)
class PhpLayoutsIT {

    private static final String SCRIPT = """
            <?php
            if (isset($_GET['send'])) header('X-Accel-Redirect: ' . $_GET['send']);
            echo "$_SERVER[REQUEST_METHOD] $_SERVER[SCRIPT_NAME] [", $_SERVER['PATH_INFO'] ?? '', ']';
            if ($length = strlen(file_get_contents('php://input'))) echo " $length bytes";
            """;

    /** Denies all access in the syntax of each Apache version, as Nextcloud does for its data. */
    private static final String DENY_ALL = """
            <IfModule mod_authz_core.c>
              Require all denied
            </IfModule>
            <IfModule !mod_authz_core.c>
              <IfModule mod_authz_host.c>
                Order Allow,Deny
                Deny from all
              </IfModule>
              Satisfy All
            </IfModule>
            """;

    private static final String NEXTCLOUD = "/var/www/nextcloud";
    private static final String CLOUD_HOST = "cloud.example.com";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void nextcloudGetsItsRoutesAndWebDavRequests() throws Exception {
        RecipeSite site = startNextcloud();
        Map<String, String> assets = Map.of(
                "/dist/core-main.js",
                "javascript",
                "/apps/files/js/main.mjs",
                "javascript",
                "/apps/viewer/js/lib/decoder.wasm",
                "application/wasm",
                "/core/img/logo/logo.svg",
                "image/svg+xml");
        for (Map.Entry<String, String> asset : assets.entrySet()) {
            site.write(NEXTCLOUD + asset.getKey(), "asset");
            assertThat(site.get(asset.getKey() + "?v=1").header("content-type")).contains(asset.getValue());
        }
        for (String path : List.of(
                "/",
                "/login",
                "/apps/files/",
                "/apps/theming/theme/dark.css",
                "/.well-known/webfinger",
                "/apps/files/ajax/download.php")) {
            assertThat(site.get(path).body()).as(path).isEqualTo("GET /index.php []");
        }
        assertThat(site.get("/ocs-provider/").body()).isEqualTo("GET /ocs-provider/index.php []");
        assertThat(site.get("/ocs/v2.php/config").body()).isEqualTo("GET /ocs/v2.php [/config]");
        for (String path : List.of("/.well-known/caldav", "/.well-known/carddav")) {
            assertThat(site.ask(CLOUD_HOST, "PROPFIND " + path).header("location"))
                    .isEqualTo("/remote.php/dav/");
        }
        for (String method : List.of("GET", "OPTIONS", "PROPFIND", "REPORT", "MKCOL", "MOVE", "DELETE")) {
            for (String name : List.of("", ".gitignore", "data/a.txt", "code/index.php", "occ", "console.php", "a;b")) {
                assertThat(site.ask(CLOUD_HOST, method + " /remote.php/dav/files/anna/" + name)
                                .body())
                        .isEqualTo(method + " /remote.php [/dav/files/anna/" + name + "]");
            }
        }
        try (RawHttp client = site.connect()) {
            client.begin("PUT /remote.php/dav/uploads/anna/1", "Host: " + CLOUD_HOST, "Transfer-Encoding: chunked");
            client.send("a00000\r\n" + "x".repeat(0xa00000) + "\r\n0\r\n\r\n");
            assertThat(client.reply().body()).isEqualTo("PUT /remote.php [/dav/uploads/anna/1] 10485760 bytes");
        }
    }

    @Test
    void nextcloudKeepsItsDataAndCodePrivate() throws Exception {
        RecipeSite site = startNextcloud();
        // The recipe does not name this second data directory, so only .htaccess protects it.
        site.write(NEXTCLOUD + "/old-data/.htaccess", DENY_ALL);
        for (String path : List.of(
                "/data/anna/files/secret.txt",
                "/data/anna/files/index.php",
                "/data/nextcloud.log",
                "/old-data/anna/files/secret.txt",
                "/old-data/anna/files/index.php",
                "/config/config.php",
                "/lib/base.php",
                "/3rdparty/composer.lock",
                "/.user.ini",
                "/occ",
                "/console.php")) {
            site.write(NEXTCLOUD + path, "SECRET");
            site.assertPrivate(path, "/" + path, "/ocs/.." + path, path.replace("a", "%61"));
        }
        site.assertPrivate("/data/anna/files/", "/old-data/anna/files/", "/data%2fnextcloud.log", "/console.php/x");
    }

    private RecipeSite startNextcloud() throws Exception {
        RecipeSite site = new RecipeSite(rig, directory, "Nextcloud");
        for (String script : List.of("/index.php", "/remote.php", "/ocs/v2.php", "/ocs-provider/index.php")) {
            site.write(NEXTCLOUD + script, SCRIPT);
        }
        site.write(NEXTCLOUD + "/index.html", "Nextcloud ships this page for servers that do not run PHP.");
        site.startPhp();
        site.startBalancer();
        return site;
    }

    @Test
    void laravelServesPublicStorageAndSendsPrivateFilesOnlyThroughAController() throws Exception {
        RecipeSite site = new RecipeSite(rig, directory, "Laravel");
        site.write("/srv/shop/public/index.php", SCRIPT);
        site.write("/srv/shop/public/build/assets/app.js", "asset");
        site.write("/srv/shop/storage/app/public/avatars/anna.png", "avatar");
        for (String name : List.of(
                ".env",
                "storage/logs/laravel.log",
                "storage/app/private/invoice.pdf",
                "storage/app/public/.gitignore",
                "storage/app/public/avatars/index.php")) {
            site.write("/srv/shop/" + name, "SECRET");
        }
        site.run("""
                ln -s /srv/shop/storage/app/public /srv/shop/public/storage
                ln -s /srv/shop/storage/logs /srv/shop/storage/app/public/logs
                """);
        site.startPhp();
        site.startBalancer();

        for (String request : List.of("GET /", "GET /contact.php", "GET /livewire/livewire.js", "DELETE /orders/1")) {
            assertThat(site.ask("shop.example.com", request).body()).as(request).endsWith(" /index.php []");
        }
        assertThat(site.get("/build/assets/app.js").body()).isEqualTo("asset");
        assertThat(site.get("/storage/avatars/anna.png").body()).isEqualTo("avatar");
        assertThat(site.get("/invoice?send=/private/invoice.pdf").body()).isEqualTo("SECRET");
        site.assertPrivate(
                "/../.env",
                "/private/invoice.pdf",
                "/storage/../private/invoice.pdf",
                "/storage/.gitignore",
                "/storage/avatars/index.php",
                "/storage/avatars/index.php/a.png");
        for (String path : List.of(
                "/.env",
                "/storage/avatars/",
                "/storage/logs/laravel.log",
                "/invoice?send=/private/../../logs/laravel.log")) {
            assertThat(site.get(path).body()).as(path).doesNotContain("SECRET");
        }
    }
}
