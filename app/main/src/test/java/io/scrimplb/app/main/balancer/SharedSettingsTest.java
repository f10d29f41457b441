package io.scrimplb.app.main.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.main.balancer.InProcessBalancer.Response;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.upgrade.StateUpgrade;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.LocalHttp;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The settings in one load balancer's file hold on the others. Both run in this JVM. */
final class SharedSettingsTest {
    /** Of the password "secret". */
    private static final String HASH = "'$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'";

    private static final String HOST = "shop.a.test";
    private static final String SITE =
            "static-backends: [{name: shop, domains: " + HOST + ", filters: [{respond: {body: shop}}]}]";
    private static final String ALLOW = "allow: 192.0.2.1, ";
    private static final String ANNA = "console: {operators: {users: {anna: " + HASH + "}}}";
    private static final String ANNA_AND_BOB = "console: {operators: {users: {anna: " + HASH + ", bob: " + HASH + "}}}";

    @TempDir
    Path directory;

    private final TestCertificateAuthority authority = TestCertificateAuthority.root("root");
    private final List<AutoCloseable> servers = new ArrayList<>();
    private InProcessBalancer first;
    private InProcessBalancer second;

    @BeforeEach
    void prepare() throws Exception {
        first = new InProcessBalancer(directory.resolve("first")).trusting(authority.certificate());
        second = new InProcessBalancer(directory.resolve("second")).trusting(authority.certificate());
    }

    @AfterEach
    void stop() throws Exception {
        second.close();
        first.close();
        for (AutoCloseable server : servers) {
            server.close();
        }
    }

    private String serve(LocalHttp.Answers answers) throws IOException {
        var server = new LocalHttp(answers);
        servers.add(server);
        return server.url();
    }

    private String certificateFiles() throws IOException {
        authority.issue(HOST).write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        return "certificates: [{chain: %s, key: %s}], "
                .formatted(directory.resolve("chain.pem"), directory.resolve("key.pem"));
    }

    private void startBoth(String firstKeys, String secondKeys) throws Exception {
        first.start(firstKeys);
        second.invitedBy(first, "second").start(secondKeys);
    }

    private static void awaitStatus(InProcessBalancer balancer, int status) {
        await().untilAsserted(() -> {
            Response response = balancer.plain(HOST, "GET /");
            assertThat(response.status()).as(response.head()).isEqualTo(status);
        });
    }

    private static void awaitNoSite(InProcessBalancer balancer) {
        await().untilAsserted(() -> assertThat(balancer.plain(HOST, "GET /").headers("X-Scrimp-Error"))
                .containsExactly("no-applications"));
    }

    private static String problems(InProcessBalancer balancer) throws IOException {
        return balancer.admin("GET /api/v1/status", "").json().path("problems").toString();
    }

    private static void awaitProblem(InProcessBalancer balancer, String... words) {
        await().untilAsserted(() -> assertThat(problems(balancer)).contains(words));
    }

    private static void awaitNoProblem(InProcessBalancer balancer, String code) {
        await().untilAsserted(() -> assertThat(problems(balancer)).doesNotContain(code));
    }

    private static boolean admits(InProcessBalancer balancer, String user) throws IOException {
        return balancer.admin("POST /api/v1/session", "{'user': '" + user + "', 'password': 'secret'}", "")
                        .status()
                == 200;
    }

    private static void reopenDefaults(InProcessBalancer balancer) throws IOException {
        balancer.admin("POST /api/v1/reopenings", "{'route': 'defaults'}").json();
    }

    private static void awaitPeer(InProcessBalancer balancer) {
        await().until(() -> balancer.admin("GET /api/v1/config", "")
                        .json()
                        .at("/load-balancers/present")
                        .size()
                == 2);
    }

