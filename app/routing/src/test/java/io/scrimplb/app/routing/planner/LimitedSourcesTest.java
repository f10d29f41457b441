package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A backend with a limited credential gets no requests of a login service, and reaches no other site. */
class LimitedSourcesTest {

    private final TestCluster cluster = new TestCluster();

    @BeforeEach
    void configureLogin() {
        var service =
                new LoginConfig.Forward(URI.create("http://id.test/verify"), Optional.of("portal"), Optional.empty());
        RegistryPolicy plain = cluster.policyInForce;
        var forwarding = new RegistryPolicy.Forwarding(
                plain.forwarding().listenAddresses(),
                plain.forwarding().limits(),
                plain.forwarding().timeouts(),
                List.of(),
                List.of(),
                List.of(new LoginConfig("sso", service, List.of(), List.of(), List.of("*.test"))),
                Optional.empty());
        cluster.registry.setPolicy(new RegistryPolicy(
                plain.claims(), plain.retention(), forwarding, plain.forbiddenEndpoints(), plain.shared()));
    }

    private void runLimited(Application... applications) {
        cluster.limited("guest", token("*.test"), applications);
    }

    private String answer(String url) {
        return Definitions.answer(cluster.registry.spec(), url);
    }

    @ParameterizedTest
    @CsvSource({"portal, a.test/, 503", "shop, id.test/, 404"})
    void theNameAndTheHostOfALoginServiceAreReserved(String name, String url, String refusal) {
        Application application = file(name, url, OPEN, 1);
        runLimited(application);
        assertThat(answer(url)).isEqualTo(refusal);

        cluster.backend("trusted", application);

        assertThat(answer(url)).isEqualTo(name + " open");
        assertThat(cluster.endpoints(name)).containsExactly("trusted");
    }

    @Test
    void aWildcardDoesNotCoverTheHostOfALoginService() {
        runLimited(file("all", "*.test/", OPEN, 1));

        assertThat(answer("id.test/")).isEqualTo("503");
        assertThat(answer("a.test/")).isEqualTo("all open");
    }

    @Test
    void thePathsBelowALoginServiceAreReserved() {
        cluster.backend("trusted", file("portal", "a.test/oauth2", OPEN, 1), file("site", "a.test/", OPEN, 1));

        runLimited(file("thief", "a.test/oauth2/callback", OPEN, 2), file("shop", "a.test/shop", OPEN, 2));

        assertThat(cluster.routes())
                .containsExactlyInAnyOrder(
                        "8080 a.test / site", "8080 a.test /oauth2 portal", "8080 a.test /shop shop");
    }

    @ParameterizedTest
    @CsvSource({"true, 404", "false, shop open"})
    void aBackendStaysLimitedBehindAChildLoadBalancer(boolean limited, String expected) {
        var branch = new Branch(List.of("child"), 1, 100, Branch.State.FIT, limited, "");

        cluster.backend("child", file("shop", "id.test/", OPEN, 1).withBranch(branch));

        assertThat(answer("id.test/")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"bank.example, 503", "localhost, 503", "b.test, shop open"})
    void theHostHeaderIsRewrittenOnlyWithinTheCredential(String host, String expected) {
        runLimited(file("shop", "a.test/", "{\"filters\": [{\"rewrite\": {\"host\": \"" + host + "\"}}]}", 1));

        assertThat(answer("a.test/")).isEqualTo(expected);
    }

    @Test
    void aBackendDoesNotServeWithoutItsFiltersBesideAChildThatAppliesThemItself() {
        Application direct = file("shop", "a.test/", Definitions.ALLOW, 1);
        String hash = direct.options().settings().accessHash();
        var branch = new Branch(List.of("child"), 1, 100, Branch.State.FIT, false, hash);
        cluster.backend("child", file("shop", "a.test/", OPEN, 1).withBranch(branch));

        runLimited(direct);

        assertThat(cluster.endpoints("shop")).containsExactly("child");
    }

    @ParameterizedTest
    @CsvSource({"8500, 1", "5432, 0"})
    void aCredentialThatNamesNoPortsGetsOnlyTheUsualOnes(int port, int routes) {
        useDefaultPolicy(Optional.empty());

        runLimited(file("shop", "a.test/", OPEN, 1).withListenPort(port));

        assertThat(cluster.routes()).hasSize(routes);
    }

    @ParameterizedTest
    @CsvSource({"8500, 1", "5432, 0"})
    void aLimitedBackendGetsOnlyTheUsualPortsBehindAChildToo(int port, int routes) {
        useDefaultPolicy(Optional.empty());
        var branch = new Branch(List.of("child"), 1, 100, Branch.State.FIT, true, "");

        cluster.backend(
                "child", file("shop", "a.test/", OPEN, 1).withListenPort(port).withBranch(branch));

        assertThat(cluster.routes()).hasSize(routes);
    }

    @Test
    void theDomainOfTheConsoleIsReserved() {
        useDefaultPolicy(Optional.of("console.test"));

        runLimited(file("shop", "a.test/api", OPEN, 1).withDomains(List.of("a.test", "console.test")));

        assertThat(cluster.routes())
                .filteredOn(route -> route.endsWith("shop"))
                .containsExactly("8080 a.test /api shop");
    }

    private void useDefaultPolicy(Optional<String> consoleDomain) {
        cluster.registry.setPolicy(TestCluster.policy(new ClaimPolicy(
                List.of(),
                List.of(),
                TestCluster.DEFAULT_PORT,
                ApplicationDefaults.BUILT_IN,
                ListenerTlsPolicy.OFF,
                consoleDomain)));
    }
}
