package io.scrimplb.app.agent.containers;

import static io.scrimplb.app.agent.containers.ScriptedEngine.container;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.agent.catalogue.AgentProblem;
import io.scrimplb.app.agent.containers.engine.Container;
import io.scrimplb.app.agent.containers.engine.Image;
import io.scrimplb.app.core.config.ApplicationDefinition;
import io.scrimplb.app.model.problem.Problem;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ContainerTableTest {
    private static final String ADMIN = "scrimp.paths=/admin";
    private static final String DOMAIN = "scrimp.domains=a.test";
    private static final String ALLOW = "scrimp.filters.0.allow=10.0.0.0/8";

    private final ContainerTable table = new ContainerTable(ScriptedEngine.reading(), new TraefikConfirmation());
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private boolean connected = true;

    private void run(String name, String... labels) {
        table.put(
                Container.of(container(name, "172.17.0.2", 80, labels).put("Created", now.toString()), Set.of()),
                Image.NONE,
                now);
        reach();
    }

    private void reach() {
        var way = new ContainerNetworks.Way(new InetSocketAddress("172.17.0.2", 80), false, null, false);
        table.unreached().forEach(port -> table.searched(port, List.of(way), Optional.of(way)));
        after(Duration.ofSeconds(1));
    }

    private List<ApplicationDefinition> applications() {
        return table.result(now, connected).applications();
    }

    private List<String> after(Duration time) {
        applications();
        ContainerTable.Result before = table.result(now, connected);
        boolean resting = !table.hasDeadlines(now);
        now = now.plus(time);
        if (resting) {
            assertThat(table.result(now, connected))
                    .as("a result without deadlines")
                    .isEqualTo(before);
        }
        return applications().stream()
                .map(ApplicationDefinition::application)
                .map(one -> one.hasPort() ? one.identity() : one.name() + (one.isClosed() ? " closed" : "?"))
                .toList();
    }

    @Test
    void aDeletedContainerKeepsItsRoutesAndFiltersForAWhileAndRequestsWaitLonger() {
        run("admin", DOMAIN, ADMIN, ALLOW);

        table.remove("admin");

        assertThat(after(ContainerTable.REPLACEMENT.minusSeconds(1))).containsExactly("admin?");
        assertThat(applications().get(0).application().paths()).containsExactly("/admin");
        assertThat(applications().get(0).application().options().settings())
                .contains("10.0.0.0/8", "\"queue-timeout\":\"30s\"");
        assertThat(after(Duration.ofSeconds(1))).isEmpty();
    }

    @Test
    void settingTheClockBackDoesNotKeepADeletedContainer() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        table.remove("admin");

        assertThat(after(Duration.ofHours(-1))).containsExactly("admin?");
        assertThat(after(ContainerTable.REPLACEMENT)).isEmpty();
    }

    @Test
    void settingTheClockBackDoesNotProlongTheWaitAfterASignal() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        table.signalled("admin", 15, now);
        assertThat(after(Duration.ofHours(-1))).containsExactly("admin?");

        after(ContainerTable.SIGNAL_IGNORED);

        assertThat(table.unreached()).hasSize(1);
    }

    @Test
    void settingTheClockBackDoesNotProlongTheWaitForAStoppedContainer() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        table.interrupted("admin");
        after(Duration.ofHours(-1));

        after(ContainerTable.SLOW);

        assertThat(table.hasDeadlines(now)).isFalse();
    }

    @Test
    void settingTheClockBackDoesNotLetAnOldUnprotectedContainerStandIn() {
        run("vault", DOMAIN, ALLOW);
        run("open", DOMAIN, "scrimp.name=vault");
        assertThat(after(Duration.ofHours(-1))).containsExactly("vault/vault");

        table.interrupted("vault");

        assertThat(after(Duration.ZERO)).containsExactly("vault?");
    }

    @Test
    void runningContainersAndLongStoppedContainersNeedNoTimer() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        assertThat(table.hasDeadlines(now)).isFalse();

        table.interrupted("admin");
        after(ContainerTable.TICK);
        assertThat(table.hasDeadlines(now)).isTrue();

        after(ContainerTable.SLOW);
        assertThat(table.hasDeadlines(now)).isFalse();
    }

    @Test
    void aStoppedContainerIsNeverRemoved() {
        run("admin", DOMAIN, ADMIN, ALLOW);

        table.interrupted("admin");

        assertThat(after(Duration.ofDays(9))).containsExactly("admin?");
        assertThat(applications().get(0).application().options().settings())
                .contains("10.0.0.0/8")
                .doesNotContain("queue");
    }

    @Test
    void nothingIsRemovedWhileTheEngineIsAway() {
        run("admin", DOMAIN, ADMIN);
        table.remove("admin");
        connected = false;

        assertThat(after(Duration.ofDays(1))).containsExactly("admin?");
    }

    @Test
    void aWrongLabelDoesNotOpenAPathToTheApplicationAtTheRoot() {
        run("site", DOMAIN);
        run("admin", DOMAIN, ADMIN, "scrimp.filters.0.alow=10.0.0.0/8");

        assertThat(after(Duration.ofDays(1))).containsExactly("admin closed", "site/site");
    }

    @Test
    void aReplacementWithAWrongLabelIsNoRemoval() {
        run("old", DOMAIN, "scrimp.name=site", ALLOW);
        table.remove("old");
        run("new", DOMAIN, "scrimp.name=site", "scrimp.weight=much");

        assertThat(after(Duration.ofDays(1))).containsExactly("site closed", "site?");
        assertThat(applications().get(1).application().options().settings()).contains("10.0.0.0/8");
    }

    @Test
    void containersWithoutANameOrAServiceAreOneApplicationIfTheirRoutesAreTheSame() {
        run("eager_bell", DOMAIN);
        run("sad_curie", DOMAIN);
        run("shop", "scrimp.domains=shop.test");
        assertThat(after(Duration.ZERO)).containsExactly("eager_bell/sad_curie", "eager_bell/eager_bell", "shop/shop");

        table.remove("eager_bell");

        assertThat(after(Duration.ofDays(1))).containsExactly("eager_bell/sad_curie", "shop/shop");
    }

    @Test
    void aStoppedContainerLeavesItsRouteToOneThatRuns() {
        run("old", DOMAIN, "scrimp.name=old");
        run("new", DOMAIN + ",b.test", "scrimp.name=new");

        table.interrupted("old");

        assertThat(after(Duration.ZERO)).containsExactly("new/new");
    }

    @Test
    void aContainerThatIgnoresItsSignalServesAgain() {
        run("web", DOMAIN);
        table.signalled("web", 15, now);
        assertThat(after(ContainerTable.SIGNAL_IGNORED.minusSeconds(5))).containsExactly("web?");

        after(Duration.ofSeconds(5));
        reach();

        assertThat(after(Duration.ZERO)).containsExactly("web/web");
    }

    @Test
    void aPortThatStaysClosedBecomesAProblem() {
        table.put(Container.of(container("web", "172.17.0.2", 80, DOMAIN), Set.of()), Image.NONE, now);
        var way = new ContainerNetworks.Way(new InetSocketAddress("172.17.0.2", 80), false, null, false);
        table.unreached().forEach(port -> table.searched(port, List.of(way), Optional.empty()));

        assertThat(table.result(now, true).problems()).isEmpty();
        assertThat(table.result(now.plus(ContainerTable.SILENT), true).problems())
                .singleElement()
                .asString()
                .contains("not listening on 172.17.0.2:80");
    }

    @Test
    void aLabelLetsOnlyItsOwnContainerSleep() {
        run("bank", DOMAIN);
        run("intruder", DOMAIN, "scrimp.sleep-after=1s");
        assertThat(table.result(now, true).containers().get("bank")).containsExactly("intruder");
    }

    @Test
    void aStoppedContainerKeepsTheRoutesThatNoOtherOneServes() {
        run("admin", DOMAIN + ",b.test", ADMIN, ALLOW);
        run("other", "scrimp.domains=b.test", ADMIN);
        table.interrupted("admin");
        assertThat(after(Duration.ofDays(1))).containsExactly("admin?", "other/other");
        assertThat(applications().get(0).application().domains()).containsExactly("a.test");
    }

    private static String[] service(String project, String service, String... labels) {
        return Stream.concat(
                        Stream.of("com.docker.compose.project=" + project, "com.docker.compose.service=" + service),
                        Stream.of(labels))
                .toArray(String[]::new);
    }

    private List<String> problems() {
        return table.result(now, connected).problems().stream()
                .map(Problem::details)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"scrimp.name=vault", "scrimp.port=80"})
    void anotherContainerWithOtherFiltersJoinsNeitherByNameNorByRoutes(String label) {
        run("vault", DOMAIN, ALLOW, label);
        run("intruder", DOMAIN, label, "scrimp.filters.0.rewrite.path=/admin");

        assertThat(after(Duration.ofDays(1))).containsExactly("vault/vault");
        assertThat(problems())
                .singleElement()
                .asString()
                .contains("intruder is not served", "is already defined by vault", "different filters");
    }

    @Test
    void aServiceKeepsItsApplicationWhenItIsRecreatedAfterARefusedOne() {
        run("vault-1", service("bank", "vault", DOMAIN, ALLOW));
        run("intruder", DOMAIN, "scrimp.name=bank-vault");

        table.remove("vault-1");
        after(Duration.ofSeconds(5));
        run("vault-2", service("bank", "vault", DOMAIN, "scrimp.filters.0.allow=192.0.2.1"));

        assertThat(after(Duration.ofDays(1))).containsExactly("bank-vault/vault-2");
    }

    @Test
    void theNewestReplicaOfAServiceComesFirstWithItsNewFilters() {
        run("web-1", service("blog", "web", DOMAIN));
        run("web-2", service("blog", "web", DOMAIN, ALLOW));

        assertThat(after(Duration.ZERO)).containsExactly("blog-web/web-2", "blog-web/web-1");
        assertThat(problems()).isEmpty();
    }

    @Test
    void aContainerWithOtherFiltersServesWhenTheOldOneStopsAndOwnsTheNameWhenThatIsGone() {
        run("blue", DOMAIN, "scrimp.name=site");
        run("green", DOMAIN, "scrimp.name=site", ALLOW);

        table.interrupted("blue");
        assertThat(after(Duration.ZERO)).containsExactly("site/green");
        assertThat(problems()).isEmpty();

        table.remove("blue");
        after(ContainerTable.REPLACEMENT);
        run("blue", DOMAIN, "scrimp.name=site");
        assertThat(after(Duration.ZERO)).containsExactly("site/green");
    }

    @Test
    void aNewerContainerWithProtectionThatHasStoodInServesUntilTheOwnerIsCreatedAgain() {
        Container blue = Container.of(
                container("blue", "172.17.0.2", 80, DOMAIN, "scrimp.name=site").put("Created", now.toString()),
                Set.of());
        table.put(blue, Image.NONE, now);
        reach();
        run("green", DOMAIN, "scrimp.name=site", ALLOW);
        table.interrupted("blue");
        assertThat(after(Duration.ZERO)).containsExactly("site/green");

        table.put(blue, Image.NONE, now);
        reach();
        assertThat(after(Duration.ofDays(1))).containsExactly("site/green");
        assertThat(problems()).singleElement().asString().contains("blue is not served", "recreate this one");

        table.remove("blue");
        run("blue", DOMAIN, "scrimp.name=site");
        assertThat(after(Duration.ZERO)).containsExactly("site/blue");
    }

    @ParameterizedTest(name = "blue was started in {0}")
    @CsvSource({"2020,site/blue", "2022,site/green"})
    void aNewTableConcludesFromTheStartTimesWhetherANewerProtectionHasStoodIn(int blueStarted, String serving) {
        table.put(startedIn(2020, blueStarted, "blue", DOMAIN, "scrimp.name=site"), Image.NONE, now);
        table.put(startedIn(2021, 2021, "green", DOMAIN, "scrimp.name=site", ALLOW), Image.NONE, now);

        reach();

        assertThat(after(Duration.ZERO)).containsExactly(serving);
    }

    private static Container startedIn(int createdYear, int startedYear, String name, String... labels) {
        ObjectNode json = container(name, "172.17.0.2", 80, labels).put("Created", createdYear + "-01-01T00:00:00Z");
        json.withObject("/State").put("StartedAt", startedYear + "-01-01T00:00:01Z");
        return Container.of(json, Set.of());
    }

    @Test
    void aWaitingContainerWithoutProtectionServesOnlyOnceItIsCreatedAgain() {
        run("vault", DOMAIN, ALLOW);
        run("open", DOMAIN, "scrimp.name=vault");

        table.interrupted("vault");
        assertThat(after(Duration.ZERO)).containsExactly("vault?");

        table.remove("vault");
        assertThat(after(Duration.ofDays(1))).containsExactly("vault?");
        assertThat(problems()).singleElement().asString().contains("recreate this one");

        table.remove("open");
        run("open", DOMAIN, "scrimp.name=vault");
        assertThat(after(Duration.ofDays(1))).containsExactly("vault/open");
    }

    @Test
    void aContainerWithNewProtectionReplacesTheOldOneWhichThenDoesNotStandIn() {
        Container old = Container.of(
                container("blue", "172.17.0.2", 80, DOMAIN, "scrimp.name=site", ALLOW)
                        .put("Created", now.toString()),
                Set.of());
        table.put(old, Image.NONE, now);
        reach();
        run("green", DOMAIN, "scrimp.name=site", "scrimp.filters.0.allow=192.0.2.1");
        table.remove("blue");
        after(ContainerTable.REPLACEMENT);
        assertThat(after(ContainerTable.REPLACEMENT)).containsExactly("site/green");

        table.put(old, Image.NONE, now);
        reach();
        table.interrupted("green");

        assertThat(after(Duration.ofDays(1))).containsExactly("site?");
    }

    @Test
    void aStandInDoesNotOpenThePathOfAStoppedContainer() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        run("other", "scrimp.domains=b.test", "scrimp.name=admin");

        table.interrupted("admin");

        assertThat(after(Duration.ofDays(1))).containsExactly("admin?");
        assertThat(applications().get(0).application().paths()).containsExactly("/admin");
    }

    @Test
    void servicesWhoseNamesAreJoinedToTheSameTextDoNotShareRequests() {
        run("one", service("a-b", "c", DOMAIN));
        run("two", service("a", "b-c", "scrimp.domains=b.test"));

        assertThat(after(Duration.ZERO)).containsExactly("a-b-c/one");
        assertThat(problems()).singleElement().asString().contains("two is not served", "another scrimp.name");
    }

    @Test
    void aWrongNameOpensNoPathEither() {
        run("admin", DOMAIN, ADMIN, ALLOW, "scrimp.name=my admin");
        assertThat(after(Duration.ZERO)).containsExactly("my_admin closed");
    }

    @Test
    void aContainerThatStaysStoppedIsNamedAsTheReason() {
        run("shop", DOMAIN);
        var exited = container("shop", "172.17.0.2", 80, DOMAIN);
        exited.withObject("/State").put("Status", "exited");
        table.put(Container.of(exited, Set.of()), Image.NONE, now);
        assertThat(problems()).as("during a restart").isEmpty();

        after(ContainerTable.SILENT);
        assertThat(table.result(now, connected).problems())
                .containsExactly(AgentProblem.CONTAINER_STOPPED.of("shop", "shop"));
    }
}