    @Test
    void anInvitedLoadBalancerServesASiteWithALoginAndACertificateFileAndReportsTheLossOfTheFirst() throws Exception {
        List<String> alerts = new CopyOnWriteArrayList<>();
        String webhook = serve(exchange -> {
            alerts.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            LocalHttp.text(exchange, 200, "");
        });
        String login = serve(exchange ->
                LocalHttp.text(exchange, exchange.getRequestHeaders().containsKey("Cookie") ? 200 : 401, ""));
        String shop = serve(exchange -> LocalHttp.text(exchange, 200, "shop"));
        startBoth(certificateFiles() + """
                alerts: {after: 1s, webhooks: ['%s']},
                logins: [{name: sso, url: '%s', domains: '*.a.test'}],
                static-backends: [{name: shop, domains: %s, address: '%s', login: sso}]""".formatted(webhook, login, HOST, shop).replace('\n', ' '), "");

        assertServesTheShopOnlyOverHttpsAndWithALogin();
        assertThat(Files.getPosixFilePermissions(directory.resolve("second/state/cluster/settings.jsonl")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(second.admin("GET /api/v1/effective-config", "").body())
                .contains("alerts.webhooks")
                .doesNotContain(webhook, "PRIVATE KEY");

        first.close();
        await().untilAsserted(() ->
                assertThat(alerts).anyMatch(alert -> alert.contains("load balancer") && alert.contains("second")));

        Files.delete(directory.resolve("key.pem"));
        second.close();
        second.start("");
        assertServesTheShopOnlyOverHttpsAndWithALogin();
    }

    private void assertServesTheShopOnlyOverHttpsAndWithALogin() throws IOException {
        assertThat(second.secure(HOST, "GET /", "").status()).isEqualTo(401);
        assertThat(second.secure(HOST, "GET /", "", "Cookie: user=anna").body()).isEqualTo("shop");
        assertThat(second.plain(HOST, "GET /", "Cookie: user=anna").status()).isEqualTo(301);
    }

    @Test
    @Tag(Part.SLOW)
    void aRenewedCertificateFileArrivesAndAnUnreadableOneTakesNothingAway() throws Exception {
        String keys = certificateFiles() + SITE;
        startBoth(keys, "");

        var renewed = authority.issue(HOST);
        renewed.write(directory.resolve("chain.pem"), directory.resolve("key.pem"));
        await().until(() -> servedCertificate().equals(renewed.leaf()));

        first.close();
        Files.delete(directory.resolve("key.pem"));
        first.joining(second).start(keys + ", " + ANNA);
        await().until(() -> admits(second, "anna"));
        assertThat(servedCertificate()).isEqualTo(renewed.leaf());
    }

    private Object servedCertificate() throws IOException {
        try (var socket = second.connect(HOST)) {
            return socket.getSession().getPeerCertificates()[0];
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aRemovalReachesTheOtherUnlessItsOwnFileHasACopyWhichTheStatusNames() throws Exception {
        startBoth(ANNA_AND_BOB, SITE);
        assertThat(admits(second, "bob")).isTrue();
        awaitStatus(first, 200);

        first.reload(ANNA);
        await().until(() -> !admits(second, "bob"));

        first.reload(ANNA_AND_BOB);
        second.reload(ANNA_AND_BOB);
        awaitNoSite(first);
        first.reload(ANNA);
        awaitProblem(second, "second keeps outdated settings in force", "a later version of console");
        assertThat(admits(second, "bob")).isTrue();
        assertThat(admits(first, "bob")).isFalse();

        second.reload("");
        awaitNoProblem(second, "setting-");
        assertThat(admits(second, "bob")).isFalse();
        assertThat(admits(second, "anna")).isTrue();
        assertThat(problems(first)).doesNotContain("setting-");

        second.reload(ANNA);
        first.reload("");
        awaitProblem(second, "second keeps removed settings in force");
        second.reload(ANNA);
        awaitNoProblem(second, "setting-");
    }

    @Test
    @Tag(Part.SLOW)
    void anOmissionOpensTheOtherLoadBalancerOnlyOnceTheOperatorSaysSo() throws Exception {
        startBoth(ALLOW + SITE, "");
        awaitStatus(second, 403);
        // With this, only the first load balancer's restraint keeps the list in force here.
        second.reload("password: \"anna:" + HASH.replace("'", "") + "\", local-settings: [password]");
        reopenDefaultsFor(second, "");

        first.close();
        first.launch(Optional.of(first.joining(second).write(SITE)), Map.of());
        awaitPeer(first);
        awaitStatus(first, 503);
        second.reload("auto-ban: {failures: 7}");
        await().until(() ->
                first.admin("GET /api/v1/effective-config", "").body().contains("auto-ban.failures"));
        assertThat(second.plain(HOST, "GET /").status()).isEqualTo(403);

        reopenDefaults(first);
        awaitStatus(first, 200);
        awaitStatus(second, 200);
    }

    private static void reopenDefaultsFor(InProcessBalancer balancer, String keys) throws IOException {
        balancer.write(keys);
        Response refusal = balancer.admin("POST /api/v1/reload", "");
        assertThat(refusal.body()).contains("scrimp reopen defaults");
        reopenDefaults(balancer);
        balancer.reload(keys);
    }

    @Test
    @Tag(Part.SLOW)
    void aStaticBackendThatLosesItsPasswordIsClosedOnBothUntilItSaysPublic() throws Exception {
        String site = SITE.replace("filters", "KEY filters");
        startBoth(site.replace("KEY", "password: \"anna:" + HASH.replace("'", "") + "\","), "");
        awaitStatus(second, 401);

        first.reload(site.replace("KEY", ""));
        awaitStatus(second, 503);

        first.reload(site.replace("KEY", "public: true,"));
        awaitStatus(second, 200);
    }

    private static String siteFor(String... users) {
        String list = Stream.of(users)
                .map(user -> "'" + user + ":" + HASH.substring(1))
                .collect(Collectors.joining(", "));
        return SITE.replace("filters", "password: [" + list + "], filters");
    }

    private void awaitOnBoth(String user, int status) {
        String header = "Authorization: Basic "
                + Base64.getEncoder().encodeToString((user + ":secret").getBytes(StandardCharsets.UTF_8));
        for (InProcessBalancer balancer : List.of(first, second)) {
            await().untilAsserted(() -> assertThat(
                            balancer.plain(HOST, "GET /", header).status())
                    .as(user)
                    .isEqualTo(status));
        }
    }

    @Test
    @Tag(Part.SLOW)
    void deletingAnOutdatedCopyOfAProtectedSiteLeavesTheLatestInForce() throws Exception {
        startBoth(siteFor("anna", "bob"), siteFor("anna", "bob"));
        first.reload(siteFor("anna"));
        awaitProblem(second, "second keeps outdated settings in force");
        awaitStatus(second, 503);
        // The outdated copy now has the newer file.
        second.reload(siteFor("anna", "bob") + ", auto-ban: {failures: 700}");
        awaitStatus(first, 503);

        second.reload("");

        awaitOnBoth("anna", 200);
        awaitOnBoth("bob", 401);
    }

    @Test
    @Tag(Part.SLOW)
    void deletingAnOutdatedCopyDoesNotRenewTheKeyPublic() throws Exception {
        startBoth("", siteFor("anna"));
        first.reload(SITE.replace("filters", "public: true, filters"));
        awaitProblem(second, "second keeps outdated settings in force");
        second.reload(siteFor("anna") + ", auto-ban: {failures: 700}");
        awaitStatus(second, 401);

        second.reload(ANNA);

        await().until(() -> admits(first, "anna"));
        awaitOnBoth("anna", 503);
    }

    @Test
    @Tag(Part.SLOW)
    void deletingTheLatestCopyReadmitsNobodyUntilTheOtherFileIsSavedOnItsMachine() throws Exception {
        startBoth("", siteFor("anna", "bob"));
        awaitOnBoth("bob", 200);
        first.reload(siteFor("anna"));
        awaitStatus(second, 503);

        first.reload("");

        awaitOnBoth("bob", 503);
        awaitProblem(first, "touch " + directory.resolve("second/lb.yaml") + "' and 'scrimp reload' on second.");
        assertThat(problems(first)).doesNotContainPattern("and 'scrimp reload' on (?!second)");
        second.reload(siteFor("anna", "bob"));
        awaitOnBoth("bob", 200);
    }

    @Test
    @Tag(Part.SLOW)
    void aListThatNoLoadBalancerHasClosesBothUntilItsFileExists() throws Exception {
        Path list = directory.resolve("list.txt");
        startBoth(SITE, "");

        second.write("filters: [{deny: 'file:" + list + "'}]");
        assertThat(second.admin("POST /api/v1/reload", "").body().strip()).isEqualTo("reloaded");
        awaitProblem(first, "list-unavailable", "no other load balancer has sent");
        awaitStatus(first, 503);
        awaitStatus(second, 503);

        Files.writeString(list, "192.0.2.1\n");
        awaitStatus(first, 200);
        awaitNoProblem(first, "list-unavailable");
    }

    @Test
    @Tag(Part.SLOW)
    void theOnlyLoadBalancerRefusesAReloadThatNamesAMissingListUntilItExists() throws Exception {
        Path list = directory.resolve("list.txt");
        first.start(SITE);
        awaitStatus(first, 200);

        first.write(SITE + ", filters: [{deny: 'file:" + list + "'}]");
        assertThat(first.admin("POST /api/v1/reload", "").body()).contains(list + " does not exist");
        assertThat(first.plain(HOST, "GET /").status()).isEqualTo(200);

        Files.writeString(list, "127.0.0.1\n");
        assertThat(first.admin("POST /api/v1/reload", "").body().strip()).isEqualTo("reloaded");
        awaitStatus(first, 403);
    }

    @Test
    @Tag(Part.SLOW)
    void removingAUserNamesEachLoadBalancerWhoseSettingsAdmitThem() throws Exception {
        startBoth(ANNA + ", " + siteFor("anna"), ANNA_AND_BOB + ", " + siteFor("anna", "carl"));

        await().untilAsserted(() -> assertThat(failuresOfRemoving("bob"))
                .containsExactly("edit 'console' in the configuration of second, and run 'scrimp reload' there"));
        assertThat(failuresOfRemoving("carl")).singleElement().asString().contains("static-backends/shop", "second");
        assertThat(failuresOfRemoving("dora")).isEmpty();
        assertThat(failuresOfRemoving("anna"))
                .filteredOn(line -> line.contains("'console'"))
                .hasSize(2);
    }

    private List<String> failuresOfRemoving(String user) throws IOException {
        return first.admin("DELETE /api/v1/users/" + user, "")
                .json()
                .path("failures")
                .valueStream()
                .map(JsonNode::asText)
                .toList();
    }

    @Test
    @Tag(Part.SLOW)
    void droppingAnAccessFilterForAllApplicationsOpensNothingUntilTheOperatorSaysSo() throws Exception {
        startBoth(SITE, ALLOW + ANNA);
        awaitStatus(first, 403);
        second.close();

        JsonNode revoked =
                first.admin("POST /api/v1/revocations", "{'name': 'second'}").json();
        await().untilAsserted(() -> assertThat(failuresOfRemoving("anna"))
                .singleElement()
                .asString()
                .contains("scrimp config drop-settings second"));
        assertThat(revoked.path("settings-remain-of"))
                .extracting(JsonNode::asText)
                .containsExactly("second");

        first.admin("DELETE /api/v1/load-balancers/second/settings", "").json();
        awaitStatus(first, 503);
        reopenDefaults(first);
        awaitStatus(first, 200);
    }

    @Test
    @Tag(Part.SLOW)
    void aMissingFileTakesNothingFromTheOtherLoadBalancer() throws Exception {
        startBoth(SITE, "");
        awaitStatus(second, 200);

        first.close();
        first.launch(
                Optional.empty(),
                Map.of(
                        "SCRIMP_BIND_ADDRESS",
                        "127.0.0.1",
                        "SCRIMP_PORT",
                        "0",
                        "SCRIMP_ADMIN_ADDRESS",
                        "127.0.0.1:0",
                        "SCRIMP_ADMIN_TOKEN",
                        InProcessBalancer.ADMIN_TOKEN,
                        "SCRIMP_CLUSTER_SECRET",
                        InProcessBalancer.SECRET,
                        "SCRIMP_PROVIDER",
                        "manual",
                        "SCRIMP_PROVIDER_CONFIG",
                        "{\"addresses\": \"" + second.clusterAddress() + "\"}",
                        "SCRIMP_STATE_DIR",
                        directory.resolve("first/state").toString()));
        awaitPeer(first);
        awaitProblem(first, "does not reach the other load balancers");
        assertThat(second.plain(HOST, "GET /").status()).isEqualTo(200);

        first.close();
        first.launch(Optional.of(first.joining(second).write("")), Map.of());
        awaitNoSite(second);
        awaitNoProblem(first, "settings-held-back");
    }

    @Test
    @Tag(Part.SLOW)
    void anAllowListThatOnlyOneHadAtTheUpgradeDoesNotCloseTheOther() throws Exception {
        String local = "local-settings: [allow], ";
        first.start(local + ALLOW + SITE);
        second.invitedBy(first, "second").start(SITE);
        awaitStatus(second, 200);
        second.close();
        first.close();
        for (String name : List.of("first", "second")) {
            Path state = directory.resolve(name + "/state");
            Files.delete(state.resolve("cluster/settings.jsonl"));
            Files.delete(state.resolve("cluster/settings.jsonl.copy"));
            Files.writeString(state.resolve("format"), "4\n");
            new StateUpgrade(state, Role.LOAD_BALANCER).run();
        }

        first.start(ALLOW + SITE);
        second.launch(Optional.of(second.joining(first).write(SITE)), Map.of());
        awaitProblem(second, "second lacks settings of", "\\\"local-settings\\\": [\\\"allow\\\"]");
        // It is closed until the operator accepts the difference, as it was before the upgrade.
        awaitStatus(second, 503);
        reopenDefaults(second);
        awaitStatus(second, 200);

        first.reload("allow: 192.0.2.2, " + SITE + ", " + ANNA);
        await().until(() -> admits(second, "anna"));
        assertThat(second.plain(HOST, "GET /").status()).isEqualTo(200);
        assertThat(first.plain(HOST, "GET /").status()).isEqualTo(403);

        first.reload(local + ALLOW + SITE);
        awaitNoProblem(second, "setting-not-shared");
        assertThat(second.plain(HOST, "GET /").status()).isEqualTo(200);

        first.reload("local-settings: [], " + ALLOW + SITE);
        awaitStatus(second, 403);
    }

    @Test
    @Tag(Part.SLOW)
    void theSettingsOfARevokedLoadBalancerStayUntilTheyAreDropped() throws Exception {
        startBoth("", SITE);
        awaitStatus(first, 200);
        String drop = "DELETE /api/v1/load-balancers/second/settings";
        assertThat(first.admin(drop, "").status()).isEqualTo(404);

        second.close();
        first.admin("POST /api/v1/revocations", "{'name': 'second'}").json();
        awaitProblem(first, "static-backends/shop", "'scrimp config drop-settings second'");
        assertThat(first.plain(HOST, "GET /").status()).isEqualTo(200);

        first.admin(drop, "").json();
        awaitNoSite(first);
        awaitNoProblem(first, "settings-of-former-machine");
        assertThat(first.admin("GET /api/v1/events", "").json().path("events"))
                .filteredOn(event -> event.path("message").asText().equals("stripped of its settings by admin"))
                .extracting(event -> event.path("label").asText())
                .containsExactly("second");
    }

    @Test
    @Tag(Part.SLOW)
    void anInvitationNamesTheTrustedProxiesWhichStayOnTheirMachine() throws Exception {
        startBoth(
                "trusted-proxies: [cloudflare, 192.0.2.7], filters: [{deny: 'file:/srv/bad.txt'}], allowed-domains: '*.a.test'",
                "");

        assertThat(first.admin("POST /api/v1/invitations", "{'role': 'lb'}")
                        .json()
                        .path("warnings")
                        .valueStream()
                        .map(JsonNode::asText))
                .satisfiesExactly(
                        proxies -> assertThat(proxies).endsWith("\"trusted-proxies\": [\"cloudflare\",\"192.0.2.7\"]"));
        assertThat(second.admin("GET /api/v1/effective-config", "").body())
                .contains("*.a.test")
                .doesNotContain("192.0.2.7");
    }
}
