package io.scrimplb.app.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.membership.Application;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.TraceFilter;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
import io.scrimplb.proxy.spec.HealthSpec;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.StatusRange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a load balancer reads what others announce. */
final class ApplicationDefaultsTest {
    private static final String ALL = "\"health\": {\"path\": \"/up?full=1\", \"expected-status\": [204, \"300-399\"],"
            + " \"interval\": \"1s\"}, \"max-ejected\": \"20%\", \"balance\": \"random\", \"sticky\": true,"
            + " \"slow-start\": \"1m\", \"max-in-flight\": 7, \"queue-size\": 0, \"queue-timeout\": \"500ms\","
            + " \"body-bytes\": \"1m\", \"log-requests\": \"10%\", \"traceparent\": true, \"rate-limit\": {\"requests\": 10, \"per\": \"1m\", \"key\":"
            + " \"header:X-Api-Key\"}, \"filters\": [{\"allow\": [\"10.0.0.0/8\", \"::1\"]}, {\"headers\": {\"request\":"
            + " {\"set\": {\"X-Team\": \"blue\"}}, \"response\": {\"remove\": \"Server\"}}}]";
    private static final ApplicationSettings BUILT_IN = ApplicationDefaults.BUILT_IN.settings();

    private final List<String> refused = new ArrayList<>();

    @TempDir
    private Path directory;

    private ApplicationSettings read(String own) {
        return ApplicationDefaults.BUILT_IN.with(own, refused::add).orElseThrow();
    }

    private ScrimpConfig config(String text) throws Exception {
        return Loading.text(directory, "scrimp.json", text).load().config();
    }

    @Test
    void thePresetsOfTheConfigurationAreThoseOfTheProxy() {
        assertThat(BUILT_IN)
                .isEqualTo(new ApplicationSettings(
                        BalancePolicy.P2C, HealthSpec.DEFAULT, QueueSpec.DEFAULT, List.of(), RolloutSettings.DEFAULT));
    }

    @Test
    void whatABackendReadsFromItsFileArrivesAtTheLoadBalancer() throws Exception {
        ApplicationDefinition application = config(
                        "{\"backend-config\": {\"applications\": [{\"name\": \"shop\", \"application-port\": 80, " + ALL
                                + "}]}}")
                .backend()
                .applications()
                .get(0);
        Application announced = application.application();

        ApplicationSettings settings = read(String.valueOf(announced.options().settings()));

        assertThat(refused).isEmpty();
        assertThat(settings)
                .isEqualTo(Loading.settings(application))
                .isEqualTo(new ApplicationSettings(
                        new BalancePolicy.Sticky(new BalancePolicy.RandomChoice()),
                        new HealthSpec(
                                Optional.of(new HealthCheckSpec(
                                        Optional.of("/up?full=1"),
                                        Optional.empty(),
                                        List.of(new StatusRange(204, 204), new StatusRange(300, 399)),
                                        Duration.ofSeconds(1),
                                        Duration.ofSeconds(2),
                                        2,
                                        3)),
                                20,
                                Duration.ofMinutes(1)),
                        new QueueSpec(7, 0, Duration.ofMillis(500)),
                        List.of(
                                new LogFilter(true, 10),
                                new TraceFilter(),
                                new AllowSpec(List.of("10.0.0.0/8", "0:0:0:0:0:0:0:1")),
                                new HeadersSpec(
                                        new HeaderEditSpec(Map.of("X-Team", "blue"), Map.of(), List.of()),
                                        new HeaderEditSpec(Map.of(), Map.of(), List.of("Server"))),
                                new RateLimitSpec(10, Duration.ofMinutes(1), 10, "X-Api-Key"),
                                new BodyLimitFilter(1 << 20)),
                        RolloutSettings.DEFAULT));
    }

