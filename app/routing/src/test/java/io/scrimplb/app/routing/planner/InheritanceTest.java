package io.scrimplb.app.routing.planner;

import static io.scrimplb.app.routing.registry.Definitions.OPEN;
import static io.scrimplb.app.routing.registry.Definitions.PUBLIC;
import static io.scrimplb.app.routing.registry.Definitions.file;
import static io.scrimplb.app.routing.registry.Definitions.keys;
import static io.scrimplb.app.routing.registry.Definitions.password;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Branch;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.application.Restriction;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.routing.registry.Definitions;
import io.scrimplb.app.routing.registry.TestCluster;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What lies below a protected site is protected too, and the domains and ports of one application are one site. */
class InheritanceTest {

    private static final String LAN = "'allow': '10.0.0.0/8'";
    private static final Application SITE = file("site", "a.test/", keys(LAN, password("anna")), 1);
    private static final Application ADMIN = file("admin", "a.test/admin", keys(password("root")), 1);

    private final TestCluster cluster = new TestCluster();

    private void run(Application... applications) {
        cluster.backend("one", applications).registry.spec();
    }

    private String at(String url) {
        return Definitions.checks(cluster.registry.spec(), TestCluster.DEFAULT_PORT, url);
    }

    private static Application api(String... keys) {
        return file("api", "a.test/api", keys(keys), 1).withPort(4000);
    }

    private static Application withWww(Application site) {
        return site.withDomains(List.of("a.test", "www.a.test"));
    }

    @Test
    void aPathInheritsEachKindThatItLacksWithoutAProblem() {
        run(SITE, api("'allow': '10.1.0.0/16'"), file("deep", "a.test/api/v2/x", OPEN, 1));

        assertThat(at("a.test/api")).isEqualTo("api 10.1.0.0/16 anna");
        assertThat(at("a.test/api/v2/x")).isEqualTo("deep 10.1.0.0/16 anna");
        assertThat(cluster.problems()).isEmpty();
        assertThat(cluster.registry.status().inheritedBy("api"))
                .containsExactly(new InheritedFilter(Restriction.Kind.IDENTITY, "a password", "site"));
    }

    @Test
    void theConsolesProtectionIsInherited() {
        cluster.decide("applications", "site", keys(LAN));
        run(file("site", "a.test/", OPEN, 1), api());

        assertThat(at("a.test/api")).isEqualTo("api 10.0.0.0/8");
    }

    @Test
    void aListForAllApplicationsDoesNotStandInForThatOfTheSite() {
        cluster.decide("defaults", "applications", keys("'allow': '10.0.0.0/7'"));
        run(SITE, api());

        assertThat(at("a.test/api")).contains("10.0.0.0/7", "10.0.0.0/8");
    }

    @Test
    void conditionsAndExemptionsApplyAsWritten() {
        String rule =
                "'filters': [{'when': {'paths': '/api/a'}, 'unless': {'paths': '/api/a/b'}, 'allow': '10.1.0.0/16'}]";
        run(file("site", "a.test/", keys(rule), 1), api());

        assertThat(List.of(at("a.test/api"), at("a.test/api/a"), at("a.test/api/a/b")))
                .containsExactly("api", "api 10.1.0.0/16", "api");
    }

