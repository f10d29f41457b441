package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.main.demo.Demo;
import io.scrimplb.testing.Part;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The console at an admin address without an admin-token. */
@Tag(Part.BROWSERS)
class DemoConsoleIT {
    @Test
    void aLocalUserMustLogInAndTheLinkOfTheDemoMakesAnOperator() throws Exception {
        StringWriter said = new StringWriter();
        try (Browser browser = Browser.start();
                Demo demo = Demo.start(0, 0, new PrintWriter(said))) {
            Matcher link = Pattern.compile("console +((http\\S+)#\\S+)").matcher(said.toString());
            assertThat(link.find()).isTrue();

            browser.open(link.group(2));
            browser.awaitText("#login", "scrimp console");

            browser.open(link.group(1));
            browser.awaitText("footer", "Logged in. You can make changes.");

            browser.open(link.group(2) + "#/apps/jobs");
            browser.awaitText("#endpoints", "8-cores-2-GB");
            browser.awaitText("#endpoints", "of 8 cores");
            browser.awaitText("#endpoints", "of 2 GB");
            String before = browser.text("#endpoints .gauge");
            Browser.until(
                    "the load changes", () -> !browser.text("#endpoints .gauge").equals(before));
            browser.awaitText("#settings", "3 API announcements");
            assertThat(browser.text("#settings")).doesNotContain("jobs@");
            assertThat(browser.barriers()).isEmpty();
            browser.picture("drf");

            browser.press("Balancing");
            browser.click("[name=policy] [value=random]");
            browser.press("Change balancing");
            browser.awaitText("#endpoints", "Share");
            assertThat(browser.text("#endpoints")).doesNotContain("CPU");
        }
    }
}
