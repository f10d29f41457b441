package io.scrimplb.app.routing.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.core.config.ApplicationDefaults;
import io.scrimplb.app.core.config.SharedConfig;
import io.scrimplb.app.core.config.SharedConfigReader;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Role;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What an operator is told before a change. The backends web1 and web2 offer blog at 10.0.0.3 and 10.0.0.4. */
final class ChangeEffectsTest {
    private final TestCluster cluster = new TestCluster()
            .backend("web1", TestCluster.http("blog", "blog.test"))
            .backend("web2", TestCluster.http("blog", "blog.test"));

    private static SharedConfig config(String... keysAndTexts) {
        Map<String, Map<String, String>> documents = new TreeMap<>();
        for (int i = 0; i < keysAndTexts.length; i += 2) {
            String[] key = keysAndTexts[i].split("/");
            documents
                    .computeIfAbsent(key[0], kind -> new TreeMap<>())
                    .put(key[1], keysAndTexts[i + 1].replace('\'', '"'));
        }
        return SharedConfigReader.read(documents).config();
    }

    private List<String> effects(SharedConfig before, SharedConfig after) {
        return new ChangeEffects(ApplicationDefaults.BUILT_IN, List.of(), cluster.registry.status())
                .of(before, after)
                .lines();
    }

    private List<String> effects(String... keysAndTexts) {
        return effects(SharedConfig.EMPTY, config(keysAndTexts));
    }

    @Test
    void theLossOfTheLastEndpointComesFirst() {
        SharedConfig one = config("members/web1", "{'state':'draining'}");

        assertThat(effects(SharedConfig.EMPTY, one)).containsExactly("blog: web1:3000 gets no new requests");
        assertThat(effects(one, config("members/web1", "{'state':'draining'}", "members/web2", "{'state':'disabled'}")))
                .containsExactly(
                        "blog has no endpoint left, so its clients get 503",
                        "blog: web2:3000 gets no new requests and no health checks");
        assertThat(effects(one, SharedConfig.EMPTY)).containsExactly("blog: web1:3000 gets requests again");
    }

    @Test
    void aChangeSaysWhetherATenantGetsIt() {
        cluster.limited("guest", TestCluster.token("wiki.test"), TestCluster.http("wiki", "wiki.test"));

        assertThat(effects("applications/wiki", "{'balance':'random'}"))
                .anyMatch(line ->
                        line.contains("wiki@wiki.test belongs to a tenant, so this change does not apply to it"));
        assertThat(effects("applications/wiki", "{'owner':'wiki.test'}"))
                .containsExactly("the tenant at wiki.test gets the name wiki and its settings");
    }

    @Test
    void aNameThatNobodyHasIsDoubted() {
        assertThat(effects("applications/blok", "{'balance':'random'}"))
                .contains(
                        "there is currently no application named blok; the change will apply once the application appears");
        assertThat(effects("applications/blog", "{'endpoints':{'10.0.0.9:80':{'state':'disabled'}}}"))
                .containsExactly(
                        "blog currently has no endpoint 10.0.0.9:80; the change will apply once that endpoint appears");
        assertThat(effects("members/web", "{'state':'disabled'}"))
                .containsExactly(
                        "there is currently no backend named web; the change will apply once that backend appears");
        String run = cluster.registry.status().members().stream()
                .filter(member -> member.host().equals("web1"))
                .findFirst()
                .orElseThrow()
                .handle();
        assertThat(effects("members/" + run, "{'state':'disabled'}"))
                .contains(run + " is a temporary id that changes when the backend restarts, so this setting"
                        + " will then stop applying; use members/web1 for a permanent setting");
    }

    @Test
    void aLoadBalancerThatIsSwitchedOffMayGoWithoutAnAlert() {
        String balancer = cluster.registry.status().members().stream()
                .filter(member -> member.role() == Role.LOAD_BALANCER)
                .findFirst()
                .orElseThrow()
                .host();
        assertThat(effects("members/" + balancer, "{'state':'disabled'}"))
                .containsExactly("no alert will be sent if the load balancer " + balancer + " is lost");
    }

