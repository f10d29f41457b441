package io.scrimplb.app.monitoring.console;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.scrimplb.app.hosting.containers.ScriptedEngine;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** The everyday tasks with the list and the form, on the screen of a small laptop. The tests share one machine. */
@Tag(Part.BROWSERS)
class ManagingSitesIT {
    /** What a browser leaves of a screen that is 768 pixels high. */
    private static final int HEIGHT = 660;

    /** Anna's password is "secret". */
    private static final String USER = "anna:$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private static final String ANNA = "Authorization: Basic YW5uYTpzZWNyZXQ=\r\n";

    @TempDir
    static Path directory;

    @AutoClose
    private static Browser browser;

    @AutoClose
    private static ScriptedEngine engine;

    @AutoClose
    private static ConsoleCluster machine;

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start();
        browser.size(1366, HEIGHT, false);
        engine = new ScriptedEngine(directory);
        engine.listen();
        machine = new ConsoleCluster(directory, config -> {
            config.withObject("/load-balancer-config/docker").put("socket", "unix:" + engine.socket());
            var login = config.withArray("/load-balancer-config/logins").addObject();
            login.put("name", "sso").put("domains", "*.test");
            login.putObject("oidc").put("issuer", "https://127.0.0.1:1").put("client-id", "console");
        });
        machine.logIn(browser);
    }

    @AfterEach
    void noScriptHasFailedAndNoInternalWordIsShown() {
        assertThat(browser.errors()).noneMatch(error -> error.contains("Uncaught"));
        assertThat(browser.text("main")).doesNotContain("static-backends", "on static", "ejected", "Ejected");
    }

    @Test
    void aContainerIsPublishedOnOneScreenAndItsRowSaysWhereItLeads() throws Exception {
        int port = machine.application();
        engine.run(ScriptedEngine.container("nextcloud", "127.0.0.1", port));
        go("add");
        browser.click("[name=place][value=container]");
        browser.type("form input", "cloud.example.com");
        browser.click("[name=container] [value=nextcloud]");
        browser.awaitText("form", "Your email address");
        assertThat(browser.pixels("form button.main", "bottom")).isLessThanOrEqualTo(768);

        browser.type("form input", "cloud.test");
        browser.awaitNoLine("form", "Your email address");
        assertThat(browser.text("form")).contains("HTTPS: off until you run scrimp certs ca");
        assertThat(browser.pixels("form", "bottom")).isLessThanOrEqualTo(HEIGHT);
        browser.press("Add application");
        awaitStatus("cloud", 200);

        go("?filter=cloud");
        browser.awaitText("#applications tbody", "nextcloud:" + port + " on ");
        assertThat(browser.text("#applications tbody")).startsWith("cloud.test").doesNotContain("127.0.0.1");
    }

    @Test
    void thePickerMarksAContainerUntilItCanBeReached() throws Exception {
        engine.run(ScriptedEngine.container("far", "198.51.100.7", 80));
        go("add");
        browser.click("[name=place][value=container]");
        browser.click("optgroup[label^='Not reachable'] [value=far]");
        browser.awaitText(".caution", "-p 127.0.0.1::80");
        assertThat(browser.barriers()).isEmpty();

        engine.run(ScriptedEngine.container("far", "127.0.0.1", 80));
        Browser.until("the warning is gone", () -> browser.text(".caution").isEmpty());
        assertThat(browser.run("return document.querySelector('[name=container]').value"))
                .isEqualTo("far");
    }

    @Test
    void aSiteIsTakenOfflineAndPutBackFromItsRowWithTheKeyboardAlone() throws Exception {
        machine.add("shop");
        go("?filter=shop");
        browser.awaitText("#applications", "shop.test");
        browser.tabTo("Actions for shop.test");
        browser.keys(Keys.ENTER);
        browser.awaitText(".menu", "Take offline");
        assertThat(browser.barriers()).isEmpty();
        browser.keys(Keys.ESCAPE);
        browser.awaitNoLine(".menu", "Edit");

        browser.keys(Keys.ENTER, Keys.ARROW_DOWN, Keys.ARROW_DOWN, Keys.ENTER);
        browser.awaitText("dialog", "offline?");
        browser.keys(Keys.ENTER);
        awaitStatus("shop", 503);
        browser.awaitText("#applications .note", "Offline");
        assertThat(browser.text("#applications .note")).doesNotContain("until");
        Browser.until("the dialog is closed", () -> browser.text("dialog").isEmpty());

        browser.keys(Keys.ENTER, Keys.ARROW_DOWN, Keys.ARROW_DOWN, Keys.ENTER);
        browser.awaitText("dialog", "back online?");
        browser.keys(Keys.ENTER);
        awaitStatus("shop", 200);
    }

    @Test
    void theClosedRouteOfARemovedSiteIsFoldedBelowTheListUntilItIsForgotten() throws Exception {
        machine.add("stays");
        addProtected("old");
        go("");
        browser.press("Actions for old.test");
        browser.press("Remove");
        browser.press("Remove old");

        browser.awaitText("#unused-routes", "closed route");
        browser.press("Close");
        assertThat(browser.text("#unused-routes")).doesNotContain("old.test");
        assertThat(browser.pixels("#unused-routes", "top")).isGreaterThan(browser.pixels("#applications", "bottom"));
        awaitStatus("old", 503);
        browser.click("#unused-routes summary");
        browser.press("Forget http://old.test");
        browser.awaitText("dialog", "password");
        assertThat(browser.text("body")).doesNotContain("static-backends");
        browser.press("Forget");
        awaitStatus("old", 404);
    }

    @Test
    void theRemovalOfAPasswordOrOfASiteIsUndoneAndAnUndoThatExposesTheSiteWarnsFirst() throws Exception {
        machine.send(
                "POST",
                "local-applications",
                "{\"application\": \"notes=%d,notes.test\", \"settings\": {\"password\": \"%s\"}}"
                        .formatted(machine.application(), USER));
        go("apps/notes/edit");
        browser.click("[name=login][value=none]");
        browser.press("Save");
        awaitStatus("notes", 200);
        browser.awaitText("#events", "changed by admin: password removed");

        browser.click("#notice button");
        browser.awaitText("dialog", "Undo this change?");
        assertThat(browser.text("dialog")).doesNotContain("will lose");
        browser.press("Undo");
        browser.awaitText("#notice", "The change was undone.");
        awaitStatus("notes", 401);

        browser.awaitText("#events", "password added");
        browser.press("Undo: notes");
        browser.awaitText("dialog", "will lose its password");
        browser.picture("undo");
        assertThat(browser.barriers()).isEmpty();
        browser.keys(Keys.ENTER);
        Browser.until("the dialog is closed", () -> browser.text("dialog").isEmpty());
        assertThat(machine.request("notes", "/")).isEqualTo(401);

        browser.press("Remove");
        browser.press("Remove notes.test");
        browser.awaitText("#notice", "was removed.");
        awaitStatus("notes", 503);
        go("events?filter=notes");
        browser.awaitText("#events", "removed by admin");
        browser.press("Undo: notes");
        browser.awaitText("dialog", "Undo this change?");
        browser.press("Undo");
        awaitStatus("notes", 401);
        assertThat(machine.response("notes", "/", ANNA)).startsWith("HTTP/1.1 200");
    }

    @Test
    void theFormerDomainOfAProtectedSiteBecomesARedirectWithoutATerminal() throws Exception {
        addProtected("renamed");
        machine.send("PATCH", "config/static-backends/renamed", "{\"domains\": \"docs.test\"}");
        awaitStatus("renamed", 503);
        go("add");
        browser.type("[name=domains]", "renamed.test");
        browser.click("[name=place][value=redirect]");
        browser.type("[name=location]", "http://docs.test");
        browser.press("Add application");

        awaitStatus("renamed", 308);
    }

    @Test
    void removingALabelledContainerSaysWhereItIsDefinedAndOffersToTakeItOffline() throws Exception {
        engine.run(ScriptedEngine.container("git", "127.0.0.1", machine.application(), "scrimp.domains=git.test"));
        awaitStatus("git", 200);
        go("apps/git");

        browser.press("Remove");
        browser.awaitText("dialog", "container git");
        browser.press("Take offline");

        awaitStatus("git", 503);
    }

    @Test
    void theUsersAndNetworksOfAnotherSiteAreCopied() throws Exception {
        addProtected("first");
        go("add");
        browser.type("[name=domains]", "second.test");
        browser.click("[name=place][value=local]");
        browser.type("[name=target]", Integer.toString(machine.application()));

        browser.press("Copy from");
        browser.click("[name=source] [value=first]");
        browser.press("Copy");
        browser.press("Add application");

        browser.awaitText("#settings", "127.0.0.0/8");
        awaitStatus("second", 401);
        assertThat(machine.response("second", "/", ANNA)).startsWith("HTTP/1.1 200");
    }

    @Test
    void everyListKeepsItsEntriesWhenItIsCopiedOrSaved() throws Exception {
        String groups = "[\"Family Admins\",\"cn=staff,dc=example\",\"the \\\"best\\\"\"]";
        String paths = "[\"/a,b\",\"/c\"]";
        machine.add("family");
        machine.send(
                "PATCH",
                "config/static-backends/family",
                "{\"login\": {\"name\": \"sso\", \"groups\": %s}, \"paths\": %s}".formatted(groups, paths));
        machine.add("cousins");

        go("apps/family/edit");
        browser.type("[name=allow]", "127.0.0.0/8 ::1");
        browser.press("Save");
        browser.awaitText("#settings", "::1");
        assertThat(list("family", "/login/groups")).isEqualTo(groups);
        assertThat(list("family", "/paths")).isEqualTo(paths);
        assertThat(list("family", "/allow")).isEqualTo("[\"127.0.0.0/8\",\"::1\"]");

        go("apps/cousins/edit");
        browser.press("Copy from");
        browser.click("[name=source] [value=family]");
        browser.press("Copy");
        browser.press("Save");
        browser.awaitText("#settings", "::1");
        assertThat(list("cousins", "/login/groups")).isEqualTo(groups);

        go("apps/cousins/edit");
        browser.type("[name=groups]", "Old Friends, staff");
        browser.press("Save");
        browser.awaitText("#settings", "Old Friends");
        assertThat(list("cousins", "/login/groups")).isEqualTo("[\"Old Friends\",\"staff\"]");
    }

    private static String list(String application, String pointer) throws Exception {
        return new ObjectMapper()
                .readTree(machine.send("GET", "config/static-backends/" + application, ""))
                .at(pointer)
                .toString();
    }

    @Test
    void protectionIsLimitedToAPathAndCopiedWithoutThatLimit() throws Exception {
        addProtected("blog");
        go("apps/blog/edit");
        browser.type("[name=protectedPaths]", "admin");
        browser.picture("protected-paths");
        browser.press("Save");
        awaitStatus("blog", 200);
        assertThat(machine.request("blog", "/ADMIN")).isEqualTo(401);
        go("");
        browser.awaitText("#applications", "Password (in part)");

        go("add");
        browser.type("[name=domains]", "diary.test");
        browser.click("[name=place][value=local]");
        browser.type("[name=target]", Integer.toString(machine.application()));
        browser.press("Copy from");
        browser.click("[name=source] [value=blog]");
        browser.press("Copy");
        browser.press("Add application");
        awaitStatus("diary", 401);
        assertThat(machine.request("diary", "/admin")).isEqualTo(401);

        browser.press("Edit");
        browser.click("[name=login][value=none]");
        browser.type("[name=allow]", Keys.DELETE.toString());
        browser.press("Save");
        await().atMost(PATIENCE).until(() -> machine.request("diary", "/admin") == 200);
    }

    @Test
    void theProtectedPathsOfALabelAreKeptAndExtendedButNotNarrowed() throws Exception {
        engine.run(ScriptedEngine.container(
                "vault",
                "127.0.0.1",
                machine.application(),
                "scrimp.domains=vault.test",
                "scrimp.password=" + USER,
                "scrimp.protected-paths=/admin"));
        awaitStatus("vault", 200);

        go("apps/vault/edit");
        browser.type("[name=protectedPaths]", "/other");
        browser.press("Save");
        browser.awaitText("form", "only there");

        browser.type("[name=protectedPaths]", "/admin, /other");
        browser.press("Save");
        browser.awaitText("#settings", "/other");
        assertThat(machine.request("vault", "/")).isEqualTo(200);
        assertThat(machine.request("vault", "/other")).isEqualTo(401);
        assertThat(machine.response("vault", "/admin", ANNA)).startsWith("HTTP/1.1 200");

        go("apps/vault/edit");
        browser.type("[name=protectedPaths]", "/admin");
        browser.type("[name=allow]", "10.0.0.1");
        browser.press("Save");
        browser.awaitText("#settings", "10.0.0.1");
        assertThat(machine.request("vault", "/other")).isEqualTo(200);
        assertThat(machine.request("vault", "/admin")).isIn(401, 403);
        assertThat(machine.send("GET", "config/applications/vault", "")).doesNotContain("anna", "replace");
    }

    @Test
    void halfOfAProtectionIsNotCopied() throws Exception {
        addProtected("twice");
        machine.send("PUT", "config/applications/twice", "{\"allow\": \"10.0.0.0/8\"}");
        go("add");

        browser.press("Copy from");
        browser.click("[name=source] [value=twice]");
        browser.press("Copy");

        browser.awaitText("dialog", "Not copied");
        assertThat(browser.run("return document.querySelector('[name=allow]').value"))
                .isEqualTo("");
    }

    @Test
    void rawTcpDeletesAPasswordOnlyAfterAsking() throws Exception {
        addProtected("raw");
        go("apps/raw/edit");
        browser.click("[name=protocol] [value=tcp]");
        browser.type("[name=listenPort]", Integer.toString(RefusingAddress.portForLater()));

        browser.press("Save");
        browser.awaitText("dialog", "Delete the password of raw.test?");
        browser.press("Cancel");
        assertThat(machine.send("GET", "config/static-backends/raw", "")).contains("anna");

        browser.press("Save");
        browser.press("Delete the password");
        browser.awaitText("#settings", "Raw TCP");
        assertThat(machine.send("GET", "config/static-backends/raw", "")).doesNotContain("anna");
    }

    @Test
    void aSelfSignedTargetIsAcceptedByTheCheckboxAndByTheHintAsItIsPrinted() throws Exception {
        HttpsServer server = startUntrustedServer();
        try {
            go("add");
            browser.type("[name=domains]", "nas.test");
            browser.click("[name=place][value=address]");
            browser.type(
                    "[name=target]", "https://127.0.0.1:" + server.getAddress().getPort());
            browser.click("[name=selfSigned]");
            browser.press("Add application");
            browser.awaitText("#settings", "Self-signed certificate");
            awaitStatus("nas", 204);

            browser.press("Edit");
            browser.click("[name=selfSigned]:checked");
            browser.press("Save");
            await("the failure is reported")
                    .atMost(PATIENCE)
                    .until(() -> machine.request("nas", "/") != 204
                            && machine.send("GET", "problems", "").contains("self-signed"));
            browser.awaitText(".hero", "choose Edit and tick");
            browser.click(".hero summary");
            String hint = browser.text(".hero code");

            browser.press("Edit YAML");
            browser.awaitText("#verdict", "No errors");
            String text = (String) browser.run("return document.querySelector('textarea').value");
            browser.type("textarea", text + "backend-tls.insecure: true");
            browser.awaitText("#verdict", "backend-tls: {insecure: VALUE}");
            browser.type("textarea", text + hint);
            browser.press("Save");
            awaitStatus("nas", 204);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void aRefusedValueIsReportedAtItsField() throws Exception {
        go("add");
        browser.type("[name=domains]", "https://typo.test/");
        browser.click("[name=place][value=address]");
        browser.type("[name=target]", "192.0.2.1");
        browser.press("Add application");
        awaitRefusal("target", "Host and port: must be host:port");

        browser.click("[name=place][value=local]");
        browser.type("[name=target]", "3ooo");
        browser.press("Add application");
        awaitRefusal("target", "Port: “3ooo” is not a port. Enter a number from 1 to 65535.");
        browser.type("[name=target]", "192.168.1.20");
        browser.press("Add application");
        awaitRefusal("target", "Port: “192.168.1.20” has no port. Add one, as in 192.168.1.20:8080.");
        browser.type("[name=target]", "99999");
        browser.press("Add application");
        awaitRefusal("target", "Port: must be");

        browser.type("[name=target]", Integer.toString(machine.application()));
        browser.type("[name=allow]", "192.168.1.*");
        browser.press("Add application");
        awaitRefusal("allow", "Only from these networks: must be a network");
        assertThat(browser.text("[role=alert]")).doesNotContain("apps.d");
        assertThat(browser.barriers()).isEmpty();
        browser.picture("refused-field");

        browser.type("[name=allow]", "127.0.0.1");
        browser.press("Add application");
        browser.awaitText("#settings", "typo.yaml");
        browser.awaitText("h1", "typo.test");
    }

    @Test
    void aMistypedDomainIsReportedAtItsField() throws Exception {
        go("add");
        browser.click("[name=place][value=address]");
        browser.type("[name=target]", "192.0.2.1:80");
        browser.type("[name=domains]", "blog..test");
        browser.press("Add application");
        awaitRefusal("domains", "Domains: must be a domain");

        // A label may have 63 characters, so no name server is asked for a longer one.
        String unknown = "a".repeat(64) + ".example.com";
        browser.type("[name=domains]", unknown);
        browser.awaitText("label:has([name=domains])", "No DNS record for " + unknown + " yet. Check the spelling");
        browser.type("[name=domains]", "blog.test");
        browser.awaitText("label:has([name=domains])", "until you run scrimp certs ca");
    }

    @Test
    void theProposedNameIsFreeAndReadable() throws Exception {
        machine.add("notes");
        machine.add("notes-org");
        machine.add("notes-example");
        machine.add("notes-example-org");
        machine.send("PUT", "config/applications/prepared", "{\"allow\": \"127.0.0.1\"}");
        go("add");

        awaitProposal("notes.other.test", "notes-other");
        awaitProposal("Notes.example.test", "notes-example-test");
        awaitProposal("notes.example.org", "notes-2");
        awaitProposal("prepared.test", "prepared-test");
        awaitProposal("bücher.test", "bucher");
        browser.click("#more summary");
        browser.type("[name=path]", "/wiki/");
        awaitProposal("notes.test", "notes-wiki");

        browser.click("[name=place][value=address]");
        browser.type("[name=target]", "127.0.0.1:" + machine.application());
        browser.press("Add application");
        browser.awaitText("#settings", "notes-wiki.yaml");
    }

    private static void awaitProposal(String domain, String name) {
        browser.type("[name=domains]", domain);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(browser.run("return document.querySelector('[name=name]').placeholder"))
                        .isEqualTo(name));
    }

    /** Returns the names of a file, a document and an override, with the YAML that each begins with. */
    private static Map<String, String> definedInEachWay(String prefix) throws Exception {
        String file = prefix + "-file";
        String document = prefix + "-document";
        String labels = prefix + "-labels";
        int port = machine.application();
        machine.send("POST", "local-applications", """
                {"application": "%s=%d,%1$s.test"}""".formatted(file, port));
        machine.add(document);
        engine.run(ScriptedEngine.container(labels, "127.0.0.1", port, "scrimp.domains=" + labels + ".test"));
        awaitStatus(labels, 200);
        String route = "address: 127.0.0.1:" + port + "\ndomains: %s.test\n";
        return Map.of(file, route.formatted(file), document, route.formatted(document), labels, "");
    }

    @Test
    void theYamlEditorFindsWhatWouldBreakASiteWhereverItIsDefined() throws Exception {
        for (Map.Entry<String, String> site : definedInEachWay("broken").entrySet()) {
            go("apps/" + site.getKey() + "/yaml");
            browser.type("textarea", site.getValue() + "error-pages: {502: missing.html}");
            browser.awaitText("#verdict", "missing.html");
            assertThat(browser.text("#verdict")).doesNotContain("until then");
            browser.press("Reference for error-pages");
            browser.awaitText("#reference :focus", "keyed by a status");
            assertThat(browser.barriers()).isEmpty();
            browser.picture("reference");
            browser.click("#reference summary");

            browser.type("textarea", site.getValue() + "login: mistyped");
            browser.awaitText("#verdict", "mistyped, which is not defined");
            browser.press("Save");
            browser.awaitText("form button.main:enabled", "Save");
            assertThat(machine.request(site.getKey(), "/")).isEqualTo(200);

            if (!site.getValue().isEmpty()) {
                browser.type("textarea", site.getValue().replace(site.getKey(), "broken-labels"));
                browser.awaitText("#verdict", "already serves");
            }
            browser.press("Cancel");
            browser.press("Discard");
            browser.awaitText("#settings", site.getKey());
        }
    }

    @Test
    void everyExampleOfTheYamlEditorIsValidWhereItIsShown() throws Exception {
        for (Map.Entry<String, String> site : definedInEachWay("example").entrySet()) {
            go("apps/" + site.getKey() + "/yaml");
            browser.awaitText("#examples", "body-bytes");
            assertThat(browser.text("#examples")).contains("error-pages", "HSTS");
            String all = (String) browser.run("""
                    return [...document.querySelectorAll('#examples > p > code')].map(code => code.innerText).join('\\n')""");
            String path = site.getValue().isEmpty() ? "" : "paths: /app\n";
            browser.type("textarea", site.getValue() + path + all);
            browser.press("Save");
            browser.awaitText("#settings", "192.0.2.0/24");
        }
    }

    @Test
    void theFormRefusesAnUnknownLoginForAnAddressToo() throws Exception {
        machine.add("sso");
        go("apps/sso/edit");
        browser.click("[name=login][value=service]");
        browser.type("[name=service]", "mistyped");
        browser.press("Save");

        awaitRefusal("service", "");
        browser.awaitText("form [role=alert]", "mistyped, which is not defined");
        browser.picture("unknown-login");
        assertThat(machine.request("sso", "/")).isEqualTo(200);
    }

    @Test
    void theFocusStaysInTheFormAfterARefusalThatConcernsNoField() throws Exception {
        machine.add("busy");
        go("apps/busy/edit");
        browser.type("[name=allow]", "127.0.0.1");
        machine.send("PATCH", "config/static-backends/busy", "{\"allow\": \"127.0.0.0/8\"}");

        browser.press("Save");

        browser.awaitText("form [role=alert]:focus", "Reload this page");
    }

    @Test
    void editTurnsASiteIntoARedirectAndBack() throws Exception {
        machine.send(
                "POST",
                "local-applications",
                "{\"application\": \"turned=%d,turned.test\"}".formatted(machine.application()));
        go("apps/turned/edit");
        browser.click("[name=place][value=redirect]");
        browser.type("[name=location]", "https://example.org");
        browser.press("Save");
        awaitStatus("turned", 308);
        browser.awaitText("#notice", "were saved");

        go("apps/turned/edit");
        browser.click("[name=place][value=local]");
        browser.press("Save");
        awaitStatus("turned", 200);
    }

    @Test
    void aRedirectThatReplacesAnApplicationIsShownAndCanBeEmptied() throws Exception {
        machine.add("moved");
        machine.send("PATCH", "config/static-backends/moved", "{\"redirect\": \"https://example.org\"}");
        emptyRedirect("moved");

        machine.send("POST", "local-applications", """
                {"application": "status=%d,status.test", "settings": {"redirect": "https://example.org"}}""".formatted(machine.application()));
        emptyRedirect("status");

        engine.run(ScriptedEngine.container("forum", "127.0.0.1", machine.application(), "scrimp.domains=forum.test"));
        machine.send("PUT", "config/applications/forum", "{\"redirect\": \"https://example.org\"}");
        emptyRedirect("forum");
    }

    /** This machine has no CA, so the page gets a prepared list. */
    @Test
    void aFailedOrderTakesOneLineAndALocalCertificateSaysHowToTrustIt() throws Exception {
        go("");
        browser.run("""
                const certificates = [
                  { name: 'tv.example.com', source: 'acme', hosts: [],
                    problem: 'The CA says: dial tcp 192.168.1.50:80. The name points into a LAN.' },
                  { name: 'shop.example.com', source: 'acme', hosts: [], problem: 'The CA says: rate limited.' },
                  { name: 'nas.lan', source: 'local-ca', hosts: [], 'not-after': '2099-01-01T00:00:00Z' }];
                const original = fetch;
                window.fetch = async (url, options) =>
                  url.includes('/certificates?') ? Response.json({ count: 3, certificates }) : original(url, options);""");
        browser.click("nav a[href='#/certificates']");

        browser.awaitText("#certificates tr:has(.mark.warning)", "tv.example.com");
        assertThat(browser.text("#certificates"))
                .contains("Needs a wildcard certificate", "The order failed", "scrimp certs ca")
                .doesNotContain("The CA says");
        browser.click("#certificates summary");
        browser.awaitText("#certificates", "dial tcp");
        assertThat(browser.barriers()).isEmpty();
        browser.picture("failed-order");

        browser.click("#certificates .actions button");
        browser.awaitText("dialog", "Add a wildcard certificate");
        assertThat(browser.run("return document.querySelector('[name=domain]').value"))
                .isEqualTo("*.example.com");
    }

    @Test
    void theCauseOfAFailedRequestIsGivenInWords() throws Exception {
        machine.add("down");
        machine.send("PATCH", "config/static-backends/down", """
                {"address": ["127.0.0.1:%d"]}""".formatted(RefusingAddress.portForLater()));
        awaitStatus("down", 502);

        go("requests?application=down");
        browser.awaitText("#requests", "502 cannot connect to the target");
        browser.picture("causes");
        browser.click("#requests tbody button");
        browser.awaitText("dialog", "cannot connect to the target (connect-failed)");
        assertThat(browser.run("""
                return import('/console/events.js').then(({ sentence }) => sentence({ labels: ['down'],
                  event: { kind: 'requests-failing', message: 'failing with status 503 (no-endpoint)' } }).rest);""")).isEqualTo(": failing with status 503 (no instance available)");
    }

    @Test
    void theThemeButtonFollowsTheSystem() {
        go("");
        browser.awaitText("footer", "Use dark colours");
        browser.preferColours("dark");
        try {
            browser.awaitText("footer", "Use light colours");
        } finally {
            browser.preferColours("light");
        }
    }

    private static void awaitRefusal(String field, String beginning) {
        browser.awaitText("form [role=alert]", beginning);
        assertThat(browser.text("form [role=alert]")).startsWith(beginning);
        Browser.until("only " + field + " is marked, and has the focus", () -> field.equals(browser.run("""
                return [...document.querySelectorAll('[aria-invalid=true]')]
                  .map(input => input.matches(':focus') && input.name).join()""")));
    }

    private static void emptyRedirect(String name) throws Exception {
        awaitStatus(name, 308);
        go("apps/" + name + "/edit");
        browser.awaitText("form", "Redirect to");
        browser.picture("redirect-" + name);
        browser.type("[name=location]", Keys.DELETE.toString());
        browser.press("Save");
        awaitStatus(name, 200);
    }

    private static HttpsServer startUntrustedServer() throws Exception {
        var issued = TestCertificateAuthority.root("Unknown CA").issue("nas.test");
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("nas", issued.pair().getPrivate(), new char[0], new Certificate[] {issued.leaf()});
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(store, new char[0]);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        HttpsServer server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(context));
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        server.start();
        return server;
    }

    private static void addProtected(String name) throws Exception {
        machine.add(name);
        machine.send(
                "PATCH",
                "config/static-backends/" + name,
                "{\"password\": \"" + USER + "\", \"allow\": \"127.0.0.0/8\"}");
        awaitStatus(name, 401);
    }

    private static void awaitStatus(String name, int status) {
        await().atMost(PATIENCE)
                .ignoreException(ConnectException.class)
                .untilAsserted(() -> assertThat(machine.request(name, "/")).isEqualTo(status));
    }

    private static void go(String page) {
        browser.open(machine.url() + "?" + System.nanoTime() + "#/" + page);
    }
}
