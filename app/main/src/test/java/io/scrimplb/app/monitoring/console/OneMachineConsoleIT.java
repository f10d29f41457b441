package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console of a single machine with one application file and a certificate, in a real browser. */
class OneMachineConsoleIT {
    private static final String CLUSTER_TERMS = "(?i)\\b(member|cluster|announc|offer|tunnel)";

    private static final String DIARY = """
            # My diary.
            port: %d
            domains: diary.test # For now.
            listen-port: %d
            filters:
              # No frames.
              - headers: {response: {set: {X-Frame-Options: DENY}}}
            """;

    private static final String DRIVE = """
            port: %d
            domains: [drive.test, a.test]
            listen-port: %d
            password: "anna:$2b$10$MHwuKJ1bV8E0yRr3Xc0uNeQ0W0G3v6m2rN4o7bqk9T1sYx5dLzA2S"
            body-bytes: 512m
            error-pages: {502: "<h1>Back\\nsoon</h1>"}
            hsts: {max-age: 365d}
            rate-limit: {requests: 100}
            filters:
              - when: {paths: /api, headers: {X-Key: sesame}}
                headers: {request: {set: {X-Token: sesame}}}
            """;

    @TempDir
    Path directory;

    private final int httpsPort = RefusingAddress.portForLater();

    /** The only journey of the gate that needs a browser. */
    @Test
    @Tag(Part.SLOW)
    void theApplicationPageShowsSettingsOriginAndCertificateAndAnEditKeepsTheComments() throws Exception {
        Path file = Files.createDirectory(directory.resolve("apps.d")).resolve("diary.yaml");
        try (ConsoleCluster machine = startMachine(file.getParent());
                Browser browser = Browser.start()) {
            String text = DIARY.formatted(machine.application(), httpsPort);
            Files.writeString(file, text);
            machine.logIn(browser);
            assertShowsWithoutClusterTerms(browser, "#applications", "diary.test");

            browser.open(machine.url() + "#/apps/diary");
            browser.awaitText("#settings", file.toString());
            browser.awaitText("#settings", "Valid until");
            browser.press("Edit");
            assertShowsWithoutClusterTerms(browser, ".editor", "Equivalent YAML");
            browser.type("[name=allow]", "192.0.2.0/24");
            browser.press("Save");

            browser.awaitText("#settings", "192.0.2.0/24");
            browser.picture("one-machine");
            assertThat(file).hasContent(text + "allow: [192.0.2.0/24]\n");
            assertThat(browser.text("#settings"))
                    .contains("Only from", "X-Frame-Options")
                    .doesNotContain("filters[");
            browser.click("#settings summary");
            assertShowsWithoutClusterTerms(browser, "#settings", "Until the response begins");
            browser.click("nav a[href='#/machines']");
            assertShowsWithoutClusterTerms(browser, "#machines", "This machine");

            machine.join("blog", "1.0.0");
            Browser.until("the backend shares the row of the load balancer", () -> {
                String rows = browser.text("#machines");
                return rows.contains("blog") && !rows.contains("Backend");
            });

            browser.open(machine.url() + "#/apps/blog");
            browser.awaitText("#settings", "defined on ");
            assertThat(browser.text("#settings")).doesNotContainPattern("defined on \\S+-[0-9a-f]{8}\\b");
            assertThat(browser.errors()).noneMatch(error -> error.contains("Uncaught"));
        }
    }

