package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.Json;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The console in the hands of a user who clicks twice, leaves pages half done, and reads no manual. */
@Tag(Part.BROWSERS)
class ConsoleHabitsIT {
    private static ConsoleCluster machine;
    private static Browser browser;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        machine = new ConsoleCluster(directory, config -> {
            config.remove("open-cluster");
            config.put("cluster-secret", ClusterSecret.generate().reveal());
        });
        machine.add("blog");
        machine.add("shop");
        browser = Browser.start();
        logIn();
    }

    private static void logIn() throws Exception {
        browser.open(
                Json.parse(machine.send("POST", "tickets", "{}")).path("url").asText());
        browser.awaitText("#applications", "shop.test");
    }

    @AfterEach
    void noScriptHasFailed() {
        assertThat(browser.errors()).noneMatch(error -> error.contains("Uncaught"));
    }

    @AfterAll
    static void stop() throws Exception {
        try (ConsoleCluster closed = machine) {
            if (browser != null) {
                browser.close();
            }
        }
    }

    private static void go(String page) {
        browser.open(machine.url() + "#/" + page);
    }

    @Test
    void aTokenIsCreatedAndRevokedByItsName() throws Exception {
        go("tokens");
        browser.awaitText("#tokens", "Chrome on Linux");
        browser.awaitText("#tokens", "in use here");

        browser.press("Create a token");
        browser.type("[name=name]", "my token");
        browser.keys(Keys.ENTER);
        browser.awaitText("dialog [role=alert]", "letters, digits");
        browser.type("[name=name]", "prometheus");
        browser.keys(Keys.ENTER, Keys.ENTER);
        browser.awaitText("#token", "scrimp-");
        assertThat(browser.barriers()).isEmpty();
        browser.picture("token");
        browser.press("Close");

        browser.press("Revoke prometheus");
        browser.press("Revoke");
        browser.awaitText("#notice", "Revoked prometheus");
        assertThat(machine.send("GET", "tokens", "")).doesNotContain("prometheus");
    }

    @Test
    void aDoubleClickActsOnce() throws Exception {
        go("machines/add");
        browser.type("[name=name]", "twice");
        browser.doubleClick("#add-machine button.main");
        browser.awaitText("#command", "--join");
        assertThat(machine.send("GET", "tokens", "")).containsOnlyOnce("twice");

        go("apps/blog");
        browser.doubleClick(".hero button.error");
        browser.awaitText("dialog", "Remove blog.test?");
        assertThat(browser.run("return document.querySelectorAll('dialog').length"))
                .isEqualTo(1L);
        browser.press("Cancel");
        assertThat(machine.request("blog", "/")).isEqualTo(200);
    }

    @Test
    void theWaitForAMachineEndsWithItsInvitation() {
        go("machines");
        browser.press("Add a machine");
        browser.run("const now = window.realNow = Date.now; Date.now = () => now() + 2 * 3600e3");

        browser.press("Show the command");

        browser.awaitText("#add-machine", "The invitation has expired");
        browser.run("Date.now = window.realNow");
    }

    @Test
    void unsavedYamlIsLostOnlyAfterAQuestion() {
        go("apps/blog");
        browser.press("Edit YAML");
        browser.type("textarea", "weight:5\ndomains: blog.test\n");
        browser.awaitText("#verdict", "a space is missing after ':'");
        assertThat(browser.text("#verdict")).startsWith("Line 1");

        browser.click("nav [href='#/bans']");
        browser.press("Cancel");
        browser.run("history.back()");
        browser.awaitText("dialog", "Discard your changes?");
        browser.press("Cancel");
        browser.press("Log out");
        browser.press("Cancel");
        assertThat((String) browser.run("return location.hash + document.querySelector('textarea').value"))
                .startsWith("#/apps/blog/yamlweight:5");

        browser.click("nav [href='#/bans']");
        browser.press("Discard");
        browser.awaitText("h1", "Bans");
    }

    @Test
    void unsavedYamlOutlastsTheEndOfTheSession() throws Exception {
        go("apps/shop/yaml");
        browser.type("textarea", "# not saved yet");
        machine.send("POST", "revocations", "{\"name\": \"Chrome on Linux\"}");
        browser.awaitText("#login", "The session has ended");

        logIn();
        go("apps/shop/yaml");

        browser.awaitText(".source", "# not saved yet");
        browser.press("Cancel");
        browser.press("Discard");
        browser.awaitText("#settings", "shop");
    }

    @Test
    void theListOfApplicationsIsWholeAsSoonAsItReturns() {
        go("bans");
        browser.awaitText("h1", "Bans");
        browser.run("performance.clearResourceTimings()");
        Browser.until(
                "the overview has been read on this page",
                () -> Boolean.TRUE.equals(
                        browser.run(
                                "return performance.getEntriesByType('resource').some(({ name }) => name.includes('overview'))")));

        Object rows = browser.run("""
                return new Promise(resolve => {
                  new MutationObserver(() => {
                    const rows = document.querySelectorAll('#applications tbody tr:not(.note)').length;
                    if (rows) resolve(rows);
                  }).observe(document.body, { childList: true, subtree: true });
                  location.hash = '#/';
                });""");

        assertThat(rows).isEqualTo(2L);
    }

    @Test
    void thePausedRequestsFollowANewFilter() throws Exception {
        machine.request("blog", "/first");
        machine.request("shop", "/second");
        go("requests");
        browser.awaitText("#requests", "/second");
        browser.press("Pause");

        browser.type("#filter", "first");

        Browser.until("only the match is left", () -> !browser.text("#requests").contains("/second"));
        assertThat(browser.text("#requests")).contains("/first", "Resume");
    }

    @Test
    void drainingTheLastInstanceNamesTheSite() throws Exception {
        go("apps/shop");
        browser.press("Drain");
        browser.awaitText("dialog", "out of service?");
        assertThat(browser.text("dialog")).doesNotContain("will go down");
        browser.press("Take out of service");
        browser.awaitText("#endpoints", "Draining");

        browser.press("Drain");

        browser.awaitText("dialog", "shop.test will go down");
        browser.press("Cancel");
    }
}
