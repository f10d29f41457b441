package io.scrimplb.app.monitoring.console;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.testing.Part;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The console shows what is inherited or closed, and opens it in one act. The tests share one machine. */
@Tag(Part.BROWSERS)
class ProtectionConsoleIT {
    private static final String USER = "anna:$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    @TempDir
    static Path directory;

    @AutoClose
    private static Browser browser;

    @AutoClose
    private static ScriptedEngine engine;

    @AutoClose
    private static ConsoleCluster machine;

    private static Path applications;

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start();
        applications = Files.createDirectory(directory.resolve("apps.d"));
        engine = new ScriptedEngine(directory);
        engine.listen();
        machine = new ConsoleCluster(directory, config -> {
            config.putObject("backend-config").put("application-config-dir", applications.toString());
            config.withObject("/load-balancer-config/docker").put("socket", "unix:" + engine.socket());
        });
        machine.logIn(browser);
    }

    @AfterEach
    void noScriptHasFailed() {
        assertThat(browser.errors()).noneMatch(error -> error.contains("Uncaught"));
    }

    @Test
    void aPathInheritsThePasswordOfItsSiteUntilItIsMadePublic() throws Exception {
        writeFile("wiki", "password: '" + USER + "'");
        awaitStatus("wiki", "/", 401);
        go("add");
        browser.type("[name=domains]", "wiki.test/api");
        browser.click("[name=place][value=local]");
        browser.type("[name=target]", Integer.toString(machine.application()));
        browser.type("[name=name]", "api");
        browser.awaitText("form", "It inherits the protection of wiki.test.");
        browser.press("Add application");

        browser.awaitText("#settings", "Inherited protection");
        browser.picture("inherited");
        assertThat(browser.text(".hero .tags")).isEqualTo("Password");
        assertThat(machine.request("wiki", "/api")).isEqualTo(401);

        browser.press("Edit");
        browser.awaitText("form", "It inherits the protection of wiki.test.");
        browser.picture("inherited-form");
        assertThat(browser.barriers()).isEmpty();
        browser.click("[name=public]");
        browser.press("Save");
        awaitStatus("wiki", "/api", 200);
        assertThat(machine.request("wiki", "/")).isEqualTo(401);

        browser.press("Edit");
        browser.click("[name=public]");
        browser.press("Save");
        awaitStatus("wiki", "/api", 401);
    }

    @Test
    void aPasswordThatIsDeletedByHandClosesTheSiteUntilItIsMadePublic() throws Exception {
        writeFile("diary", "password: '" + USER + "'");
        awaitStatus("diary", "/", 401);
        writeFile("diary", "");
        awaitStatus("diary", "/", 503);

        go("");
        browser.awaitText("#closed-routes", "public: true");
        browser.picture("closed");
        go("apps/diary");
        browser.awaitText(".hero", "public: true");
        browser.picture("closed-application");
        assertThat(browser.text(".hero .tags")).isEqualTo("Closed");
        browser.press("Edit");
        browser.click("[name=public]");
        browser.press("Save");

        awaitStatus("diary", "/", 200);
    }

    @Test
    void aContainerThatLosesItsLabelIsClosedWithThePathBelowItUntilItIsMadePublic() throws Exception {
        int port = machine.application();
        engine.run(ScriptedEngine.container(
                "shop", "127.0.0.1", port, "scrimp.domains=shop.test", "scrimp.password=" + USER));
        engine.run(ScriptedEngine.container(
                "cart", "127.0.0.1", machine.application(), "scrimp.domains=shop.test", "scrimp.paths=/cart"));
        awaitStatus("shop", "/", 401);
        engine.run(ScriptedEngine.container("shop", "127.0.0.1", port, "scrimp.domains=shop.test"));
        awaitStatus("shop", "/", 503);

        go("apps/cart");
        browser.awaitText(".hero", "scrimp.public=true");
        browser.picture("closed-path");
        assertThat(browser.text(".hero .tags")).isEqualTo("Closed");
        go("apps/shop/edit");
        browser.click("[name=public]");
        browser.press("Save");

        awaitStatus("shop", "/", 200);
        awaitStatus("shop", "/cart", 200);
    }

    @Test
    void aNewDomainLeavesTheFormerOneClosed() throws Exception {
        writeFile("photos", "password: '" + USER + "'");
        awaitStatus("photos", "/", 401);

        go("apps/photos/edit");
        browser.type("[name=domains]", "pictures.test");
        browser.press("Save");

        awaitStatus("pictures", "/", 401);
        assertThat(machine.request("photos", "/")).isEqualTo(503);
    }

    @Test
    void thePasswordOfAFileIsRemovedInOneActAndComesBackByUndo() throws Exception {
        writeFile("notes", "password: '" + USER + "'");
        awaitStatus("notes", "/", 401);

        removePassword("notes");
        undo();
        awaitStatus("notes", "/", 401);

        go("apps/notes/yaml");
        browser.type("[name=text]", "port: " + machine.application() + Keys.ENTER + "domains: notes.test");
        browser.press("Save");
        awaitStatus("notes", "/", 200);
    }

    @Test
    void thePasswordThatTheConsoleGaveAContainerIsRemovedInOneActAndByUndo() throws Exception {
        engine.run(ScriptedEngine.container("git", "127.0.0.1", machine.application(), "scrimp.domains=git.test"));
        awaitStatus("git", "/", 200);

        addPassword("git");
        undo();
        awaitStatus("git", "/", 200);

        addPassword("git");
        removePassword("git");
    }

    @Test
    void theOnlyProtectionOfALabelStaysAndTheFormNamesTheLabelThatEndsIt() throws Exception {
        engine.run(ScriptedEngine.container(
                "vault", "127.0.0.1", machine.application(), "scrimp.domains=vault.test", "scrimp.password=" + USER));
        awaitStatus("vault", "/", 401);

        go("apps/vault/edit");
        browser.click("[name=login][value=none]");
        browser.press("Save");

        browser.awaitText("form [role=alert]", "scrimp.public=true");
        assertThat(machine.request("vault", "/")).isEqualTo(401);
    }

    private static void addPassword(String name) {
        go("apps/" + name + "/edit");
        browser.click("[name=login][value=password]");
        browser.type("[name=user-name]", "bob");
        browser.type("[name=user-password]", "open sesame");
        browser.press("Save");
        awaitStatus(name, "/", 401);
    }

    private static void removePassword(String name) {
        go("apps/" + name + "/edit");
        browser.click("[name=login][value=none]");
        browser.press("Save");
        awaitStatus(name, "/", 200);
    }

    private static void undo() {
        browser.awaitText("#notice", "were saved.");
        browser.click("#notice button");
        browser.awaitText("dialog", "Undo this change?");
        browser.press("Undo");
        browser.awaitText("#notice", "The change was undone.");
    }

    private static void writeFile(String name, String protection) throws Exception {
        Files.writeString(
                applications.resolve(name + ".yaml"),
                "port: %d\ndomains: %s.test\n%s\n".formatted(machine.application(), name, protection));
    }

    private static void awaitStatus(String name, String path, int status) {
        await().atMost(PATIENCE)
                .ignoreException(ConnectException.class)
                .untilAsserted(() -> assertThat(machine.request(name, path)).isEqualTo(status));
    }

    private static void go(String page) {
        browser.open(machine.url() + "?" + System.nanoTime() + "#/" + page);
    }
}
