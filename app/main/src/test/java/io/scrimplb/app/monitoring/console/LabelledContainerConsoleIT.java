package io.scrimplb.app.monitoring.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The form shows the protection that labels set, and changes it. */
@Tag(Part.BROWSERS)
class LabelledContainerConsoleIT {
    /** The hash of "secret". */
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    @Test
    void aUserIsAddedToThoseOfTheLabelAndTheListCanBeEmptied(@TempDir Path directory) throws Exception {
        try (ScriptedEngine engine = new ScriptedEngine(directory)) {
            engine.listen();
            try (ConsoleCluster machine = new ConsoleCluster(
                            directory,
                            config -> config.withObject("/load-balancer-config/docker")
                                    .put("socket", "unix:" + engine.socket()));
                    Browser browser = Browser.start()) {
                engine.run(ScriptedEngine.container(
                        "wiki",
                        "127.0.0.1",
                        machine.application(),
                        "scrimp.domains=wiki.test",
                        "scrimp.allow=127.0.0.0/8",
                        "scrimp.password=anna:" + HASH));
                machine.logIn(browser);
                browser.awaitText("#applications", "wiki.test");
                browser.open(machine.url() + "#/apps/wiki");

                browser.press("Edit");
                browser.press("Add a user");
                assertThat(browser.run("return document.querySelector('[name=allow]').value"))
                        .isEqualTo("127.0.0.0/8");
                browser.type(".entry + .entry [name=user-name]", "bob");
                browser.type(".entry + .entry [name=user-password]", "open sesame");
                browser.picture("labelled-container");
                browser.press("Save");
                browser.awaitText("#settings", "bob");
                browser.picture("labelled-container-saved");

                assertThat(browser.text("#settings"))
                        .contains("set in the console")
                        .doesNotContain("applications/");
                assertThat(status(machine, "anna:secret")).isEqualTo(200);
                assertThat(status(machine, "bob:open sesame")).isEqualTo(200);
                assertThat(status(machine, "bob:secret")).isEqualTo(401);
                assertThat(machine.send("GET", "config/applications/wiki", "")).doesNotContain("allow");

                browser.press("Edit");
                browser.press("Remove the user anna");
                browser.press("Save");
                browser.awaitText("#settings", "bob");
                assertThat(status(machine, "anna:secret")).isEqualTo(401);
                assertThat(status(machine, "bob:open sesame")).isEqualTo(200);

                browser.press("Edit");
                browser.click("[name=login][value=none]");
                browser.press("Save");
                browser.awaitText("#settings", "127.0.0.0/8");
                assertThat(machine.request("wiki", "/")).isEqualTo(200);
            }
        }
    }

    private static int status(ConsoleCluster machine, String login) throws IOException {
        String encoded = Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8));
        return Integer.parseInt(machine.response("wiki", "/", "Authorization: Basic " + encoded + "\r\n")
                .substring(9, 12));
    }
}
