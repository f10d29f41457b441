package io.scrimplb.app.monitoring.console;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Keys;
import org.yaml.snakeyaml.Yaml;

/**
 * The console in a real browser. All tests share it and one cluster, because both are expensive; the first tests need
 * a cluster without applications.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag(Part.BROWSERS)
class ConsoleIT {
    private static final String MARKUP = "<img src=x onerror=document.title='owned'>";
    private static final String ANNA = "Authorization: Basic YW5uYTpvcGVuIHNlc2FtZQ==\r\n";

    @TempDir
    static Path directory;

    private static Browser browser;
    private static ConsoleCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        browser = Browser.start(PATIENCE, "--host-resolver-rules=MAP *.test 127.0.0.1");
        cluster = new ConsoleCluster(directory);
    }

    /** Lets a test run without those before it. */
    @BeforeEach
    void logIn() {
        if (browser.text("nav").isEmpty()) {
            cluster.logIn(browser);
        }
    }

    @AfterAll
    static void stop() throws Exception {
        if (browser != null) {
            browser.close();
        }
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    @Order(1)
    void aWrongTokenIsRefusedAndTheRightOneLetsIn() throws Exception {
        browser.press("Log out");
        browser.awaitText("#login", "scrimp console");
        browser.click("summary");
        browser.type("[name=token]", "wrong\u2026");
        browser.keys(Keys.ENTER);
        browser.awaitText("#login [role=alert]", "wrong");
        assertThat(browser.barriers()).isEmpty();

        browser.type("[name=token]", ConsoleCluster.TOKEN);
        browser.keys(Keys.ENTER);
        browser.awaitText("#empty", "Add your first application");
    }

    @Test
    @Order(2)
    void aBackendThatJoinsAppearsOnTheEmptyPageWithoutAReload() throws Exception {
        browser.picture("empty");
        browser.run("window.before = true");

        cluster.join("blog", MARKUP);

        browser.awaitText("#headline", "is fine");
        browser.awaitText("#applications", "blog.test");
        assertThat(browser.run("return window.before")).isEqualTo(true);
    }

    @Test
    @Order(3)
    void aQuietApplicationShowsItsTotalAndItsLastRequest() throws Exception {
        browser.awaitText("#applications", "No requests");

        Browser.until("it is served", () -> served("blog").startsWith("HTTP/1.1 200"));

        browser.awaitText("#applications", "1 request");
        browser.awaitText("#applications", "Public");
        browser.awaitText("#flow", "blog");
        open("blog");
        assertThat(browser.text(".hero")).containsPattern("just now|\\d min ago");
        go("/");
    }

    @Test
    @Order(4)
    void aProblemIsInItsRowOrElseInTheBannerUntilItIsCured() throws Exception {
        List<String> addresses = cluster.add("gone");
        cluster.send("PATCH", "config/applications/gone", """
                {"endpoints": {"%s": {"state": "disabled"}, "%s": {"state": "disabled"}}}""".formatted(addresses.get(0), addresses.get(1)));

        browser.awaitText("#applications .note", "No instance is in service");
        assertThat(browser.text(".banner")).isEmpty();

        go("/?filter=blog");
        browser.awaitText(".banner", "gone");
        JsonNode problem =
                new ObjectMapper().readTree(cluster.send("GET", "problems", "")).at("/problems/0");
        browser.awaitText("#headline", "gone.test is down");
        browser.press("Details");
        assertThat(browser.text("#cause").toLowerCase(Locale.ROOT).split("\\W+", -1))
                .containsSubsequence(problem.path("message")
                        .asText()
                        .toLowerCase(Locale.ROOT)
                        .split("\\W+", 0));
        assertThat(problem.at("/causes/0/code").asText()).isEqualTo("last-endpoint-drained");
        assertThat(browser.text("#cause"))
                .startsWith(problem.at("/causes/0/message").asText())
                .contains("To fix it: Put the instance back into service");
        browser.picture("broken");
        browser.press("Show less");

        cluster.send("DELETE", "config/applications/gone", "");
        browser.awaitText("#headline", "All 2 applications are fine");
    }

    @Test
    @Order(5)
    void onAPhoneProblemsTakeOneLineAboveTheApplicationsUntilTheyAreExpanded() throws Exception {
        List<String> names = List.of("first-with-a-name-that-is-too-long-for-one-line", "second", "third");
        for (String name : names) {
            List<String> addresses = cluster.add(name);
            cluster.send("PATCH", "config/applications/" + name, """
                    {"endpoints": {"%s": {"state": "disabled"}, "%s": {"state": "disabled"}}}""".formatted(addresses.get(0), addresses.get(1)));
        }
        browser.size(360, 640, true);
        try {
            go("/");
            browser.awaitText("#state", "3 problems");
            assertThat(browser.text("#applications tbody tr")).contains("2 instances", "Public", "No requests");
            assertThat(browser.pixels("#applications .note p", "height")).isLessThan(24);
            assertThat(browser.text("#applications .note a")).isEqualTo("Fix");
            assertThat(browser.pixels("#applications .note a", "right")).isLessThan(360);
            assertThat(browser.barriers()).isEmpty();

            go("/?filter=blog");
            browser.awaitText(".hero", "and 2 more");
            assertThat(browser.pixels(".hero", "height")).isLessThan(56);
            assertThat(browser.pixels("#applications", "top") - browser.pixels(".hero", "bottom"))
                    .isBetween(0L, 20L);
            assertThat(browser.pixels("#applications tbody tr", "bottom")).isLessThan(640);
            assertThat(browser.pixels(".hero button", "right")).isLessThan(360);
            assertThat(browser.barriers()).isEmpty();

            browser.press("and 2 more");
            browser.awaitText(".hero", "To fix it");
            assertThat(browser.text(".hero")).contains(names);
            browser.press("Show less");
            browser.awaitText(".hero", "and 2 more");
        } finally {
            browser.size(1280, 1000, false);
            for (String name : names) {
                cluster.send("DELETE", "config/applications/" + name, "");
            }
        }
    }

    @Test
    void anApplicationHasNoChartsUntilThereIsEnoughTrafficToDraw() throws Exception {
        cluster.add("quiet");
        open("quiet");
        browser.awaitText("#traffic", "No requests in the last 24 hours");
        browser.click("#usage summary");
        browser.awaitText("#usage", "vailability");
        assertThat(browser.text(".chart")).isEmpty();

        Browser.until("it is served", () -> served("quiet").startsWith("HTTP/1.1 200"));
        Browser.until("the request is described", () -> refreshed("#traffic").contains("1 request"));
        assertThat(browser.text("#traffic")).doesNotContain(") since");
        assertThat(browser.text(".chart")).isEmpty();
        browser.press("Show chart");
        browser.awaitText("#traffic .chart", "Each bar");

        // Days of traffic are simulated by changing the responses of the API.
        open("quiet");
        browser.run("""
                const realFetch = fetch;
                window.fetch = async (url, options) => {
                  const response = await realFetch(url, options);
                  if (!/history|usage/.test(url)) return response;
                  const data = await response.json();
                  data.days ? data.days.forEach(day => { day['bytes-out'] = 1000; }) : data.requests.fill(1);
                  return Response.json(data);
                };
                dispatchEvent(new Event('refresh'));""");
        browser.awaitText("#traffic .chart", "Each bar");
        browser.click("#usage summary");
        browser.awaitText("#usage .chart", "Transfer on each day");
        assertThat(browser.barriers()).isEmpty();
    }

    @Test
    void aWeightIsAttributedToTheDefinitionOnlyIfItIsNotTheDefault() throws Exception {
        cluster.add("weighted");
        open("weighted");
        browser.awaitText("#settings", "Defined in");
        assertThat(browser.text("#settings")).doesNotContain("Weight of");

        cluster.send("PATCH", "config/static-backends/weighted", "{\"weight\":7}");

        Browser.until("the weight is listed", () -> refreshed("#settings").contains("Weight of"));
        assertThat(browser.text("#settings")).containsPattern("Weight of \\S+\\s+7");
    }

    @Test
    void theMaintenancePageHasTheMessageAsItsHeadlineAndFitsAPhone() throws Exception {
        String message = "100%s zur\u00fcck " + MARKUP;
        cluster.add("closed");
        cluster.send("PATCH", "config/applications/closed", "{\"maintenance\":{\"message\":\"" + message + "\"}}");
        Browser.until("it is closed", () -> served("closed").contains("X-Scrimp-Error: maintenance"));
        browser.size(360, 640, true);
        try {
            browser.open("http://closed.test:" + cluster.port());

            assertThat(browser.text("h1")).isEqualTo(message);
            assertThat(browser.run("return document.title")).isEqualTo(message);
            assertThat(browser.run("return document.documentElement.scrollWidth"))
                    .isEqualTo(360L);
            assertThat(browser.barriers()).isEmpty();
        } finally {
            browser.size(1280, 1000, false);
            go("/");
        }
    }

    @Test
    void aMistypedDomainIsListedAmongTheUnroutedRequests() throws Exception {
        assertThat(cluster.request("blgo", "/")).isEqualTo(404);

        go("/requests?scope=unrouted");

        browser.awaitText("#requests", "blgo.test");
        assertThat(browser.text("#requests tbody")).doesNotContainPattern("\\s200\\s");
    }

    @Test
    void aPageThatHasLostItsLoadBalancerDoesNotSayFine() {
        go("/");
        browser.run("window.realFetch = fetch; window.fetch = () => Promise.reject(new TypeError())");
        try {
            browser.awaitText("#headline", "not known");
            browser.awaitText("#state", "No connection");
        } finally {
            browser.run("window.fetch = realFetch");
        }
        Browser.until("it is back", () -> !browser.text("#state").contains("No connection"));
    }

    @Test
    void anApplicationGetsAPasswordHeadersAndAHealthCheckInAFormAndLosesThePasswordAgain() throws Exception {
        go("/add");
        browser.click("[name=place][value=address]");
        assertThat(browser.text("main")).contains("Fill in a domain and its address.");
        assertThat(browser.text("main [role=alert]")).isEmpty();
        browser.type("[name=name]", "notes");
        browser.type("[name=target]", "127.0.0.1:" + cluster.application());
        browser.type("[name=domains]", "notes.test");
        browser.click("[name=login][value=password]");
        browser.type("[name=user-name]", "anna");
        browser.type("[name=user-password]", "open sesame");
        browser.click("#more summary");
        browser.press("Add a header");
        browser.type("[name=header-name]", "X-Frame-Options");
        browser.type("[name=header-value]", "DENY");
        browser.click("[name=check]");
        browser.type("[name=checkPath]", "/healthz");
        browser.awaitText("#yaml", "anna:$2");
        browser.awaitText("#yaml", "path: /healthz");
        String yaml = browser.text("#yaml");
        browser.picture("editor");
        browser.press("Add application");

        browser.awaitText(".hero", "Password");
        assertThat(new ObjectMapper()
                        .<ObjectNode>valueToTree(new Yaml().load(yaml))
                        .<JsonNode>without("name"))
                .isEqualTo(new ObjectMapper()
                        .readTree(cluster.send("GET", "local-applications/notes", ""))
                        .get("keys"));
        Browser.until("the password lets in", () -> served("notes", ANNA).startsWith("HTTP/1.1 200"));
        assertThat(served("notes", ANNA)).containsIgnoringCase("x-frame-options: DENY");
        assertThat(served("notes")).startsWith("HTTP/1.1 401");

        browser.press("Edit");
        browser.click("[name=login][value=none]");
        browser.press("Save");
        Browser.until("it is public", () -> served("notes").startsWith("HTTP/1.1 200"));
        assertThat(served("notes")).containsIgnoringCase("x-frame-options: DENY");
    }

    @Test
    void aRedirectTakesALiveDomainAndGivesItBack() throws Exception {
        cluster.join("www", "1.0.0");
        Browser.until("it is served", () -> served("www").startsWith("HTTP/1.1 200"));
        go("/add");
        browser.click("[name=place][value=redirect]");
        browser.type("[name=name]", "moved");
        browser.type("[name=location]", "example.com");
        browser.type("[name=domains]", "www.test");

        browser.press("Add application");
        browser.awaitText("dialog", "www already serves");
        assertThat(served("www")).startsWith("HTTP/1.1 200");
        browser.press("Redirect it");
        Browser.until("it redirects", () -> served("www").contains("https://example.com/"));

        browser.press("Remove\u2026");
        browser.press("Remove www.test (moved)");
        Browser.until("it is served again", () -> served("www").startsWith("HTTP/1.1 200"));
    }

    @Test
    void aUdpApplicationNeedsAPublicPortAndHasNoFieldsForHttp() throws Exception {
        go("/add");
        browser.click("[name=place][value=address]");
        browser.type("[name=name]", "game");
        browser.type("[name=target]", "192.0.2.1:7777");
        browser.click("#more summary");
        browser.click("[name=protocol] [value=udp]");
        browser.awaitText("main", "Fill in the public port.");
        assertThat(browser.text("main")).doesNotContain("Domains", "Health check", "headers");

        int port = RefusingAddress.portForLater();
        browser.type("[name=listenPort]", Integer.toString(port));
        browser.picture("udp-form");
        browser.press("Add application");
        browser.awaitText("main", "Port " + port + "/udp");
        browser.awaitText("main", "Flows");
        browser.awaitText("main", "No flow yet");
        browser.picture("udp-page");

        browser.press("Remove\u2026");
        browser.press("Remove game");
        browser.awaitNoLine("main", "game");
    }

    @Test
    void theEditorKeepsWhatItHasNoFieldFor() {
        assertThat(browser.run("""
                return import('/console/settings.js').then(({ BLANK, settingFields, settingsOf }) => {
                  const before = { health: { path: '/', down: 9 }, filters: [
                    { when: { paths: '/admin' }, allow: '10.0.0.0/8' }, { auth: { 'client-ca': 'x' } }, { allow: 'private' }, { compress: true }] };
                  const changes = settingsOf({ ...BLANK, ...settingFields(before), allow: '::1', checkPath: '/up' }, before);
                  const { health, allow, filters } = { ...before, ...changes };
                  return JSON.stringify([health, allow, ...filters]).replaceAll('"', '');
                });"""))
                .isEqualTo(
                        "[{path:/up,down:9},[::1],{when:{paths:/admin},allow:10.0.0.0/8},{auth:{client-ca:x}},{allow:private},{compress:true}]");
    }

    @Test
    void theEditorChangesTheFileOfAnApplicationAndKeepsItsComments() throws Exception {
        go("/add");
        browser.click("[name=place][value=local]");
        browser.type("[name=name]", "diary");
        browser.type("[name=target]", Integer.toString(cluster.application()));
        browser.type("[name=domains]", "diary.test");
        browser.type("[name=allow]", "127.0.0.1");
        browser.press("Add application");
        browser.awaitText("#settings", "diary.yaml");
        browser.awaitText("#settings", "127.0.0.1");
        Path file = Path.of(new ObjectMapper()
                .readTree(cluster.send("GET", "local-applications/diary", ""))
                .path("defined-in")
                .asText());
        String commented = "# My diary.\n" + Files.readString(file).replace("diary.test", "diary.test # for now");
        Files.writeString(file, commented);

        browser.press("Edit");
        browser.click("#more summary");
        browser.press("Add a header");
        browser.type("[name=header-name]", "X-Frame-Options");
        browser.type("[name=header-value]", "DENY");
        browser.press("Save");

        Browser.until("the header is set", () -> served("diary").contains("DENY"));
        assertThat(file).hasContent(commented + "header: [\"X-Frame-Options: DENY\"]\n");
    }

    @Test
    void aSharedApplicationIsEditedAsYamlAndItsErrorsHaveLines() throws Exception {
        cluster.add("written");
        go("/apps/written/yaml");
        String text = (String) browser.run("return document.querySelector('textarea').value");

        browser.type("textarea", "# A socket.\naddress: unix:/run/docker.sock\n");
        browser.awaitText("#verdict", "is a Unix socket");
        assertThat(browser.text("#verdict")).startsWith("Line 2");
        browser.type("textarea", text + "allow: 192.0.2.0/24\n");
        browser.press("Save");

        Browser.until("it is protected", () -> served("written").startsWith("HTTP/1.1 403"));
    }

    @Test
    void yamlAddsSettingsToAnApplicationThatIsDefinedElsewhere() throws Exception {
        cluster.join("remote", "1.0.0");
        open("remote");

        browser.press("Edit YAML");
        browser.type("textarea", "allow: 192.0.2.0/24\n");
        browser.press("Save");

        Browser.until("it is protected", () -> served("remote").startsWith("HTTP/1.1 403"));
    }

    @Test
    void anEndpointIsDrainedFromThePageAndTheChangeUndone() throws Exception {
        String address = cluster.add("shop").get(0);
        open("shop");

        browser.press("Drain " + address);
        browser.awaitText("dialog", "out of service?");
        browser.picture("drain");
        assertThat(browser.barriers()).isEmpty();
        browser.press("Take out of service");

        browser.awaitText("#endpoints", "nothing in flight, safe to stop");
        assertThat(cluster.send("GET", "config/applications/shop", "")).contains("\"state\":\"draining\"");

        // The events keep the undo when the page is loaded anew.
        browser.open(cluster.url() + "?again#/events?filter=applications/shop");
        browser.press("Undo: shop.test");
        browser.awaitText("dialog", "Undo this change?");
        browser.press("Undo");
        browser.awaitText("#events", "settings of instances removed");
        assertThat(cluster.send("GET", "config/applications/shop", "")).doesNotContain("draining");
    }

    @Test
    void aWaitingVersionIsShownWithTheReasonAndIsPromotedAndRolledBackFromThePage() throws Exception {
        cluster.announce("catalog-2.4.2");
        cluster.announce("catalog-2.5.1");
        open("catalog");
        browser.awaitText("#versions", "It waits, because it is not compatible with 2.4.2");
        browser.awaitText("#endpoints", "another version serves");

        decide("Promote", "promoted 2.5.1");
        decide("Roll back", "rolled it back");
        decide("Resume", "It waits");
    }

    private static void decide(String decision, String result) {
        browser.press(decision + " 2.5.1");
        browser.awaitText("dialog", decision + " 2.5.1");
        browser.press(decision);
        browser.awaitText("#versions", result);
    }

    @Test
    void aMachineIsTakenOutAfterAWarningAndPutBack() throws Exception {
        go("/machines");
        browser.awaitText("#machines", "blog");
        browser.press("Drain");
        browser.awaitText("dialog", "will go down");
        assertThat(browser.text("dialog .caution")).contains("blog.test");
        browser.press("Take out of service");
        browser.awaitText("#machines", "out of service, safe to stop");

        browser.press("Put back");
        browser.awaitText("dialog", "back into service?");
        browser.press("Put back");
        Browser.until("it is back", () -> !browser.text("#machines").contains("out of service"));
    }

    @Test
    void aClientIsBannedAndLetInAgain() throws Exception {
        go("/bans");
        browser.press("Ban clients");
        browser.type("[name=addresses]", "203.0.113.7");
        browser.press("Ban");
        browser.awaitText("#bans", "203.0.113.7");
        assertThat(cluster.send("GET", "bans", "")).contains("203.0.113.7", "until");

        browser.press("Unban 203.0.113.7");
        browser.press("Unban");
        browser.awaitText("#bans", "Nobody is banned");
    }

    @Test
    void aDrainedMachineIsOneLineOfTheStoryAndWhatItHarmsAnother() {
        String judge = """
                return import('/console/events.js').then(({ story }) => story([
                  ['problem-began', 'application blog', 'operators took all its endpoints out of service'],
                  ['application-lost', 'application blog', 'has no endpoint left'],
                  ['endpoint-draining', 'application shop', 'web-1:81 is draining', 'shop', 'web-1'],
                  ['endpoint-draining', 'application blog', 'web-1:80 is draining', 'blog', 'web-1'],
                  ['endpoint-ejected', 'application wiki', 'web-2:80 is ejected', 'wiki', 'web-2'],
                  ['configuration-changed', 'members/web-1', 'changed by alice', undefined, 'web-1'],
                ].map(([kind, object, message, application, machine]) => ({ kind, object, message, application, machine, time: '2026-05-01T12:00:00Z' })))
                  .map(line => `${line.event.kind} ${line.effects.length}`).join());""";

        assertThat(browser.run(judge)).isEqualTo("application-lost 1,endpoint-ejected 0,configuration-changed 2");
    }

    @Test
    void aChangeOfAnyKindIsOneSentenceThatExplainsOnlyItsOwnConsequences() {
        String script = """
                return import('/console/events.js').then(({ story, sentence }) => story([
                  ['endpoint-draining', 'shop', 'web-1:81 is draining', 'shop', 'web-1'],
                  ['endpoint-draining', 'blog', 'web-1:80 is draining', 'blog', 'web-1'],
                  ['backend-deployment-changed', 'blog', 'drained by a command on web-1', 'blog', 'web-1'],
                  ['ban-changed', '203.0.113.8', 'banned by ci'],
                  ['ban-changed', '203.0.113.7', 'banned by ci'],
                ].map(([kind, label, message, application, machine]) => ({ kind, label, message, application, machine, time: '2026-05-01T12:00:00Z' })))
                  .map(line => Object.values(sentence(line)).join('')).join('\\n'));""";

        assertThat(browser.run(script).toString().lines())
                .containsExactly(
                        "shop: web-1:81 is draining",
                        "blog drained by a command on web-1",
                        "203.0.113.7 and 203.0.113.8 banned by ci");
    }

    @Test
    void aSolvedProblemDoesNotReadLikeANewFailure() {
        String script = """
                return import('/console/events.js').then(({ sentence }) => Object.values(sentence({
                  event: { kind: 'problem-ended', message: 'solved: The tunnel is down.' },
                  labels: ['The tunnel of home does not work'] })).join(''));""";

        assertThat(browser.run(script)).isEqualTo("Solved: The tunnel of home does not work");
    }

    @Test
    void onlyAnInvitedBackendIsToldThatItNeedsNoOpenPort() {
        String script = """
                return import('/console/machines.js').then(({ Invitation }) =>
                  Invitation({ command: 'scrimp', expires: '2026-05-01T12:00:00Z', hosts: ['lb:9999'], role: '%s' })
                    .at(-1).props.children);""";

        assertThat(browser.run(script.formatted("backend"))).asString().contains("no open port");
        assertThat(browser.run(script.formatted("lb"))).asString().contains("reach its cluster port");
    }

    @Test
    void theBeginningOfAFailureIsShownUntilItEnds() {
        String judge = """
                return import('/console/events.js').then(({ summary }) => summary([%s, ...Array.from({ length: 20 }, (_, i) =>
                  ['version-started', `application new-${i}`, `version 1.${i} started`]),
                  ['requests-failing', 'application shop', '40 %% of requests are failing with status 500'],
                ].map(([kind, object, message], i) => ({ kind, object, message, time: new Date(1e12 - i * 6e4).toISOString() })))
                  .map(line => line.event.kind).join());""";
        String newest = "version-started,".repeat(7);

        assertThat(browser.run(judge.formatted("['version-started', 'application shop', 'version 2 started']")))
                .isEqualTo(newest + "requests-failing");
        assertThat(browser.run(
                        judge.formatted("['requests-recovered', 'application shop', 'requests stopped failing']")))
                .isEqualTo("requests-recovered," + newest.substring(0, newest.length() - 1));
    }

    @Test
    void aChangeDoesNotOverwriteThatOfAnotherOperator() throws Exception {
        String address = cluster.add("wiki").get(0);
        open("wiki");
        browser.press("Weight of " + address);
        browser.type("dialog [name=weight]", "50");

        cluster.send("PATCH", "config/applications/wiki", "{\"endpoints\":{\"" + address + "\":{\"weight\":20}}}");
        browser.press("Set weight");

        browser.awaitText("dialog [role=alert]", "Review that change");
        assertThat(cluster.send("GET", "config/applications/wiki", "")).contains("\"weight\":20");
        browser.press("Set weight");
        Browser.until("it is saved", () -> browser.text("dialog").isEmpty());
        assertThat(cluster.send("GET", "config/applications/wiki", "")).contains("\"weight\":50");
    }

    @Test
    void anEndpointIsFoundAndDrainedWithTheKeyboardAlone() throws Exception {
        List<String> addresses = cluster.add("keys");
        go("/");
        browser.awaitText("#applications", "keys.test");

        browser.keys("/", "keys.test");
        Browser.until(
                "only the wanted one is left",
                () -> browser.run("return document.querySelectorAll('#applications tbody tr').length")
                        .equals(1L));
        browser.tabTo("keys");
        browser.keys(Keys.ENTER);
        browser.awaitText("#endpoints", addresses.get(1));
        browser.tabTo("Drain " + addresses.get(1));
        browser.keys(Keys.ENTER);
        browser.awaitText("dialog", "out of service?");
        browser.tabTo("Take out of service");
        browser.keys(Keys.ENTER);
        browser.awaitText("#endpoints", "safe to stop");
    }

    @Test
    void aFailedRequestAppearsLiveAndLeadsToItsExplanation() throws Exception {
        cluster.add("orders");
        Browser.until("it is served", () -> served("orders").startsWith("HTTP/1.1 200"));
        go("/requests?application=orders&status=5xx");
        browser.awaitText("#requests", "No matching requests");

        assertThat(cluster.request("orders", "/broken/%3Cimg%20src=x%3E?secret=1"))
                .isEqualTo(500);

        browser.awaitText("#requests", "/broken/%3Cimg%20src=x%3E");
        assertThat(browser.text("#requests tbody")).contains("500").doesNotContain("secret");
        browser.click("#requests tbody button");
        browser.awaitText("#explanation", "orders.test/ \u2192 orders.test");
        browser.awaitText("#explanation", "Forwarded: to ");
        browser.picture("explain");
        browser.press("Close");
    }

    /** This cluster has no authority, so the answer is a refusal. */
    @Test
    void anAutomaticCertificateCanBeRenewedFromThePage() {
        browser.run(
                "return import('/console/actions.js').then(({ renew }) => renew({ name: 'a.test', 'not-after': '2030-01-01T00:00:00Z' }))");
        browser.press("Renew now");
        browser.awaitText("dialog [role=alert]", "does not order certificates");
        browser.press("Cancel");
    }

    /** Each page is checked in both colour schemes and in both sizes, though not in all four pairs. */
    @ParameterizedTest
    @CsvSource({"1280, light", "390, dark"})
    void noPageHasBarriersOrScrollsSideways(int width, String colours) throws Exception {
        String name = "a-name-that-is-longer-than-the-screen-of-a-phone-is-wide";
        cluster.add(name);
        open(name);
        browser.size(width, 900, width < 500);
        browser.preferColours(colours);
        try {
            for (String page : List.of(
                    "",
                    "apps/" + name,
                    "apps/" + name + "/edit",
                    "apps/" + name + "/yaml",
                    "add",
                    "problems",
                    "machines/add",
                    "requests",
                    "events",
                    "certificates",
                    "tokens",
                    "bans")) {
                go("/" + page);
                browser.picture(colours + "-" + page.replace('/', '-'));
                assertThat(browser.barriers()).as(page).isEmpty();
                assertThat((Long) browser.run("return document.documentElement.scrollWidth"))
                        .as(page)
                        .isLessThanOrEqualTo(width);
            }
        } finally {
            browser.size(1280, 1000, false);
            browser.preferColours("light");
        }
    }

    @Test
    void textOfMembersAndOperatorsIsNoMarkup() throws Exception {
        cluster.add("text");
        cluster.send(
                "PATCH",
                "config/applications/text?comment=%3Cimg%20src=x%20onerror=document.title='owned'%3E",
                "{\"maintenance\":{\"message\":\"" + MARKUP + "\"}}");

        go("/apps/text");
        browser.awaitText(".hero", MARKUP);
        go("/events");
        browser.awaitText("#events", MARKUP);
        go("/apps/blog");
        browser.awaitText("#endpoints", MARKUP);

        assertThat(browser.run("return document.title")).isNotEqualTo("owned");
    }

    private static String served(String application) {
        return served(application, "");
    }

    private static String served(String application, String headers) {
        try {
            return cluster.response(application, "/", headers);
        } catch (IOException e) {
            return e.toString();
        }
    }

    /** Asks the page to read its data again, and returns the current text of an element. */
    private static String refreshed(String css) {
        browser.run("dispatchEvent(new Event('refresh'))");
        return browser.text(css);
    }

    /** Loads a page anew, and waits for its data. */
    private static void go(String address) {
        browser.open(cluster.url() + "?" + System.nanoTime() + "#" + address);
        Browser.until(
                "it is loaded",
                () -> !browser.text("h1").isEmpty() && !browser.text("main").contains("Loading"));
    }

    /** Opens an application by the link that alerts use. */
    private static void open(String application) {
        go(application);
        browser.awaitText("#endpoints", "Ready");
    }
}
