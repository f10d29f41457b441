package io.scrimplb.app.platform.config.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.schema.Key;
import io.scrimplb.app.model.schema.ValueType;
import io.scrimplb.app.platform.config.LoadBalancerSchema;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.application.ApplicationLabels;
import io.scrimplb.app.platform.config.application.ApplicationSchema;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.filter.LogFilter;
import io.scrimplb.proxy.filter.TraceFilter;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointPolicy;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.HealthCheckSpec;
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

    @TempDir
    private Path directory;

    private ApplicationSettings read(String own) {
        return ApplicationDefaults.BUILT_IN.of(shop(own)).orElseThrow();
    }

    private static Application shop(String settings) {
        return Application.named("shop").withSettings(TestSettings.of(settings));
    }

    private ScrimpConfig config(String text) throws Exception {
        return Loading.text(directory, "scrimp.json", text).load().config();
    }

    @Test
    void thePresetsOfTheConfigurationAreThoseOfTheProxy() {
        assertThat(BUILT_IN)
                .isEqualTo(new ApplicationSettings(
                        BalancePolicy.P2C,
                        EndpointPolicy.DEFAULT,
                        QueueSpec.DEFAULT,
                        List.of(),
                        RolloutSettings.DEFAULT,
                        List.of()));
    }

    @Test
    void whatABackendReadsFromItsFileArrivesAtTheLoadBalancer() throws Exception {
        Application application = config(
                        "{\"backend-config\": {\"applications\": [{\"name\": \"shop\", \"application-port\": 80, " + ALL
                                + "}]}}")
                .backend()
                .applications()
                .get(0);
        Application announced = AnnouncementCodec.decode(
                        AnnouncementCodec.encode(new Announcement(1, null, List.of(application))), Claims.UNLIMITED)
                .applications()
                .get(0);

        ApplicationSettings settings = Loading.settings(announced);

        assertThat(settings)
                .isEqualTo(Loading.settings(application))
                .isEqualTo(new ApplicationSettings(
                        new BalancePolicy.Sticky(new BalancePolicy.RandomChoice()),
                        new EndpointPolicy(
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
                        RolloutSettings.DEFAULT,
                        List.of()));
    }

    @Test
    void aStaticBackendTakesEveryKeyOfAnAnnouncedApplication() throws Exception {
        List<String> announced = names(ApplicationSchema.APPLICATION.keys());

        Application backend = config("{\"load-balancer-config\": {\"static-backends\": [{\"name\": \"shop\","
                        + " \"address\": \"10.0.0.7:80\", \"version\": \"3\", " + ALL + "}]}}")
                .loadBalancer()
                .staticBackends()
                .get(0);

        assertThat(names(((ValueType.ObjectType)
                                ((ValueType.ListType<?>) LoadBalancerSchema.STATIC_BACKENDS.type()).element())
                        .keys()))
                // Only its own machine can let an application sleep, or find its container.
                .containsAll(announced.stream()
                        .filter(key ->
                                !List.of("sleep-after", "unit", "container").contains(key))
                        .toList());
        assertThat(backend.version()).isEqualTo("3");
        assertThat(Loading.settings(backend).queue().maxInFlight()).isEqualTo(7);
    }

    @Test
    void anApplicationReplacesTheDefaultsOfTheLoadBalancerOneByOne() throws Exception {
        ApplicationDefaults defaults = config(
                        "{\"load-balancer-config\": {\"max-in-flight\": 50, \"slow-start\": \"10s\", \"health\": {},"
                                + " \"filters\": [{\"headers\": {}}]}}")
                .loadBalancer()
                .defaults();

        ApplicationSettings settings = defaults.of(
                        shop("{\"max-in-flight\": 60, \"filters\": [{\"allow\": \"10.0.0.0/8\"}]}"))
                .orElseThrow();

        assertThat(defaults.settings().queue().maxInFlight()).isEqualTo(50);
        assertThat(settings.queue().maxInFlight()).isEqualTo(60);
        assertThat(settings.endpointPolicy().slowStart()).isEqualTo(Duration.ofSeconds(10));
        assertThat(settings.endpointPolicy().check())
                .hasValueSatisfying(check -> assertThat(check.path()).isEmpty());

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

        assertThat(defaults.of(shop("{\"filters\": null, \"rate-limit\": null}")))
                .contains(defaults.settings());
    }

    @Test
    void theEnvironmentKeepsTheFiltersOfTheFile() throws Exception {
        ScrimpConfig config = Loading.text(directory, "scrimp.json", """
                {"load-balancer-config": {"filters": [{"allow": "10.0.0.0/8"}]},
                 "backend-config": {"applications": [{"name": "a", "port": 1, "filters": [{"allow": "10.0.0.0/8"}]}]}}""")
                .with("SCRIMP_FILTERS", "[{\"headers\": {}}]")
                .with("SCRIMP_APPLICATIONS", "[{\"name\": \"a\", \"port\": 2}]")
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

        assertThat(defaults.of(shop("{\"filters\": [{\"allow\": \"10.0.0.0/8\", " + cors + "}]}"))
                        .orElseThrow()
                        .filters())
                .containsExactly(common, new AllowSpec(List.of("10.0.0.0/8")));
        assertThat(read("{\"filters\": [{" + cors + "}, {" + cors + "}]}").filters())
                .containsExactly(common, common);
    }

    private static List<String> names(List<Key<?>> keys) {
        List<String> names = new ArrayList<>();
        keys.forEach(key -> names.add(key.name()));
        return names;
    }

    private static String accessHash(String filters) {
        return ApplicationDefaults.BUILT_IN
                .guardedSettings(shop("{\"filters\": " + filters.replace('\'', '"') + "}"))
                .accessHash();
    }

    @Test
    void accessHashIgnoresOrderGroupingAndOtherFilters() throws Exception {
        Application labelled = ApplicationLabels.read(
                "shop",
                Map.of(
                        "name",
                        "shop",
                        "port",
                        "80",
                        "filters.0.deny",
                        "10.0.0.7",
                        "filters.0.allow",
                        "::1, 10.0.0.0/8"));

        assertThat(accessHash("[{'deny': '10.0.0.7', 'compress': true}, {'allow': ['10.0.0.0/8', '::1']}]"))
                .isNotEmpty()
                .isEqualTo(
                        ApplicationDefaults.BUILT_IN.guardedSettings(labelled).accessHash());
    }

    @Test
    void accessHashTellsDifferentProtectionApart() {
        assertThat(accessHash("[{'compress': true}, {'respond': {'status': 200}}]"))
                .isEmpty();
        assertThat(List.of(
                        "",
                        accessHash("[{'allow': '::1'}]"),
                        accessHash("[{'allow': '::2'}]"),
                        accessHash("[{'deny': '::1'}]"),
                        accessHash("[{'allow': '::1', 'when': {'paths': '/a'}}]"),
                        accessHash("[{'allow': '::1', 'unless': {'paths': '/a'}}]"),
                        accessHash("[{'respond': {'status': 403}}]")))
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP", "TCP", "UDP"})
    void parentAcceptsTheDefaultsOfItsChildForEveryProtocol(ApplicationProtocol protocol) throws Exception {
        ApplicationDefaults defaults = config("{\"load-balancer-config\": {\"compress\": true, " + ALL + "}}")
                .loadBalancer()
                .defaults();
        Application own =
                Application.named("shop").withPort(80).withListenPort(8000).withProtocol(protocol);
        var announcement = new Announcement(1, null, List.of(own.withSettings(defaults.forParents(own))));

        assertThat(AnnouncementCodec.decode(AnnouncementCodec.encode(announcement), Claims.UNLIMITED))
                .isEqualTo(announcement);
    }
}
