package io.scrimplb.app.hosting.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.hosting.containers.Obstacle;
import io.scrimplb.app.hosting.deploy.ContainerAction;
import io.scrimplb.app.hosting.deploy.ContainerSurvey;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of the user's command. */
class DeployPlanTest {
    private String project = """
            {"name": "site", "services": {
              "shop": {"depends_on": {"migrate": {"condition": "service_completed_successfully"}}, "build": {},
                       "ports": [{"published": "8080"}], "volumes": [{"target": "/data"}]},
              "migrate": {"depends_on": {"db": {"condition": "service_healthy"}}},
              "db": {}, "worker": {"depends_on": {"db": {}, "queue": {}}}, "queue": {}, "api": {}}}
            """;
    private List<Obstacle> obstacles = List.of();
    private String restriction = "";
    private int serving = 1;

    @Test
    void composeUpdatesTheDependenciesFirstTheOtherServicesLastAndNoOtherApplication() {
        DeployPlan plan = plan("sudo TAG=2 docker compose -f up -p site up -d --build");

        String compose = "sudo TAG=2 docker compose -f up -p site ";
        assertThat(lines(plan))
                .containsExactly(
                        compose + "build shop",
                        compose + "up -d --wait --no-deps --build db",
                        compose + "up --exit-code-from migrate --no-deps --build migrate",
                        compose + "up --no-start --no-recreate --scale=shop=3 --no-deps --build shop",
                        compose + "up -d --no-deps --build queue",
                        compose + "up -d --no-deps --build worker");
        assertThat(plan.commands()).hasSize(4);
        assertThat(plan.skipped()).containsExactly("api");
    }

    @Test
    void aRunningDependencyIsFetchedBeforeComposeIsAskedWhetherItChanges() {
        assertThat(plan("docker compose up -d --pull always --force-recreate").dependencies())
                .singleElement()
                .satisfies(db -> {
                    assertThat(db.fetches())
                            .map(words -> String.join(" ", words))
                            .containsExactly("docker compose pull --ignore-pull-failures --policy=always db");
                    assertThat(String.join(" ", db.dryRun()))
                            .isEqualTo(
                                    "docker compose up --dry-run -d --pull=never --no-build --force-recreate --no-deps db");
                });
    }

    @ParameterizedTest
    @CsvSource({
        "0, Container site-db-1 Running, false",
        "0, Container site-db-1 Recreate, true",
        "1, unknown flag, true"
    })
    void requestsWaitUnlessComposeSaysThatTheDependencyStays(int code, String output, boolean waits) {
        ComposeDependency db = plan("docker compose up -d").dependencies().get(0);
        assertThat(db.mayBeRecreated((command, captured) ->
                        CompletableFuture.completedFuture(new CommandRunner.Result(code, output))))
                .isEqualTo(waits);
    }

    @Test
    void onlyNamedServicesLoseTheirUnnamedVolumes() {
        assertThat(lines(plan("docker compose up -d -V shop worker")))
                .filteredOn(line -> line.contains("-V"))
                .containsExactly("docker compose up -d --no-deps -V worker");
    }

    @ParameterizedTest
    @CsvSource({
        "docker compose up --wait --pull always --no-deps shop, docker compose up --no-start --no-recreate --scale=shop=5 --no-deps --pull=always shop",
        "docker-compose up --no-deps -d -t 5 --scale shop=2 shop, docker-compose up --no-start --no-recreate --scale=shop=6 --no-deps -t 5 shop"
    })
    void theNewReplicasAreAddedToTheRunningAndThePreviousOnes(String typed, String run) {
        serving = 3;
        assertThat(lines(plan(typed))).containsExactly(run);
    }

    @ParameterizedTest
    @ValueSource(strings = {"'post_start': []", "'secrets': [{'source': 'key'}]"})
    void composeItselfStartsAContainerWithAHookOrACopiedSecret(String key) {
        project = ("{'name': 'site', 'secrets': {'key': {'environment': 'KEY'}}, 'services': {'shop': {" + key + "}}}")
                .replace('\'', '"');
        assertThat(lines(plan("docker compose up -d")))
                .containsExactly("docker compose up -d --no-recreate --scale=shop=2 --no-deps shop");
    }

    @Test
    void borrowedVolumesAreAnObstacle() {
        obstacles = List.of(new Obstacle("/data", "writes"));
        assertThat(plan("docker run -d --volumes-from store image").action())
                .contains(ContainerAction.REPLACE_IN_PLACE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "./deploy.sh",
                "docker compose up",
                "docker compose restart shop",
                "docker compose up -d worker",
                "docker compose up -d --no-recreate",
                "docker --host other compose up -d",
                "docker",
                "docker compose",
                "docker compose -f"
            })
    void anyOtherCommandRunsInPlaceAsItWasTyped(String typed) {
        DeployPlan plan = plan(typed);

        assertThat(plan.action()).isEmpty();
        assertThat(lines(plan)).containsExactly(typed);
        assertThat(plan.obstacle()).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"name\": \"other\", \"services\": {\"shop\": {}}}",
                "name: site",
                "{\"name\": \"site\", \"services\": {\"shop\": {\"pre_start\": []}}}",
                "{\"name\": \"site\", \"services\": {\"shop\": {\"container_name\": \"shop\"}}}"
            })
    void anotherProjectAnUnreadableOneAHookAndAFixedNameRestartInPlace(String description) {
        project = description;
        assertThat(plan("docker compose up -d").action()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "8080, NONE, false",
        "9090, NONE, true",
        "/data, NONE, false",
        "/data, SIDE_BY_SIDE, true",
        "'', SIDE_BY_SIDE, false"
    })
    void anObstacleCountsIfTheNewContainerWantsTheSame(String text, DeployPlan.Choice choice, boolean sideBySide) {
        obstacles = List.of(new Obstacle(text, "has it"));
        assertThat(plan("docker compose up -d", choice).isSideBySide()).isEqualTo(sideBySide);
    }

    @ParameterizedTest
    @CsvSource({"--name shop, --name shop-scrimp-next", "--name=shop, --name=shop-scrimp-next", "--name new, --name new"
    })
    void runGetsTheApplicationsNameAndAFreeContainerName(String typed, String run) {
        assertThat(lines(plan("podman run -dit " + typed + " image shop")))
                .containsExactly("podman create --label scrimp.name=web -it " + run + " image shop");
    }

    @Test
    void runMustReturn() {
        assertThatThrownBy(() -> plan("docker run image")).hasMessageContaining("add -d");
    }

    @Test
    void aRestrictionHoldsWhateverTheUserChooses() {
        restriction = "the socket is read-only";
        assertThat(plan("docker run -d image", DeployPlan.Choice.SIDE_BY_SIDE).action())
                .isEmpty();
    }

    private DeployPlan plan(String typed) {
        return plan(typed, DeployPlan.Choice.NONE);
    }

    private DeployPlan plan(String typed, DeployPlan.Choice choice) {
        var survey = new ContainerSurvey(
                "web",
                "site/shop",
                serving,
                List.of("shop"),
                obstacles,
                restriction,
                false,
                1,
                Map.of("api", "site-api"));
        return DeployPlan.of(
                List.of(typed.split(" ")),
                survey,
                choice,
                (command, captured) -> CompletableFuture.completedFuture(new CommandRunner.Result(0, project)));
    }

    private static List<String> lines(DeployPlan plan) {
        return Stream.concat(plan.commands().stream(), plan.afterwards().stream())
                .map(words -> String.join(" ", words))
                .toList();
    }
}
