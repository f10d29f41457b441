package io.scrimplb.app.hosting.containers;

import static io.scrimplb.app.hosting.containers.ScriptedEngine.container;
import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.hosting.catalogue.HostingProblem;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.TestSettings;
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
    private static final Duration REPLACEMENT = Duration.ofSeconds(30);
    private static final Duration SIGNAL_IGNORED = Duration.ofMinutes(2);
    private static final Duration SILENT = Duration.ofSeconds(5);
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
        var networkPath =
                new ContainerNetworks.NetworkPath(new InetSocketAddress("172.17.0.2", 80), false, null, false);
        table.unreached().forEach(port -> table.searched(port, List.of(networkPath), Optional.of(networkPath)));
        after(Duration.ofSeconds(1));
    }

    private List<Application> applications() {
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
                .map(application -> application.hasPort()
                        ? application.identity()
                        : application.name() + (application.isClosed() ? " closed" : "?"))
                .toList();
    }

    private boolean isLeaving() {
        return table.result(now, connected).problems().stream()
                .anyMatch(problem -> problem.state().equals(Problem.LEAVING));
    }

    private void describeWeb(String status, boolean removesItself) {
        ObjectNode json = container("web", "172.17.0.2", 80, DOMAIN);
        json.withObject("/State").put("Status", status);
        json.withObject("/HostConfig").put("AutoRemove", removesItself);
        table.put(Container.of(json, Set.of()), Image.NONE, now);
    }

    @ParameterizedTest
    @CsvSource({"false, false, true", "true, true, true", "true, false, false"})
    void aDeletedContainerLeavesOnPurposeUnlessItEndedAndRemovedItself(
            boolean removesItself, boolean signalled, boolean onPurpose) {
        describeWeb("running", removesItself);
        if (signalled) {
            table.signalled("web", 15, now);
        }
        table.interrupted("web");
        describeWeb("exited", removesItself);
        assertThat(isLeaving()).as("while it is only stopped").isFalse();

        table.remove("web", now);

        assertThat(isLeaving()).isEqualTo(onPurpose);
    }

    @ParameterizedTest
    @ValueSource(strings = {"running", "stopping"})
    void aContainerThatTakesTooLongToStopCountsAsAnOutage(String status) {
        describeWeb(status, false);
        table.signalled("web", 15, now);

        after(Duration.ofSeconds(10));
        assertThat(table.result(now, connected).problems()).hasSize(1);
        assertThat(isLeaving()).isTrue();

        after(ContainerTable.REPLACEMENT);
        assertThat(isLeaving()).isFalse();
    }

    @Test
    void aDeletedContainerKeepsItsRoutesAndFiltersForAWhileAndRequestsWaitLonger() {
        run("admin", DOMAIN, ADMIN, ALLOW);

        table.remove("admin", now);

        assertThat(after(REPLACEMENT.minusSeconds(1))).containsExactly("admin?");
        assertThat(applications().get(0).paths()).containsExactly("/admin");
        assertThat(TestSettings.text(applications().get(0).options().settings()))
                .contains("10.0.0.0/8", "\"queue-timeout\":\"30s\"");
        assertThat(after(Duration.ofSeconds(1))).isEmpty();
    }

    @Test
    void settingTheClockBackDoesNotKeepADeletedContainer() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        table.remove("admin", now);

        assertThat(after(Duration.ofHours(-1))).containsExactly("admin?");
        assertThat(after(REPLACEMENT)).isEmpty();
    }

    @Test
    void settingTheClockBackDoesNotProlongTheWaitAfterASignal() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        table.signalled("admin", 15, now);
        assertThat(after(Duration.ofHours(-1))).containsExactly("admin?");

        after(SIGNAL_IGNORED);

        assertThat(table.unreached()).hasSize(1);
    }

    @Test
    void settingTheClockBackDoesNotProlongTheWaitForAStoppedContainer() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        table.interrupted("admin");
        after(Duration.ofHours(-1));

        after(REPLACEMENT);

        assertThat(table.hasDeadlines(now)).isFalse();
    }

    @Test
    void runningContainersAndLongStoppedContainersNeedNoTimer() {
        run("admin", DOMAIN, ADMIN, ALLOW);
        assertThat(table.hasDeadlines(now)).isFalse();

        table.interrupted("admin");
        after(ContainerTable.TICK);
        assertThat(table.hasDeadlines(now)).isTrue();

        after(REPLACEMENT);
        assertThat(table.hasDeadlines(now)).isFalse();
    }

    @Test
    void aContainerThatDoesNotListenCountsAsStartingForTwoMinutes() {
        table.put(Container.of(container("slow", "172.17.0.2", 80, DOMAIN), Set.of()), Image.NONE, now);

        after(Duration.ofSeconds(119));
        assertThat(applications()).singleElement().matches(Application::isStarting);
        after(Duration.ofSeconds(1));
        assertThat(applications()).noneMatch(Application::isStarting);
    }

    @Test
    void aContainerThatCrashesBeforeItListensIsNoLongerStarting() {
        table.put(Container.of(container("slow", "172.17.0.2", 80, DOMAIN), Set.of()), Image.NONE, now);

        table.interrupted("slow");

        assertThat(applications()).noneMatch(Application::isStarting);
    }

    @Test
    void aStoppedContainerIsNeverRemoved() {
        run("admin", DOMAIN, ADMIN, ALLOW);

        table.interrupted("admin");

        assertThat(after(Duration.ofDays(9))).containsExactly("admin?");
        assertThat(TestSettings.text(applications().get(0).options().settings()))
                .contains("10.0.0.0/8")
                .doesNotContain("queue");
    }

    @Test
    void nothingIsRemovedWhileTheEngineIsAway() {
        run("admin", DOMAIN, ADMIN);
        table.remove("admin", now);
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
        table.remove("old", now);
        run("new", DOMAIN, "scrimp.name=site", "scrimp.weight=much");

        assertThat(after(Duration.ofDays(1))).containsExactly("site closed");
    }

    @Test
    void aContainerThatIgnoresItsSignalServesAgain() {
        run("web", DOMAIN);
        table.signalled("web", 15, now);
        assertThat(after(SIGNAL_IGNORED.minusSeconds(5))).containsExactly("web?");
        assertThat(table.unreached()).isEmpty();

        after(Duration.ofSeconds(5));
        reach();

        assertThat(after(Duration.ZERO)).containsExactly("web/web");
    }

    @Test
    void aPortThatStaysClosedBecomesAProblem() {
        table.put(Container.of(container("web", "172.17.0.2", 80, DOMAIN), Set.of()), Image.NONE, now);
        var networkPath =
                new ContainerNetworks.NetworkPath(new InetSocketAddress("172.17.0.2", 80), false, null, false);
        table.unreached().forEach(port -> table.searched(port, List.of(networkPath), Optional.empty()));

        assertThat(table.result(now.plus(SILENT).minusMillis(1), true).problems())
                .isEmpty();
        assertThat(table.result(now.plus(SILENT), true).problems())
                .singleElement()
                .asString()
                .contains("not listening on 172.17.0.2:80");
    }

    @Test
    void aLabelLetsOnlyItsOwnContainerSleep() {
        run("bank", DOMAIN);
        run("intruder", DOMAIN, "scrimp.name=bank", "scrimp.sleep-after=1s");
        assertThat(table.result(now, true).containers().get("bank")).containsExactly("intruder");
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

    @Test
    void theNewestReplicaOfAServiceComesFirstWithItsNewFilters() {
        run("web-1", service("blog", "web", DOMAIN));
        run("web-2", service("blog", "web", DOMAIN, ALLOW));

        assertThat(after(Duration.ZERO)).containsExactly("blog-web/web-2", "blog-web/web-1");
        assertThat(problems()).isEmpty();
    }

    @Test
    void aWrongNameOpensNoPathEither() {
        run("admin", DOMAIN, ADMIN, ALLOW, "scrimp.name=my admin");
        assertThat(after(Duration.ZERO)).containsExactly("unnamed closed");
    }

    @Test
    void aContainerThatStaysStoppedIsNamedAsTheReason() {
        run("shop", DOMAIN);
        var exited = container("shop", "172.17.0.2", 80, DOMAIN);
        exited.withObject("/State").put("Status", "exited");
        table.put(Container.of(exited, Set.of()), Image.NONE, now);
        assertThat(problems()).as("during a restart").isEmpty();

        after(SILENT);
        assertThat(table.result(now, connected).problems())
                .containsExactly(
                        HostingProblem.CONTAINER_STOPPED.of(arg("container", "shop"), arg("application", "shop")));
    }

    @Test
    void theHintForAPausedContainerIsToUnpauseIt() {
        run("shop", DOMAIN);
        var paused = container("shop", "172.17.0.2", 80, DOMAIN);
        paused.withObject("/State").put("Status", "paused");
        table.put(Container.of(paused, Set.of()), Image.NONE, now);

        assertThat(after(SILENT)).containsExactly("shop?");
        assertThat(table.result(now, connected).problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.sentence()).contains("is paused", "docker unpause shop"));

        run("shop", DOMAIN);
        assertThat(problems()).isEmpty();
    }

    @Test
    void everyContainerIsReportedWithItsOriginWhateverTheOthersClaim() {
        long start = now.toEpochMilli();
        run("web-1", service("blog", "web", DOMAIN, ALLOW));
        run("rival", DOMAIN, "scrimp.name=blog-web");
        run("typo", DOMAIN, "scrimp.weight=much");
        table.interrupted("web-1");

        assertThat(after(Duration.ZERO)).containsExactly("typo closed", "blog-web/rival", "blog-web?");
        assertThat(applications())
                .extracting(definition -> definition.origin())
                .containsExactly(
                        new Origin(Origin.Kind.CONTAINER, "typo", start + 2_000),
                        new Origin(Origin.Kind.CONTAINER, "rival", start + 1_000),
                        new Origin(Origin.Kind.CONTAINER, "blog/web", start));
    }

    @Test
    void aDeletedContainerIsForgottenAsSoonAsItsServiceHasAnother() {
        run("web-1", service("blog", "web", DOMAIN, ALLOW));
        table.remove("web-1", now);
        run("web-2", service("blog", "web", DOMAIN));

        assertThat(after(Duration.ZERO)).containsExactly("blog-web/web-2");
    }
}
