package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Turning the cache on in the console, seeing what it does, and purging it. */
@Tag(Part.BROWSERS)
class CacheConsoleIT {
    private static ConsoleCluster machine;
    private static Browser browser;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        machine = new ConsoleCluster(directory);
        browser = Browser.start();
        machine.logIn(browser);
        browser.size(360, 640, true);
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

    private static void assertUsableOnAPhone(String picture) throws IOException {
        browser.picture(picture);
        assertThat((Long) browser.run("return document.documentElement.scrollWidth"))
                .isLessThanOrEqualTo(360);
        assertThat(browser.barriers()).isEmpty();
    }

    private static void edit(String name) {
        browser.open(machine.url() + "#/apps/" + name);
        browser.awaitText("h1", name + ".test");
        browser.press("Edit");
        browser.awaitText("#more", "More settings");
        browser.run("document.querySelector('#more').open = true");
    }

    private static void awaitNoCache() {
        browser.awaitText("#settings", "Name in commands");
        Browser.until("the card is gone", () -> !browser.text("main").contains("Objects"));
    }

    @Test
    void theKeyboardTurnsTheCacheOnAndOff() throws Exception {
        machine.add("notes");
        edit("notes");
        browser.run("document.querySelector('[name=cache]:checked').focus()");
        browser.keys(Keys.ARROW_RIGHT, Keys.ARROW_RIGHT);
        browser.awaitText("#more", "Lifetime");
        assertUsableOnAPhone("cache-form-phone");

        browser.type("[name=cacheLifetime]", "soon");
        browser.keys(Keys.ENTER);
        browser.awaitText("form", "such as 5s");
        browser.type("[name=cacheLifetime]", "10m");
        browser.keys(Keys.ENTER);
        browser.awaitText("#cache", "None yet");
        assertThat(machine.send("GET", "config/static-backends/notes", "")).containsPattern("\"cache\": ?\"10m\"");

        edit("notes");
        assertThat(browser.run("return document.querySelector('[name=cacheLifetime]').value"))
                .isEqualTo("10m");
        browser.click("[name=cache][value=off]");
        browser.press("Save");
        awaitNoCache();
    }

    @Test
    void aCacheThatIsOnElsewhereIsNotShownAsOffAndCanBeTurnedOff() throws Exception {
        machine.send(
                "PUT",
                "announcements/wiki?lease=10m",
                "{\"application-port\": " + machine.application() + ", \"domains\": [\"wiki.test\"], \"cache\": true}");
        browser.open(machine.url() + "#/apps/wiki");
        browser.awaitText("#cache", "Objects");

        edit("wiki");
        assertThat(browser.text("[name=cache]:checked + span")).isEqualTo("As set elsewhere");
        browser.click("[name=cache][value=off]");
        browser.press("Save");

        awaitNoCache();
        assertThat(machine.send("GET", "cache?application=wiki", "")).contains("\"cache\":[]");
    }

    @Test
    void thePageShowsHitsAndReasonsAndPurges() throws Exception {
        machine.add("blog");
        machine.send("PATCH", "config/static-backends/blog", "{\"cache\": \"1h\"}");
        Waiting.until("it is cached", () -> machine.response("blog", "/", "").contains("hit"));
        machine.response("blog", "/mine", "Authorization: Bearer x\r\n");
        browser.open(machine.url() + "#/apps/blog");
        browser.awaitText("#cache", "The request has credentials or a login");
        assertThat(browser.text("#cache"))
                .containsPattern("Hits\\s+[1-9]\\d?.%")
                .containsPattern("Objects\\s+1");
        browser.awaitText("h1", "blog.test");
        browser.run("document.querySelector('#cache').scrollIntoView({block: 'center'})");
        assertUsableOnAPhone("cache-phone");

        browser.tabTo("Purge");
        browser.keys(Keys.ENTER);
        browser.awaitText("dialog", "Purge the cache of blog.test?");
        assertThat(browser.barriers()).isEmpty();
        browser.keys(Keys.ENTER);
        browser.awaitText("#notice", "Purged the cache of blog: 1 object");
        browser.awaitText("#cache", "Objects\n0");

        browser.tabTo("The request has credentials");
        browser.keys(Keys.ENTER);
        browser.awaitText("#narrowing", "Cache: not stored: credentials");
        browser.awaitText("#requests", "not stored: credentials");
        assertThat(browser.text("#requests")).contains("/mine").doesNotContain("hit");
        assertUsableOnAPhone("cache-requests-phone");
        browser.tabTo("GET blog.test");
        browser.keys(Keys.ENTER);
        browser.awaitText("dialog", "The request has credentials or a login");
        browser.keys(Keys.ESCAPE);
    }
}
