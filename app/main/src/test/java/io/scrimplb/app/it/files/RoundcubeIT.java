package io.scrimplb.app.it.files;

import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.app.monitoring.console.Browser;
import io.scrimplb.testing.Part;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Uses Debian's Roundcube with Dovecot in a browser. Its scripts and styles are behind chains of links. */
@Tag(Part.BROWSERS)
class RoundcubeIT {

    private static final String DOVECOT = """
            protocols = imap
            listen = 127.0.0.1
            ssl = no
            log_path = /run/dovecot.log
            mail_location = maildir:~/Maildir
            passdb {
              driver = passwd-file
              args = /run/mail-users
            }
            userdb {
              driver = static
              args = uid=nobody gid=nogroup home=/srv/mail
            }
            service imap-login {
              inet_listener imap {
                port = %d
              }
            }
            """;

    private static final String INSTALL = """
            install -d -o nobody /srv/mail
            install -d -o www-data /srv/db
            cat >>/etc/roundcube/config.inc.php <<'END'
            $config['db_dsnw'] = 'sqlite:////srv/db/roundcube?mode=0640';
            $config['imap_host'] = '127.0.0.1:%d';
            $config['create_default_folders'] = true;
            END
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    @Test
    void aUserSavesAndReadsAMessageWithAnAttachmentAndPrivateFilesAreNotServed() throws Exception {
        RecipeSite site = new RecipeSite(rig, directory, "Roundcube", "roundcube-core", "php-sqlite3", "dovecot-imapd");
        int imapPort = Ports.any();
        site.run(INSTALL.formatted(imapPort));
        site.write("/run/mail-users", "anna@example.com:{PLAIN}" + RecipeSite.PASSWORD + "\n");
        site.write("/run/dovecot.conf", DOVECOT.formatted(imapPort));
        site.start("dovecot -F -c /run/dovecot.conf");
        Waiting.until("Dovecot has started", () -> Files.exists(site.file("/run/dovecot/master.pid")));
        site.startPhp();
        site.startBalancer();
        Browser browser = site.startBrowser();

        browser.open(site.url("/"));
        browser.type("#rcmloginuser", "anna@example.com");
        browser.type("#rcmloginpwd", RecipeSite.PASSWORD);
        browser.click("#rcmloginsubmit");
        browser.awaitText("#mailboxlist", "Drafts");

        browser.open(site.url("/?_task=mail&_action=compose"));
        browser.type("#compose-subject", "Scrimping");
        browser.type("#composebody", "Small servers are enough.");
        browser.choose("#uploadformInput", site.picture());
        browser.awaitText("#attachment-list a.filename", "noise.png");
        browser.click("a.save.draft");
        Waiting.until("the draft is saved", () -> "1".equals(browser.run("return String(rcmail.env.draft_id)")));

        String message = site.url("/?_task=mail&_mbox=Drafts&_uid=1");
        browser.open(message + "&_action=show");
        browser.awaitText("#messagebody", "Small servers are enough.");
        RecipeSite.awaitPicture(browser, "_part=2");
        site.assertIsUploadedPicture(browser, message + "&_action=get&_part=2");

        RecipeSite.assertNoErrors(browser);
        site.write("/var/log/roundcube/errors.log", "SECRET");
        site.write("/var/lib/roundcube/temp/attachment", "SECRET");
        site.assertPrivate(
                "/.htaccess",
                "/config/config.inc.php",
                "/logs/errors.log",
                "/temp/attachment",
                "/skins/../temp/attachment",
                "/skins/..%2ftemp/attachment",
                "/SQL/sqlite.initial.sql",
                "/installer/",
                "/program/include/iniset.php",
                "/plugins/jqueryui/config.inc.php",
                "/plugins/jqueryui/jqueryui.php");
    }
}
