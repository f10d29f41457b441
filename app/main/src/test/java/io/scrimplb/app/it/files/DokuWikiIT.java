package io.scrimplb.app.it.files;

import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Uses Debian's DokuWiki in a browser. Its templates and plugins are behind links to another directory. */
@Tag(Part.BROWSERS)
class DokuWikiIT {

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aUserWritesAPageWithAnUploadedPictureAndPrivateFilesAreNotServed() throws Exception {
        RecipeSite site = new RecipeSite(rig, directory, "DokuWiki", "dokuwiki");
        site.run("""
                hash=$(php -r 'echo password_hash("%s", PASSWORD_BCRYPT);')
                echo "anna:$hash:Anna:anna@example.com:user" >>/etc/dokuwiki/users.auth.php
                """.formatted(RecipeSite.PASSWORD));
        // With this setting, the name of a page or picture arrives in PATH_INFO.
        site.write("/etc/dokuwiki/local.protected.php", "<?php $conf['userewrite'] = 2;");
        site.startPhp();
        site.startBalancer();
        Browser browser = site.startBrowser();

        browser.open(site.url("/"));
        browser.click("#dokuwiki__usertools .login a");
        browser.type("#dw__login [name=u]", "anna");
        browser.type("#dw__login [name=p]", RecipeSite.PASSWORD);
        browser.click("#dw__login [type=submit]");
        browser.awaitText("#dokuwiki__usertools", "Anna");

        browser.open(site.url("/lib/exe/mediamanager.php"));
        browser.choose(".qq-upload-button input", site.picture());
        browser.click("#mediamanager__upload_button");
        browser.awaitText(".qq-upload-success", "noise.png");

        browser.open(site.url("/doku.php/notes:сервер?do=edit"));
        browser.type("#wiki__text", "Small servers are enough. {{:noise.png}}");
        browser.click("#edbtn__save");
        site.assertIsUploadedPicture(browser, RecipeSite.awaitPicture(browser, "/fetch.php/noise.png"));
        browser.awaitText(".page", "Small servers are enough.");
        browser.awaitText(".pageId", "notes:сервер");

        RecipeSite.assertNoErrors(browser);
        site.assertPrivate(
                "/.htaccess.dist",
                "/VERSION",
                "/bin/indexer.php",
                "/inc/init.php",
                "/inc/lang/en/login.txt",
                "/vendor/autoload.php",
                "/conf/users.auth.php",
                "/data/media/noise.png",
                "/lib/tpl/../../data/media/noise.png",
                "/lib/tpl/..%2f..%2fdata/media/noise.png");
    }
}
