package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Finding out in the console who has troubled a site, after the load balancer was restarted. */
@Tag(Part.BROWSERS)
class RequestHistoryConsoleIT {
    private static final String CRAWLER = "<img src=x onerror=alert(1)> Crawler/" + "9".repeat(150);

    private static ConsoleCluster machine;
    private static Browser browser;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        try (ConsoleCluster before = new ConsoleCluster(directory, RequestHistoryConsoleIT::trustLoopback)) {
            before.add("blog");
            Waiting.until("it is served", () -> before.request("blog", "/") == 200);
            for (int i = 0; i < 30; i++) {
                before.response(
                        "blog",
                        "/broken-search?q=secret",
                        "User-Agent: " + CRAWLER + "\r\nX-Forwarded-For: 203.0.113.7\r\n");
                before.response("blog", "/page-" + i, "Referer: https://news.test/item?id=secret\r\n");
            }
        }
        machine = new ConsoleCluster(directory, RequestHistoryConsoleIT::trustLoopback);
        browser = Browser.start();
        machine.logIn(browser);
    }

    private static void trustLoopback(ObjectNode config) {
        config.withArray("/load-balancer-config/trusted-proxies").add("127.0.0.1");
    }

    @BeforeEach
    void openThePage() {
        browser.open(machine.url() + "#/events");
        browser.open(machine.url() + "#/requests?application=blog");
        browser.awaitText("#top-path", "/page-");
    }

    @AfterEach
    void noScriptHasFailed() {
        browser.size(1280, 1000, false);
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

    @Test
    void theKeyboardLeadsFromAUserAgentToItsRequestsAndToABan() throws Exception {
        assertThat(browser.text("main"))
                .contains(CRAWLER, "https://news.test/item")
                .doesNotContain("secret");
        assertThat(browser.run("return document.querySelectorAll('main img').length"))
                .isEqualTo(0L);
        browser.picture("request-history");

        browser.tabTo("<img src=x");
        browser.keys(Keys.ENTER);
        Browser.until("it is narrowed", () -> !(browser.text("#top") + browser.text("#requests")).contains("/page-"));
        assertThat(browser.text("#top-path")).contains("/broken-search", "30 requests, 30 failed");

        browser.tabTo("Ban 203.0.113.7");
        browser.keys(Keys.ENTER);
        browser.awaitText("dialog", "Ban clients");
        browser.keys(Keys.ENTER);
        browser.awaitText("#notice", "Banned 203.0.113.7");

        browser.tabTo("Remove User agent");
        browser.keys(Keys.ENTER);
        browser.awaitText("#top-path", "/page-");
    }

    @Test
    void theKeyboardZoomsIntoTheChart() {
        browser.run("document.querySelector('#traffic .chart').focus()");
        browser.keys(Keys.ARROW_LEFT);
        browser.awaitText("#traffic figcaption", " to ");
        browser.keys(Keys.ENTER);

        browser.awaitText("#selection", "From");
        browser.run("document.activeElement.blur()");
        browser.awaitText("#traffic figcaption", "Each bar is 1 minute");
    }

    @Test
    void thePageFitsAPhoneAndHasNoBarriers() throws Exception {
        assertThat(browser.text("#events")).contains("blog");
        assertThat(browser.barriers()).isEmpty();

        browser.size(360, 640, true);
        browser.click("#top-user-agent a");
        browser.click("[name=Period][value=other]");
        browser.awaitText("#selection", "From");
        browser.awaitText("#traffic figcaption", "Each bar is 1 minute");
        browser.picture("request-history-phone");

        assertThat((Long) browser.run("return document.documentElement.scrollWidth"))
                .isLessThanOrEqualTo(360);
        assertThat(browser.barriers()).isEmpty();
    }
}
