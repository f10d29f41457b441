package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.testing.Part;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Another load balancer would take a shared loopback address for one of its own ports. */
@Tag(Part.BROWSERS)
class LocalAddressConsoleIT {
    @Test
    void aLoopbackAddressIsSavedAsAnApplicationOfThisMachine(@TempDir Path directory) throws Exception {
        try (ConsoleCluster machine = new ConsoleCluster(directory, config -> {});
                Browser browser = Browser.start()) {
            String loopback = "127.0.0.1:" + machine.application();
            machine.send(
                    "PUT", "config/static-backends/old", "{\"address\": \"192.0.2.1:80\", \"domains\": \"old.test\"}");
            browser.open(machine.url());
            browser.click("summary");
            browser.type("[name=token]", ConsoleCluster.TOKEN);
            browser.keys(Keys.ENTER);
            browser.awaitText("#applications", "old.test");

            browser.open(machine.url() + "#/add");
            browser.click("[name=place][value=address]");
            browser.type("[name=name]", "notes");
            browser.type("[name=domains]", "notes.test");
            browser.type("[name=target]", loopback);
            browser.keys(Keys.ENTER);
            browser.awaitText(".hero", "notes.test");
            assertThat(machine.send("GET", "local-applications/notes", "")).contains("notes.yaml");
            assertThat(machine.request("notes", "/")).isEqualTo(200);

            browser.open(machine.url() + "#/apps/old");
            browser.awaitText(".hero", "old.test");
            browser.press("Edit");
            browser.type("[name=target]", loopback);
            browser.press("Save");
            browser.awaitText(".hero", "old.test");
            assertThat(machine.send("GET", "local-applications/old", "")).contains("old.yaml");
            assertThat(machine.request("old", "/")).isEqualTo(200);

            browser.press("Edit");
            browser.type("[name=target]", loopback + ", 192.0.2.2:80");
            browser.press("Save");
            browser.awaitText(".hero", "old.test");
            assertThat(machine.send("GET", "local-applications/old", "")).contains(loopback, "192.0.2.2:80");
        }
    }
}
