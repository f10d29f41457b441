package io.scrimplb.app.monitoring.console;

import static io.scrimplb.app.main.BuiltModules.FLEET;
import static io.scrimplb.app.main.BuiltModules.assumeModules;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Ports;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Scrimp;
import io.scrimplb.app.it.rig.Site;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority.Issued;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The forms that upload a certificate, add a wildcard and invite a machine, used by keyboard in a real browser. */
@Tag(Part.BROWSERS)
class ConsoleFormsIT {
    private static final String DIALOG = "dialog[open]";

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Browser browser;

    @Test
    void aCertificateIsCheckedUploadedReplacedAndRemoved() throws Exception {
        TestCertificateAuthority authority =
                TestCertificateAuthority.root("Root").intermediate("Test CA");
        Issued shop = authority.issue("shop.example.com", "www.shop.example.com");
        Issued wildcard = authority.issue("*.example.com");
        ConsoleCluster machine = rig.closing(new ConsoleCluster(directory));
        machine.send("PUT", "config/static-backends/blog", """
                {"domains": ["blog.example.com", "shop.example.com"], "address": "127.0.0.1:%d"}""".formatted(machine.application()));
        logIn(machine.url() + "#/certificates");

        activate("Upload a certificate");
        browser.choose("[name=certificate]", Files.writeString(directory.resolve("fullchain.pem"), shop.chainPem()));
        browser.choose("[name=key]", Files.writeString(directory.resolve("other.key"), wildcard.keyPem()));
        browser.awaitText(DIALOG, "The key does not belong to the certificate");
        inspect("upload-mismatch");
        browser.choose("[name=key]", Files.writeString(directory.resolve("privkey.pem"), shop.keyPem()));
        browser.awaitText(DIALOG, "shop.example.com, www.shop.example.com");
        assertThat(browser.text(DIALOG)).contains("Valid until", "turns on HTTPS", "blog.example.com");
        inspect("upload-checked");
        activate("Upload anyway");
        browser.awaitText("#notice", "was uploaded");
        browser.awaitText("#certificates", "Uploaded");
        browser.awaitText("#certificates tr:has(.mark.warning)", "blog.example.com");
        inspect("upload-listed");

        activate("Replace…");
        activate("Paste the text");
        browser.type("textarea[name=certificate]", wildcard.chainPem());
        browser.keys(Keys.TAB, wildcard.keyPem());
        browser.awaitText(DIALOG, "does not cover www.shop.example.com");
        inspect("upload-replace");
        activate("Replace");
        browser.awaitText("#certificates", "*.example.com");
        assertThat(browser.text("#certificates")).doesNotContain("shop.example.com");
        browser.awaitNoLine("#certificates tr:has(.mark.warning)", "blog.example.com");
        browser.awaitText("#certificates [data-heading='Used by']", "blog.example.com");

        activate("Remove…");
        browser.awaitText(DIALOG, "turns off HTTPS");
        assertThat(browser.text(":focus")).isEqualTo("Cancel");
        inspect("upload-remove");
        activate("Remove");
        browser.awaitText("#certificates", "There are no certificates");
        assertThat(browser.errors()).noneMatch(error -> error.contains("Uncaught"));
    }

    @Test
    void aWildcardAtAnyProviderNeedsNoTokenAndItsRecordIsShownAndChecked() throws Exception {
        assumeModules(FLEET);
        if (!System.getProperty("user.name").equals("root")) {
            Prerequisite.missing("this test needs root for port 53");
        }
        int resolver = Ports.any();
        ConsoleCluster machine = rig.closing(new ConsoleCluster(directory, config -> {
            ObjectNode own = config.withObject("/load-balancer-config").put("listen-address", "127.0.53.9");
            own.putObject("acme")
                    .put("directory", "https://127.0.0.1:" + Ports.any() + "/dir")
                    .putObject("dns")
                    .put("provider", "built-in")
                    .put("resolvers", "127.0.0.1:" + resolver);
        }));
        logIn(machine.url() + "#/certificates");

        activate("Add a wildcard");
        browser.type("[name=domain]", "example.com");
        browser.keys(Keys.TAB, "Any");
        browser.awaitText(DIALOG, "This needs no token");
        assertThat(browser.text(DIALOG)).doesNotContain("API token");
        inspect("wildcard-delegated");
        activate("Get the certificate");
        browser.awaitText(DIALOG, "_acme-challenge.example.com. NS ns.example.com.");
        browser.awaitText(DIALOG, "cannot be checked");
        inspect("wildcard-record");
        activate("Close");
        browser.awaitText("#wildcards", "Any provider, with an NS record");

        // Stands in for a resolver that follows the new NS record.
        rig.installed(
                "dnsmasq",
                "dnsmasq-base",
                directory,
                Map.of(),
                "--no-daemon",
                "--conf-file=/dev/null",
                "--no-resolv",
                "--cache-size=0",
                "--listen-address=127.0.0.1",
                "--bind-interfaces",
                "--port=" + resolver,
                "--server=/_acme-challenge.example.com/127.0.53.9");
        activate("Check record");
        browser.awaitText(DIALOG, "the NS record leads to this load balancer");
        assertThat(browser.errors()).noneMatch(error -> error.contains("Uncaught"));
    }