    @Test
    void changedValuesAreShownWithThoseBefore() {
        assertThat(effects("applications/blog", "{'balance':'random','endpoints':{'10.0.0.3:3000':{'weight':5}}}"))
                .containsExactly(
                        "blog: web1:3000 gets the weight 5 instead of 100",
                        "blog: balance.policy is random instead of p2c");
        assertThat(effects("defaults/applications", "{'queue-size':1}"))
                .containsExactly("applications that use the defaults: queue-size is 1 instead of 100");
        assertThat(effects("static-backends/legacy", "{'addresses':['10.0.0.7:80']}"))
                .containsExactly("legacy is served from 10.0.0.7:80");
    }

    @Test
    void aLoginThatIsNotThereIsAnOutage() {
        String filters = "'filters':[{'auth':{'login':'soo'}}]";

        for (String document : List.of("applications/blog", "defaults/applications", "static-backends/old")) {
            String addresses = document.startsWith("static") ? "'addresses':['10.0.0.7:80']," : "";
            assertThat(effects(document, "{" + addresses + filters + "}").get(0))
                    .contains("auth refers to the login soo", "get 503");
        }
    }

    @Test
    void aNewUserAndANewPasswordAreChangesThatShowNoHash() {
        String users = "{'filters':[{'auth':{'users':{'anna':'$2b$10$%s'}}}]}";
        SharedConfig first = config("applications/blog", users.formatted("a".repeat(53)));

        assertThat(effects(SharedConfig.EMPTY, first)).containsExactly("blog: filters[0].auth.users.anna is ********");
        assertThat(effects(first, config("applications/blog", users.formatted("b".repeat(53)))))
                .containsExactly("blog: changes a filter value that is masked here, such as a password or a header");
    }

    @Test
    void aNewHeaderIsAChange() {
        assertThat(effects("applications/blog", "{'filters':[{'headers':{'response':{'set':{'X-A':'1'}}}}]}"))
                .singleElement()
                .asString()
                .contains("header");
    }

    @Test
    void aMaintenanceNamesItsEnd() {
        assertThat(effects(
                        "applications/blog",
                        "{'maintenance':{'until':'2030-01-31T18:00:00Z','allow':['192.0.2.0/24']}}"))
                .containsExactly("blog is closed until 2030-01-31T18:00:00Z, except for 192.0.2.0/24");
    }

    @Test
    void filtersAndConditionsThatNeedHttpDoNotFitAnApplicationWithoutIt() {
        cluster.backend("web3", TestCluster.tcp("db", 8500));

        assertThat(misfits("{'rate-limit':{'requests':1}}"))
                .singleElement()
                .asString()
                .contains("needs HTTP, but the protocol is tcp");
        assertThat(misfits("{'filters':[{'respond':403}]}")).hasSize(1);
        assertThat(misfits("{'filters':[{'when':{'paths':'/a'},'allow':'10.0.0.1'}]}"))
                .hasSize(1);
        assertThat(misfits("{'filters':[{'when':{'domains':'a.test'},'deny':'10.0.0.1'}]}"))
                .hasSize(1);
        assertThat(misfits("{'filters':[{'unless':[{'clients':'private'}],'deny':'0.0.0.0/0'}]}"))
                .isEmpty();
    }

    private List<String> misfits(String document) {
        return ChangeEffects.misfits(
                SharedConfigReader.read(Map.of("applications", Map.of("db", document.replace('\'', '"'))))
                        .config(),
                cluster.registry.status());
    }

    @Test
    void manyChangesAreOnlyCounted() {
        String[] many = new String[100];
        Arrays.setAll(many, i -> i % 2 == 0 ? "static-backends/s" + i : "{'addresses':['10.0.0.7:80']}");

        assertThat(effects(many)).hasSize(ChangeEffects.MAX_LINES + 1).contains("and 30 more changes");
    }
}