    @Test
    void aStaticBackendTakesEveryKeyOfAnAnnouncedApplication() throws Exception {
        List<String> announced = names(ApplicationSchema.APPLICATION.keys());
        announced.remove("application-port");

        ApplicationDefinition backend = config("{\"load-balancer-config\": {\"static-backends\": [{\"name\": \"shop\","
                        + " \"addresses\": \"10.0.0.7:80\", \"version\": \"3\", " + ALL + "}]}}")
                .loadBalancer()
                .staticBackends()
                .get(0);

        assertThat(names(((ValueType.ObjectType)
                                ((ValueType.ListType<?>) LoadBalancerSchema.STATIC_BACKENDS.type()).element())
                        .keys()))
                // Only its own machine can let an application sleep.
                .containsAll(announced.stream()
                        .filter(key -> !List.of("sleep-after", "unit").contains(key))
                        .toList());
        assertThat(backend.application().version()).isEqualTo("3");
        assertThat(read(String.valueOf(backend.application().options().settings()))
                        .queue()
                        .maxInFlight())
                .isEqualTo(7);
    }

    @Test
    void anApplicationReplacesTheDefaultsOfTheLoadBalancerOneByOne() throws Exception {
        ApplicationDefaults defaults = config(
                        "{\"load-balancer-config\": {\"max-in-flight\": 50, \"slow-start\": \"10s\", \"health\": {},"
                                + " \"filters\": [{\"headers\": {}}]}}")
                .loadBalancer()
                .defaults();

        ApplicationSettings settings = defaults.with(
                        "{\"max-in-flight\": 60, \"filters\": [{\"allow\": \"10.0.0.0/8\"}]}", refused::add)
                .orElseThrow();

        assertThat(refused).isEmpty();
        assertThat(defaults.settings().queue().maxInFlight()).isEqualTo(50);
        assertThat(settings.queue().maxInFlight()).isEqualTo(60);
        assertThat(settings.health().slowStart()).isEqualTo(Duration.ofSeconds(10));
        assertThat(settings.health().check())
                .hasValueSatisfying(check -> assertThat(check.path()).isEmpty());
        assertThat(settings.differences(defaults.settings())).containsExactly("max-in-flight", "filters");
        assertThat(settings.filters())
                .as("the operator's filters come first, and an application cannot remove them")
                .containsExactly(
                        new HeadersSpec(HeaderEditSpec.NONE, HeaderEditSpec.NONE),
                        new AllowSpec(List.of("10.0.0.0/8")));
    }

    @Test
    void anAnnouncedNullRemovesNothingOfTheLoadBalancer() throws Exception {
        ApplicationDefaults defaults = config("{\"load-balancer-config\": {" + ALL + "}}")
                .loadBalancer()
                .defaults();

        assertThat(defaults.with("{\"filters\": null, \"rate-limit\": null}", refused::add))
                .contains(defaults.settings());
    }

    @Test
    void theEnvironmentKeepsTheFiltersOfTheFile() throws Exception {
        ScrimpConfig config = Loading.text(directory, "scrimp.json", """
                {"load-balancer-config": {"filters": [{"allow": "10.0.0.0/8"}]},
                 "backend-config": {"applications": [{"name": "a", "port": 1, "filters": [{"allow": "10.0.0.0/8"}]}]}}""")
                .with("SCRIMP_LOAD_BALANCER_CONFIG_FILTERS", "[{\"headers\": {}}]")
                .with("SCRIMP_BACKEND_CONFIG_APPLICATIONS", "[{\"name\": \"a\", \"port\": 2}]")
                .load()
                .config();

        AllowSpec allow = new AllowSpec(List.of("10.0.0.0/8"));
        assertThat(config.loadBalancer().defaults().settings().filters())
                .hasSize(2)
                .contains(allow);
        assertThat(Loading.settings(config.backend().applications().get(0)).filters())
                .containsExactly(allow);
    }

    @Test
    void aFilterThatTwoSourcesNameAppliesOnceButOneSourceMayRepeatIt() throws Exception {
        String cors = "\"headers\": {\"response\": {\"add\": {\"Access-Control-Allow-Origin\": \"*\"}}}";
        ApplicationDefaults defaults = Loading.text(
                        directory, "scrimp.json", "{\"load-balancer-config\": {\"filters\": [{" + cors + "}]}}")
                .load()
                .config()
                .loadBalancer()
                .defaults();
        FilterSpec common = defaults.settings().filters().get(0);

        assertThat(defaults.with("{\"filters\": [{\"allow\": \"10.0.0.0/8\", " + cors + "}]}", refused::add)
                        .orElseThrow()
                        .filters())
                .containsExactly(common, new AllowSpec(List.of("10.0.0.0/8")));
        assertThat(read("{\"filters\": [{" + cors + "}, {" + cors + "}]}").filters())
                .containsExactly(common, common);
    }