    @Test
    @Tag(Part.BROWSERS)
    void aUserFindsOutWhyASiteIsClosedAndReopensIt() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        try (ConsoleCluster machine = startMachine(applications);
                Browser browser = Browser.start()) {
            String open = DIARY.formatted(machine.application(), httpsPort);
            Path old = Files.writeString(applications.resolve("diary.yaml"), open + "allow: 192.0.2.0/24\n");
            machine.logIn(browser);
            browser.awaitText("#applications", "diary.test");

            Files.delete(old);
            Files.writeString(applications.resolve("journal.yaml"), open);
            browser.awaitText("#closed-routes", "an allow list (192.0.2.0/24)");
            browser.press("Reopen without this protection…");
            browser.awaitText("dialog[open]", "becomes public");
            browser.press("Reopen");

            Browser.until("no route is closed", () -> !browser.text("body").contains("Closed routes"));
            browser.awaitText("#applications", "diary.test");
            assertThat(browser.errors()).allMatch(error -> error.contains("401"));
        }
    }

    @Test
    @Tag(Part.BROWSERS)
    void aSiteWithoutItsCertificateHasAWarningAndItsPageGivesTheReason() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        try (ConsoleCluster machine = startMachine(applications);
                Browser browser = Browser.start()) {
            String covered = DIARY.formatted(machine.application(), httpsPort);
            Path file = Files.writeString(
                    applications.resolve("diary.yaml"), covered.replace("diary.test", "diary.example.org"));
            machine.logIn(browser);

            browser.awaitText("#applications tr:has(.mark.warning)", "No certificate");
            browser.click("#applications .note a");
            browser.awaitText(".hero.warning", "No certificate covers diary.example.org");

            Files.writeString(file, covered);
            browser.awaitText("#settings", "diary.yaml");
            browser.awaitText(".hero", "diary.test");
            browser.awaitText("#settings", "Valid until");
            assertThat(browser.text(".hero")).doesNotContain("no valid certificate");
        }
    }

    @Test
    @Tag(Part.BROWSERS)
    void everyPageCallsASiteByItsFirstDomainEvenAfterItIsGone() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        try (ConsoleCluster machine = startMachine(applications);
                Browser browser = Browser.start()) {
            machine.logIn(browser);
            Browser.until("events are recorded", () -> {
                browser.open(machine.url() + "#/events");
                return browser.text("#events").contains("started");
            });
            Path file = applications.resolve("cloud.yaml");
            Files.writeString(file, DRIVE.formatted(machine.application(), httpsPort));
            browser.awaitText("#events", "drive.test has appeared");

            for (String page : List.of("", "machines", "requests?application=cloud")) {
                browser.open(machine.url() + "#/" + page);
                browser.awaitText("main", "drive.test");
                assertThat(browser.text("main")).doesNotContain("cloud");
            }
            browser.open(machine.url() + "#/apps/cloud/edit");
            browser.awaitText("h1", "Edit drive.test");
            Browser.until(
                    "the tab has the domain",
                    () -> String.valueOf(browser.run("return document.title")).startsWith("drive.test"));
            browser.type("[name=domains]", "www.test, drive.test, a.test");
            browser.press("Save");
            browser.awaitText(".hero h1", "www.test");
            browser.press("Take offline");
            browser.awaitText("dialog[open]", "Take www.test offline?");

            Files.writeString(applications.resolve("files.yaml"), "{port: 1, domains: b.test, listen-port: 1}");
            browser.open(machine.url() + "#/problems");
            browser.awaitText("#problems", "b.test is not served");

            Files.delete(file);
            browser.open(machine.url() + "#/events?filter=www.test");
            browser.awaitText("#events", "www.test is gone");
        }
    }

    @Test
    @Tag(Part.BROWSERS)
    void theSettingsOfASiteAreInPlainWordsAndWithoutSecrets() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps.d"));
        try (ConsoleCluster machine = startMachine(applications);
                Browser browser = Browser.start()) {
            Files.writeString(applications.resolve("cloud.yaml"), DRIVE.formatted(machine.application(), httpsPort));
            machine.logIn(browser);
            browser.open(machine.url() + "#/apps/cloud");
            browser.awaitText("#settings", "anna");
            browser.click("#defaults summary");
            browser.awaitText("#defaults", "Balancing");

            assertThat(browser.text("#settings"))
                    .contains("Largest upload", "512 MB", "Back soon", "365 days", "Per: 1 second", "X-Token")
                    .doesNotContain("***", "sesame", "$2b$", "body-bytes", "max-", "true", "false", "[");
            assertThat(browser.barriers()).isEmpty();
        }
    }

    private static void assertShowsWithoutClusterTerms(Browser browser, String css, String text) {
        browser.awaitText(css, text);
        assertThat(browser.text("body")).doesNotContainPattern(CLUSTER_TERMS);
    }

    private ConsoleCluster startMachine(Path applications) throws Exception {
        Path chain = directory.resolve("chain.pem");
        Path key = directory.resolve("key.pem");
        TestCertificateAuthority.root("Test CA").issue("diary.test").write(chain, key);
        return new ConsoleCluster(directory, config -> {
            config.putObject("backend-config").put("application-config-dir", applications.toString());
            config.withArray("/load-balancer-config/allowed-listen-ports").add("1024-65535");
            config.withArray("/load-balancer-config/certificates")
                    .addObject()
                    .put("chain", chain.toString())
                    .put("key", key.toString());
        });
    }
}