    @Test
    void aContainerProposesAPublicDomainForAnInvitationAndTheFormChangesIt() throws Exception {
        Site.Balancer balancer = new Site(rig, directory)
                .balancer(
                        config -> {
                            config.put("cluster-secret", Site.SECRET).put("admin-token", ConsoleCluster.TOKEN);
                            var application = config.withArray("/load-balancer-config/static-backends")
                                    .addObject();
                            application.put("name", "blog").put("redirect", "https://example.org");
                            application
                                    .putArray("domains")
                                    .add("a.lan")
                                    .add("*.example.com")
                                    .add("blog.example.com");
                        },
                        Rig.smallJvmWith("-Dscrimp.bridged=true"));
        balancer.process().awaitLog("load balancer ready");

        String admin = "127.0.0.1:" + balancer.admin().port();
        Scrimp invite = rig.scrimp(
                        "invite",
                        "--admin-address",
                        admin,
                        "-c",
                        balancer.file().toString())
                .run();
        assertThat(invite.awaitExit()).as(invite.report()).isZero();
        assertThat(invite.report()).contains("--join scrimp-invite-", "port 9999 of blog.example.com", "Cloudflare");

        logIn("http://" + admin + "/#/machines");
        activate("Add a machine");
        browser.awaitText("#add-machine", "Cloudflare");
        assertThat(browser.run("return document.querySelector('[name=hosts]').value"))
                .isEqualTo("blog.example.com");
        inspect("invite-form");
        browser.type("[name=hosts]", "203.0.113.7");
        browser.keys(Keys.ENTER);
        browser.awaitText("#add-machine", "must be able to reach 203.0.113.7:9999");
        inspect("invite-command");

        browser.open("http://" + admin + "/#/add");
        browser.click("[name=machine] [value='(new)']");
        browser.type("[name=name]", "photos");
        browser.type("[name=domains]", "photos.test");
        browser.type("[name=target]", "3000");
        browser.type("[name=hosts]", "203.0.113.8");
        activate("Save and show the command");
        browser.awaitText("main", "must be able to reach 203.0.113.8:9999");
    }

    @Test
    void inAContainerLocalhostAsAnAddressIsAnsweredWithTheNameOfTheHost() throws Exception {
        Site.Balancer balancer = new Site(rig, directory)
                .balancer(
                        config -> config.put("admin-token", ConsoleCluster.TOKEN),
                        Rig.smallJvmWith("-Dscrimp.bridged=true"));
        balancer.process().awaitLog("load balancer ready");
        int port = Ports.any();

        logIn("http://127.0.0.1:" + balancer.admin().port() + "/#/add");
        browser.type("[name=domains]", "notes.test");
        browser.click("[name=place][value=address]");
        browser.type("[name=target]", "localhost:" + port);
        browser.keys(Keys.ENTER);

        browser.awaitText("form [role=alert]", "Host and port: Nothing listens on port " + port + " inside");
        assertThat(browser.text("form [role=alert]")).contains("host.docker.internal:" + port);
    }

    private void logIn(String url) {
        browser = rig.closing(Browser.start());
        browser.open(url);
        browser.click("summary");
        browser.type("[name=token]", ConsoleCluster.TOKEN);
        browser.keys(Keys.ENTER);
    }

    /** Moves the focus to a button or link with the Tab key, and presses Enter. */
    private void activate(String text) {
        Browser.until("the focus is on " + text, () -> {
            browser.keys(Keys.TAB);
            return String.valueOf(browser.run("return document.activeElement.closest('a, button')?.innerText"))
                    .startsWith(text);
        });
        browser.keys(Keys.ENTER);
    }

    /** Checks the page on a phone and on a desktop, and keeps pictures of both. */
    private void inspect(String name) throws IOException {
        for (int width : List.of(390, 1366)) {
            boolean phone = width < 500;
            browser.size(width, 768, phone);
            browser.preferColours(phone ? "dark" : "light");
            browser.picture(name + "-" + width);
            assertThat(browser.barriers()).as(name).isEmpty();
            assertThat((Long) browser.run("return document.documentElement.scrollWidth"))
                    .as(name)
                    .isLessThanOrEqualTo(width);
        }
    }
}