    /** The schema has to bound everything, since members with join tokens announce it. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "{\"max-in-flight\": 0, \"queue-size\": 3}|max-in-flight must be a number from 1",
                "{\"queue-size\": 3, \"queue-timeout\": \"10h\"}|queue-timeout must be",
                "{\"queue-size\": 3, \"health\": {\"interval\": \"1ms\"}}|health.interval must be",
                "{\"queue-size\": 3, \"health\": {\"path\": \"/ HTTP/1.1\\r\\nX: y\"}}|health.path must be a path",
                "{\"queue-size\": 3, \"health\": {\"expected-status\": [\"399-200\"]}}|health.expected-status[0] must"
                        + " be",
                "{\"queue-size\": 3, \"health\": {\"colour\": 1}}|health.colour unknown key",
                "{\"queue-size\": 3, \"balance\": \"quick\"}|balance.policy unknown policy",
                "{\"queue-size\": 3, \"balance\": {\"policy\": \"hash\", \"key\": \"cookie:a b\"}}|balance.key must be",
                "{\"queue-size\": 3, \"max-ejected\": \"101%\"}|max-ejected must be a percentage",
                "{\"queue-size\": 3, \"newer\": {\"a\": [1]}}|newer is not supported by this version"
            })
    void aBadOrUnknownSettingIsRefusedAndTheOthersApply(String own, String refusal) {
        ApplicationSettings settings = read(own);

        assertThat(refused).singleElement().asString().startsWith(refusal).doesNotContain("\n");
        assertThat(settings)
                .isEqualTo(new ApplicationSettings(
                        BalancePolicy.P2C,
                        HealthSpec.DEFAULT,
                        new QueueSpec(Integer.MAX_VALUE, 3, Duration.ofSeconds(5)),
                        List.of(),
                        RolloutSettings.DEFAULT));
    }

    /** Without its filters, an application may be open to everybody. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "[]",
                "7",
                "{\"rate-limit\": {\"per\": \"1s\"}}",
                "{\"body-bytes\": \"few\"}",
                "{\"filters\": [{\"allow\": null}]}",
                "{\"queue-size\": 3, \"queue-size\": 4}",
                "{\"a\":1} {}",
                "{\"filters\": [{\"newer\": {}}]}",
                "{\"filters\": [{\"allow\": \"10.0.0.0/99\"}]}",
                "{\"filters\": [{\"headers\": {\"request\": {\"set\": {\"Host\": \"x\"}}}}]}",
                "{\"filters\": [{\"headers\": {\"request\": {\"set\": {\"A\": \"x\\r\\nB: y\"}}}}]}",
                "{\"filters\": [{\"headers\": {\"request\": {\"set\": {\"A B\": \"x\"}}}}]}",
                "{\"filters\": {\"allow\": \"10.0.0.0/8\"}}"
            })
    void anApplicationWithoutReadableFiltersIsNotServed(String own) {
        assertThat(ApplicationDefaults.BUILT_IN.with(own, refused::add)).isEmpty();
        assertThat(refused).singleElement().asString().doesNotContain("\n");
    }

    /** Otherwise the status would not say that backends announce different values. */
    @Test
    void everySettingCanBeCompared() {
        ApplicationSettings other = read(
                "{" + ALL + ", \"rollout\": {\"gate\": false}, \"retry-timeout\": \"1s\","
                        + " \"sticky-cookie\": {\"name\": \"lb\"}, \"compress\": true, \"plain-http\": true,"
                        + " \"temporary-redirect\": true,"
                        + " \"always-reuse\": false, \"reuse-connections\": false, \"timeouts\": {\"connect\": \"1s\"}, \"error-pages\": {\"502\": \"<p>\"}}");

        assertThat(BUILT_IN.differences(other)).containsExactlyInAnyOrderElementsOf(names(SettingsSchema.MERGED));
    }

    private static List<String> names(List<Key<?>> keys) {
        List<String> names = new ArrayList<>();
        keys.forEach(key -> names.add(key.name()));
        return names;
    }
}