    @Test
    void anOwnPasswordHoldsForItsPathsAndTheInheritedOneElsewhere() {
        run(SITE, api(password("bob"), "'protected-paths': '/api/admin'"));

        assertThat(at("a.test/api/admin")).isEqualTo("api 10.0.0.0/8 bob");
        assertThat(at("a.test/api/x")).isEqualTo("api 10.0.0.0/8 anna");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void whatIsExemptFromAnOwnPasswordMeetsTheInheritedOne() {
        String users = password("bob").replace("'password': 'bob:", "'auth': {'users': {'bob': '") + "}}";
        run(SITE, api("'filters': [{'unless': {'paths': '/api/up'}, " + users + "}]"));

        assertThat(at("a.test/api/x")).isEqualTo("api 10.0.0.0/8 bob");
        assertThat(at("a.test/api/up")).isEqualTo("api 10.0.0.0/8 anna");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void onlyTheRoutesBelowTheSiteInherit() {
        run(SITE, api().withDomains(List.of("a.test", "b.test")));

        assertThat(at("a.test/api")).isEqualTo("api 10.0.0.0/8 anna");
        assertThat(at("b.test/api")).isEqualTo("api");
    }

    @Test
    void aPathOfAnExactHostInheritsFromAWildcardButTheHostItselfDoesNot() {
        run(SITE.withDomains(List.of("*.test")), api(), file("other", "b.test/", OPEN, 1));

        assertThat(at("a.test/api")).isEqualTo("api 10.0.0.0/8 anna");
        assertThat(at("b.test/")).isEqualTo("other");
    }

    @Test
    void publicDropsWhatIsInheritedAndKeepsItsOwnFilters() {
        run(SITE, api("'public': true", password("guest")), file("deep", "a.test/api/x", OPEN, 1));

        assertThat(at("a.test/api")).isEqualTo("api guest");
        assertThat(at("a.test/api/x")).isEqualTo("deep guest");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void oneReplicasPublicDoesNotExemptTheEndpointsOfAnother() {
        run(SITE);
        cluster.limited("two", TestCluster.token("a.test"), api());
        cluster.limited("three", TestCluster.token("a.test"), file("api", "a.test/api", PUBLIC, 2));

        assertThat(at("a.test/api")).isEqualTo("api 10.0.0.0/8 anna");
    }

    @Test
    void aRedirectInheritsNothingButPassesTheProtectionOn() {
        run(SITE, api("'redirect': 'b.test'"), file("deep", "a.test/api/x", OPEN, 1));

        assertThat(at("a.test/api")).isEqualTo("api 308");
        assertThat(at("a.test/api/x")).isEqualTo("deep 10.0.0.0/8 anna");
    }

    @Test
    void theApplicationsOfALoginInheritNothing() {
        var forward = new LoginConfig.Forward(
                URI.create("http://localhost/oauth2/auth"), Optional.of("proxy"), Optional.of("/start/?rd={url}"));
        var oidc = new LoginConfig.Oidc(
                URI.create("https://a.test/auth/realms/x"),
                "id",
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Duration.ofHours(1),
                false);
        cluster.setLogins(
                new LoginConfig("sso", forward, List.of(), List.of(), List.of("a.test")),
                new LoginConfig("oidc", oidc, List.of(), List.of(), List.of("a.test")));
        run(
                file("site", "a.test/", keys("'login': 'sso'"), 1),
                file("proxy", "a.test/oauth2", OPEN, 1),
                file("start", "a.test/start", OPEN, 1),
                file("issuer", "a.test/auth", OPEN, 1),
                api());

        assertThat(List.of(at("a.test/oauth2"), at("a.test/start"), at("a.test/auth"), at("a.test/api")))
                .containsExactly("proxy", "start", "issuer", "api sso");
    }

    @Test
    void aLoginOnAnotherPortExemptsNothing() {
        var forward = new LoginConfig.Forward(
                URI.create("http://a.test:9091/api/verify"), Optional.empty(), Optional.empty());
        cluster.setLogins(new LoginConfig("sso", forward, List.of(), List.of(), List.of("a.test")));

        run(file("site", "a.test/", keys("'login': 'sso'"), 1), api());

        assertThat(at("a.test/api")).isEqualTo("api sso");
    }

    @Test
    void aPathInheritsAllIdentityFiltersOfItsSite() {
        String users = "{'auth': {'users': {"
                + password("bob").replace("'password': ", "").replace("bob:", "bob': '")
                + "}}, 'when': {'paths': '/api/admin'}}";
        Application site = file("site", "a.test/", keys(password("anna"), "'filters': [" + users + "]"), 1);
        run(site);
        String ofSite = at("a.test/api/admin");

        run(site, api());

        assertThat(at("a.test/api/admin"))
                .isEqualTo(ofSite.replace("site", "api"))
                .isNotEqualTo(at("a.test/api"));
    }

    @Test
    void theKeyOfALimitedMachineDoesNotOpenThePathsBelowIt() {
        Application deep = file("deep", "a.test/api/v2", OPEN, 1).withPort(4001);
        run(SITE, deep);
        cluster.limited("shop", TestCluster.token("a.test"), api("'public': true"));
        assertThat(List.of(at("a.test/api"), at("a.test/api/v2"))).containsExactly("api", "deep 10.0.0.0/8 anna");

        run(deep);
        cluster.limited("shop", TestCluster.token("a.test"), file("shop", "a.test/", PUBLIC, 2));

        assertThat(List.of(at("a.test/"), at("a.test/api/v2"))).containsExactly("shop", "503");
    }

    @Test
    void aRedirectThatHasLostOneRulePassesDownTheOthers() {
        cluster.decide("applications", "site", keys(password("anna")));
        run(file("site", "a.test/", keys(LAN, "'protected-paths': ['/admin']"), 1), api());

        run(file("site", "a.test/", keys("'redirect': 'https://b.test'"), 2), api());

        assertThat(at("a.test/api")).isIn("api anna", "503");
    }

    @Test
    void aPathWhoseFileIsCutShortKeepsWhatItInherited() {
        run(SITE, api());

        run(SITE, file("api", "a.test/", OPEN, 2).withDomains(List.of()).withPort(4000));

        assertThat(at("b.test/")).isEqualTo("api 10.0.0.0/8 anna");
    }

    @Test
    void anApplicationWithoutDomainsGetsWhatAPathOnItsServerInherits() {
        run(SITE, api(), file("bare", "a.test/", OPEN, 1).withDomains(List.of()).withPort(4000));

        assertThat(List.of(at("b.test/"), at("b.test/api"))).containsExactly("bare", "bare 10.0.0.0/8 anna");
    }

    @Test
    void thePasswordOfAPathOnAnotherServerDoesNotOpenTheSitesServer() {
        run(withWww(SITE), ADMIN.withPort(4000));

        assertThat(at("www.a.test/admin")).isEqualTo("site 10.0.0.0/8 anna");
    }

    @Test
    void aProtectedPathFollowsItsSiteToAnotherDomain() {
        run(file("site", "a.test/", OPEN, 1), ADMIN);

        run(file("site", "b.test/", OPEN, 2), ADMIN);
        assertThat(List.of(at("b.test/"), at("b.test/admin"))).containsExactly("site", "site root");

        run(file("site", "b.test/", OPEN, 2), file("admin", "b.test/admin", keys(password("root")), 2));
        assertThat(at("b.test/admin")).isEqualTo("admin root");
        assertThat(cluster.problems()).isEmpty();

        run(file("site", "b.test/", OPEN, 2));
        cluster.reopen("lb", "b.test/admin");
        assertThat(at("b.test/admin")).isEqualTo("site");
    }

    @Test
    void anApplicationWithoutDomainsIsNotTheSiteOfAPathOnAnotherServer() {
        Application blog =
                file("blog", "a.test/", OPEN, 1).withDomains(List.of()).withPort(4000);
        Application other = file("other", "c.test/admin", OPEN, 1).withPort(4001);

        run(blog, other, ADMIN);
        assertThat(List.of(at("b.test/admin"), at("c.test/admin"))).containsExactly("blog", "other");

        run(blog, other);
        assertThat(List.of(at("a.test/admin"), at("b.test/admin"), at("c.test/admin")))
                .containsExactly("503", "blog", "other");
    }

    @Test
    void aPathInheritsTheNewFiltersOfASiteThatIsHeldBack() {
        run(file("site", "a.test/", keys(password("anna")), 1), ADMIN);

        run(file("site", "a.test/", keys(LAN), 2), ADMIN);

        assertThat(List.of(at("a.test/"), at("a.test/admin"))).containsExactly("503", "admin 10.0.0.0/8 root");
    }

    @Test
    void aPathDoesNotOpenWhenTheSiteGoesAwayUntilItSaysPublic() {
        run(SITE, api());

        run(api());
        assertThat(at("a.test/api")).isEqualTo("503");
        assertThat(cluster.problems().toString())
                .contains("'scrimp add api --public'", "'scrimp reopen http://a.test:8080/'");

        run(file("api", "a.test/api", PUBLIC, 2));
        assertThat(at("a.test/api")).isEqualTo("api");
    }

    @Test
    void reopeningTheSiteOpensWhatLiesBelowItAndSaysSoButAPatternDoesNot() {
        run(SITE, api());
        run(api());

        cluster.reopen("lb", "*");
        assertThat(at("a.test/api")).isEqualTo("503");

        assertThat(cluster.reopen("lb", "a.test").notes().toString()).contains("api");
        assertThat(at("a.test/api")).isEqualTo("api");
    }

    @Test
    void aProtectedPathKeepsItsFiltersOnTheOtherDomainsOfItsSite() {
        run(withWww(file("site", "a.test/", OPEN, 1)), ADMIN);

        assertThat(List.of(at("www.a.test/admin"), at("www.a.test/"), at("a.test/admin")))
                .containsExactly("site root", "site", "admin root");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void thePasswordOfAPathHoldsInPlaceOfThatOfItsSite() {
        run(withWww(SITE), ADMIN);

        assertThat(at("www.a.test/admin")).isEqualTo("site 10.0.0.0/8 root");
        assertThat(at("www.a.test/")).isEqualTo("site 10.0.0.0/8 anna");
        assertThat(cluster.problems()).isEmpty();
    }

    @Test
    void aProtectedPathFollowsItsSiteToAnotherPort() {
        run(file("site", "a.test/", OPEN, 1).withListenPort(8500), ADMIN);

        assertThat(Definitions.checks(cluster.registry.spec(), 8500, "a.test/admin"))
                .isEqualTo("site root");
    }

    @Test
    void anotherServerOnAnotherPortIsNotThatSite() {
        run(
                file("site", "a.test/", OPEN, 1),
                ADMIN,
                file("tool", "a.test/", OPEN, 1).withPort(4000).withListenPort(8500));

        assertThat(Definitions.checks(cluster.registry.spec(), 8500, "a.test/admin"))
                .isEqualTo("tool");
    }

    @Test
    void aRefusedPathIsRefusedOnAllDomains() {
        run(
                withWww(file("site", "a.test/", OPEN, 1)),
                file("no", "a.test/admin", keys("'filters': [{'respond': 403}]"), 1));

        assertThat(at("www.a.test/admin")).isEqualTo("site 403");
    }

    @Test
    void aClosedPathIsClosedOnAllDomainsUntilItIsReopened() {
        Application site = withWww(file("site", "a.test/", OPEN, 1));
        run(site, ADMIN);
        run(site);

        assertThat(List.of(at("www.a.test/admin"), at("www.a.test/"))).containsExactly("503", "site");

        cluster.reopen("lb", "a.test");
        assertThat(at("www.a.test/admin")).isEqualTo("site");
    }

    @Test
    void aPublicSiteDeclinesTheFiltersOfAPathOnlyIfThatHasAnotherServer() {
        Application site = withWww(file("site", "a.test/", PUBLIC, 1));

        run(site, ADMIN);
        assertThat(at("www.a.test/admin")).isEqualTo("site root");

        run(site, ADMIN.withPort(4000));
        assertThat(at("www.a.test/admin")).isEqualTo("site");
    }

    @Test
    void thePathOfALimitedMachineReachesOnlyItsDomains() {
        run(file("site", "a.test/", OPEN, 1).withDomains(List.of("a.test", "b.test")));
        cluster.limited("shop", TestCluster.token("a.test"), ADMIN);

        assertThat(at("b.test/admin")).isEqualTo("site");
    }

    @Test
    void anApplicationWithoutDomainsInheritsFromItsServerButANamedOneDoesNot() {
        run(SITE, anyHost("blog", 3000), file("named", "b.test/", OPEN, 1));

        assertThat(at("192.0.2.1/")).isEqualTo("blog 10.0.0.0/8 anna");
        assertThat(at("b.test/")).isEqualTo("named");
    }

    @Test
    void anApplicationWithoutDomainsInheritsOnlyThePathsThatAreProtectedOnItsServer() {
        run(file("site", "a.test/", OPEN, 1), ADMIN, api(LAN), anyHost("blog", 3000));

        assertThat(List.of(at("192.0.2.1/"), at("192.0.2.1/admin"), at("192.0.2.1/api")))
                .containsExactly("blog", "blog root", "blog");
    }

    private static Application anyHost(String name, int port) {
        return file(name, "x/", OPEN, 1).withDomains(List.of()).withPort(port);
    }

    private static Application fromTraefik(Application application, boolean setByTraefik) {
        Map<String, Restriction.Layer> layers = new HashMap<>();
        if (setByTraefik) {
            application
                    .options()
                    .settings()
                    .accessHashes()
                    .forEach(hash -> layers.put(hash, Restriction.Layer.TRAEFIK));
        }
        return application.withOrigin(
                application.origin().withAttribution(new Origin.Attribution(true, layers, List.of())));
    }

    @Test
    void traefiksRoutersInheritOnlyWhatWasSetInOurOwnTerms() {
        run(fromTraefik(SITE, true), fromTraefik(api(), true), file("own", "a.test/own", OPEN, 1));
        assertThat(List.of(at("a.test/api"), at("a.test/own"))).containsExactly("api", "own 10.0.0.0/8 anna");

        run(fromTraefik(SITE, false), fromTraefik(api(), true));
        assertThat(at("a.test/api")).isEqualTo("api 10.0.0.0/8 anna");
    }

    private static Application behindChild(Application application) {
        var access = new Branch.Access(Restriction.in(application), false);
        String hash = application.options().settings().accessHash();
        return application
                .withSettings(SettingsLayer.NONE)
                .withBranch(new Branch(List.of("child"), 1, 100, Branch.State.FIT, false, hash, Optional.of(access)));
    }

    @Test
    void aParentClosesWhatInheritsFromAChildUnlessThatChildServesIt() {
        cluster.backend("child", behindChild(SITE), behindChild(file("theirs", "a.test/theirs", OPEN, 1)));
        run(api(), file("deep", "a.test/theirs/x", OPEN, 1));

        assertThat(List.of(at("a.test/theirs"), at("a.test/api"), at("a.test/theirs/x")))
                .containsExactly("theirs", "503", "503");
        assertThat(cluster.problems().toString()).contains("only a child load balancer", "'scrimp add api --public'");
    }

    @Test
    void aChildsRuleForAnotherPathClosesNothingAtItsParent() {
        cluster.backend("child", behindChild(file("site", "a.test/", keys(LAN, "'protected-paths': '/admin'"), 1)));
        run(api());

        assertThat(at("a.test/api")).isEqualTo("api");
    }
}
