package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.certificates.CertificateFileWatcher;
import io.scrimplb.app.platform.certificates.CertificateRegistry;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.ConfigurationWatch;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.Configuration;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.routing.LocalAddresses;
import io.scrimplb.app.routing.control.ControlLoop;
import io.scrimplb.app.routing.control.ControlOutput;
import io.scrimplb.app.routing.local.LocalApplications;
import io.scrimplb.app.routing.registry.Registry;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.filter.BodyLimitFilter;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.SpecProblem;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the file and the documents of operators work together. The file has the static backend legacy at port 1. */
final class ActiveConfigTest {
    private static final String FILE = """
            {"load-balancer-config": {"queue-size": %s, "static-backends": [
              {"name": "legacy", "address": ["10.0.0.7:1"], "domains": ["old.test"]}]}}""";

    @TempDir
    private Path directory;

    private final CertificateRegistry certificates = new CertificateRegistry(Clock.systemUTC());
    private final CertificateFileWatcher certificateFiles = new CertificateFileWatcher(certificates);
    private volatile ProxySpec applied = ProxySpec.empty();
    private Path file;
    private ControlLoop control;
    private ActiveConfig config;
    private ConfigReloads reloads;

    @BeforeEach
    void start() throws Exception {
        file = Files.writeString(directory.resolve("lb.json"), FILE.formatted("5"));
        ControlOutput output = new ControlOutput() {
            @Override
            public List<SpecProblem> apply(ProxySpec spec) {
                applied = spec;
                return List.of();
            }
        };
        control = new ControlLoop(
                new Registry("lb", TestCluster.policy(List.of()), Clock.systemUTC(), TestCluster.NO_CERTIFICATES),
                output,
                ControlLoop.Timing.defaults(),
                Clock.systemUTC());
        var watch = new ConfigurationWatch(
                new ConfigLoader(new ConfigSchema(List.of()), Map.of(), List.of())
                        .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE)),
                Role.LOAD_BALANCER,
                Optional.empty());
        var listen = new ListenDefaults(InetAddress.getLoopbackAddress(), 8080, 8443);
        config = new ActiveConfig(
                watch.started(),
                listen,
                control,
                certificateFiles,
                new LocalApplications(Optional.empty(), Optional.empty(), state -> (name, directory, held) -> {
                    throw new AssertionError("no directory is served");
                }),
                new LocalAddresses(new SavedStates(new StateDirectory(file.resolveSibling("state")), Worker::named)),
                () -> Set.of());
        reloads = new ConfigReloads(watch, config, listen, control, () -> true);
        control.start(config.policy(), config.staticApplications(), List.of(), List.of(), TestCluster.NO_CERTIFICATES);
    }

    @AfterEach
    void close() {
        config.close();
        control.close();
        certificateFiles.close();
    }

    private static Configuration with(Configuration before, String key, String content) {
        return before.with(Revision.of(
                DocumentKey.parse(key),
                List.of(),
                Optional.of(content.replace('\'', '"')),
                "alice",
                Instant.EPOCH,
                ""));
    }

    private UpstreamSpec legacy() {
        return applied.upstreams().get(0);
    }

    private void awaitPorts(Integer... ports) {
        await().untilAsserted(() -> assertThat(legacy().endpoints())
                .extracting((EndpointSpec endpoint) -> endpoint.address().getPort())
                .containsExactly(ports));
    }

    private void use(Configuration documents) {
        config.use(documents, SharedConfig.Store.EMBEDDED);
    }

    @Test
    void aDocumentReplacesTheStaticBackendOfTheFileUntilItIsDeleted() {
        awaitPorts(1);

        use(with(
                Configuration.EMPTY,
                "static-backends/legacy",
                "{'address':['10.0.0.7:2','10.0.0.8:2'],'domains':['old.test']}"));
        awaitPorts(2, 2);

        use(Configuration.EMPTY);
        awaitPorts(1);
    }

    @Test
    void aReloadKeepsWhatOperatorsDecided() throws IOException {
        use(with(Configuration.EMPTY, "applications/legacy", "{'max-in-flight':7}"));
        await().until(() -> legacy().queue().maxInFlight() == 7);
        assertThat(legacy().queue().maxWaiting()).isEqualTo(5);

        Files.writeString(file, FILE.formatted("6"));
        assertThat(reloads.reload(Set.of(), fresh -> {}).errors()).isEmpty();
        await().until(() -> legacy().queue().maxWaiting() == 6);
        assertThat(legacy().queue().maxInFlight()).isEqualTo(7);

        Files.writeString(file, FILE.formatted("\"many\""));
        assertThat(reloads.reload(Set.of(), fresh -> {}).errors())
                .singleElement()
                .asString()
                .contains("lb.json:1:", "queue-size");
        assertThat(config.loaded()
                        .config()
                        .loadBalancer()
                        .defaults()
                        .settings()
                        .queue()
                        .maxWaiting())
                .isEqualTo(6);
    }

    @Test
    void aReloadKeepsTheStateDirectory() throws IOException {
        Path before = config.tls().statePath();
        Files.writeString(file, "{\"state-dir\": \"/elsewhere\"}");

        assertThat(reloads.reload(Set.of(), fresh -> {}).needRestart()).contains("state-dir");
        assertThat(config.tls().statePath()).isEqualTo(before);
    }

    @Test
    void aReloadIsInForceWhenItReturns() throws IOException {
        // The second swap has to wait for the interval between swaps.
        for (int size = 6; size < 10; size++) {
            Files.writeString(file, FILE.formatted(size));

            assertThat(reloads.reload(Set.of(), fresh -> {}).errors()).isEmpty();

            assertThat(legacy().queue().maxWaiting()).isEqualTo(size);
        }
    }

    @Test
    void aFaultInOneDocumentIsAProblemAndDoesNotPreventOtherChanges() {
        Configuration faulty = with(Configuration.EMPTY, "applications/blog", "{'newer':1}");
        assertThat(config.rules().problems(faulty))
                .singleElement()
                .asString()
                .startsWith("applications/blog newer: unknown key");

        use(faulty);

        assertThat(config.problems())
                .singleElement()
                .extracting(Problem::sentence)
                .asString()
                .contains("applications/blog newer", "has no effect");
        assertThat(config.rules().newProblems(faulty, with(faulty, "applications/shop", "{'balance':'random'}")))
                .isEmpty();
        assertThat(config.rules().newProblems(faulty, with(faulty, "applications/blog", "{'newer':2}")))
                .hasSize(1);
    }

    @Test
    void aStaticBackendThatCannotBeReadIsClosedUntilItIsCorrected() {
        String document = "{'address':['10.0.0.8:1'],'domains':['old.test'],'paths':['/admin']%s}";

        use(with(Configuration.EMPTY, "static-backends/admin", document.formatted(",'newer':1")));
        await().untilAsserted(() -> assertThat(applied.routes())
                .extracting(RouteSpec::upstream)
                .containsExactly("legacy", "scrimp:closed"));

        use(with(Configuration.EMPTY, "static-backends/admin", document.formatted("")));
        await().untilAsserted(() ->
                assertThat(applied.routes()).extracting(RouteSpec::upstream).containsExactly("legacy", "admin"));

        use(Configuration.EMPTY);
        await().untilAsserted(() ->
                assertThat(applied.routes()).extracting(RouteSpec::upstream).containsExactly("legacy"));
    }

    @Test
    void filtersAndConditionsThatNeedHttpAreRefusedForATcpApplication() {
        use(with(
                Configuration.EMPTY,
                "static-backends/db",
                "{'address':'10.0.0.7:2','protocol':'tcp','listen-port':8500}"));
        await().until(() -> control.status().registry().applications().size() == 2);

        assertThat(List.of(
                        "{'rate-limit':{'requests':1}}",
                        "{'filters':[{'respond':403}]}",
                        "{'filters':[{'when':{'paths':'/a'},'allow':'10.0.0.1'}]}",
                        "{'filters':[{'when':{'domains':'a.test'},'deny':'10.0.0.1'}]}"))
                .allSatisfy(document -> assertThat(problemsOfDb(document))
                        .singleElement()
                        .asString()
                        .contains("needs HTTP, but the protocol is tcp"));
        assertThat(problemsOfDb("{'filters':[{'unless':[{'clients':'private'}],'deny':'0.0.0.0/0'}]}"))
                .isEmpty();
    }

    private List<String> problemsOfDb(String document) {
        return config.rules().newProblems(Configuration.EMPTY, with(Configuration.EMPTY, "applications/db", document));
    }

    private void protectInTheFile() throws IOException {
        Files.writeString(file, """
                {"load-balancer-config": {"filters": [{"allow": "10.0.0.0/8"}], "static-backends": [
                  {"name": "legacy", "address": ["10.0.0.7:1"], "body-bytes": 9, "filters": [{"allow": "10.1.0.0/16"}]}]}}""");
        assertThat(reloads.reload(Set.of(), fresh -> {}).errors()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"defaults/applications", "applications/legacy", "static-backends/legacy"})
    void aDocumentKeepsTheProtectionOfTheFile(String document) throws IOException {
        protectInTheFile();
        String addresses = document.startsWith("static") ? "'address':'10.0.0.7:2'," : "";

        use(with(Configuration.EMPTY, document, "{" + addresses + "'filters':[{'headers':{}}]}"));

        await().until(() -> legacy().filters().stream().anyMatch(HeadersSpec.class::isInstance));
        assertThat(legacy().filters())
                .contains(
                        new AllowSpec(List.of("10.0.0.0/8")),
                        new AllowSpec(List.of("10.1.0.0/16")),
                        new BodyLimitFilter(9));
    }

    @ParameterizedTest
    @CsvSource({"defaults/applications,10.1.0.0/16", "applications/legacy,10.0.0.0/8"})
    void aDocumentRemovesAFilterByName(String document, String kept) throws IOException {
        protectInTheFile();

        use(with(Configuration.EMPTY, document, "{'remove-filters':['allow']}"));

        await().untilAsserted(() ->
                assertThat(legacy().filters()).containsExactly(new AllowSpec(List.of(kept)), new BodyLimitFilter(9)));
    }
}
