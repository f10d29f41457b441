package io.scrimplb.app.it.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Uses Debian's MediaWiki in a browser. Nearly everything in its directory is a link, including the scripts. */
@Tag(Part.BROWSERS)
class MediaWikiIT {

    private static final String INSTALL = """
            php /usr/share/mediawiki/maintenance/install.php --confpath /etc/mediawiki --dbtype sqlite --dbpath /srv/db \\
              --server https://wiki.example.com --scriptpath '' --skins Vector --pass '%s' Scrimping Anna
            chown -R www-data /srv/db /var/cache/mediawiki
            echo '$wgEnableUploads = true; $wgArticlePath = "/wiki/$1";' >>/etc/mediawiki/LocalSettings.php
            echo '$wgUseImageMagick = false;' >>/etc/mediawiki/LocalSettings.php
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aUserWritesAPageWithAnUploadedPictureAndPrivateFilesAreNotServed() throws Exception {
        RecipeSite site = new RecipeSite(rig, directory, "MediaWiki", "mediawiki", "php-sqlite3", "php-gd");
        site.run(INSTALL.formatted(RecipeSite.PASSWORD));
        site.startPhp();
        site.startBalancer();
        Browser browser = site.startBrowser();

        browser.open(site.url("/wiki/Special:UserLogin"));
        browser.type("#wpName1", "Anna");
        browser.type("#wpPassword1", RecipeSite.PASSWORD);
        browser.click("#wpLoginAttempt");
        browser.awaitText("#pt-userpage", "Anna");

        browser.open(site.url("/wiki/Special:Upload"));
        browser.choose("#wpUploadFile", site.picture());
        // The preview moves the button when it appears.
        browser.run("document.querySelector('[name=wpUpload]').click()");
        site.assertIsUploadedPicture(browser, RecipeSite.awaitPicture(browser, "/Noise.png"));

        browser.open(site.url("/wiki/Café_%26_C%2B%2B/100%25%3F?action=edit"));
        browser.type("#wpTextbox1", "Small servers are enough. [[File:Noise.png|100px]]");
        browser.click("#wpSave");
        browser.awaitText("#content", "Small servers are enough.");
        RecipeSite.awaitPicture(browser, "/100px-Noise.png");
        browser.awaitText("#firstHeading", "Café & C++/100%?");
        assertThat(site.get("/rest.php/v1/page/Caf%C3%A9_%26_C%2B%2B%2F100%25%3F")
                        .body())
                .contains("Small servers are enough.");

        // MediaWiki moves a deleted file to a directory that it creates and closes with .htaccess at that moment.
        browser.open(site.url("/wiki/File:Noise.png?action=delete"));
        browser.click("#wpConfirmB");
        browser.awaitText("#mw-content-text", "has been deleted");
        site.assertPrivate(
                site.start("find /var/lib/mediawiki/images/deleted -name '*.png' -printf '/images/deleted/%P\\n'")
                        .awaitStdout(line -> true, "the path of the deleted file"));

        RecipeSite.assertNoErrors(browser);
        site.write("/var/lib/mediawiki/images/shell.php", "SECRET");
        site.write("/var/lib/mediawiki/cache/page.html", "SECRET");
        site.assertPrivate(
                "/images/shell.php",
                "/cache/page.html",
                "/includes/Setup.php",
                "/languages/i18n/en.json",
                "/maintenance/update.php",
                "/maintenance/tables.json",
                "/vendor/composer/installed.json");
        assertThat(site.get("/LocalSettings.php").body()).doesNotContain("wgSecretKey");
        for (String title : List.of("Index.php", "Node.js", ".NET")) {
            assertThat(site.get("/wiki/" + title).body()).contains("<title>" + title + " - Scrimping");
        }
    }
}
