package io.scrimplb.app.main.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.access.abuse.Bans;
import io.scrimplb.app.access.auth.PasswordChecks;
import io.scrimplb.app.acme.order.AcmeService;
import io.scrimplb.app.acme.order.AcmeSettings;
import io.scrimplb.app.core.certificates.CertificateRegistry;
import io.scrimplb.app.core.certificates.CertificateSource;
import io.scrimplb.app.core.certificates.CertificateStatus;
import io.scrimplb.app.core.config.ConfigLoader;
import io.scrimplb.app.core.config.LoadRequest;
import io.scrimplb.app.core.config.Overrides;
import io.scrimplb.app.core.config.TlsConfig;
import io.scrimplb.app.core.metrics.AppMetrics;
import io.scrimplb.app.core.metrics.Metrics;
import io.scrimplb.app.core.peers.Peers;
import io.scrimplb.app.core.process.GeneratedPage;
import io.scrimplb.app.core.process.MainSources;
import io.scrimplb.app.core.process.Promised;
import io.scrimplb.app.core.store.StoreStatus;
import io.scrimplb.app.fleet.dns.DnsService;
import io.scrimplb.app.fleet.orchestrator.scaling.OrchestratorFigures;
import io.scrimplb.app.fleet.postgresql.PostgresStore;
import io.scrimplb.app.fleet.vip.VirtualIp;
import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.monitoring.MonitoringModule;
import io.scrimplb.app.monitoring.metrics.FakeTraffic;
import io.scrimplb.app.monitoring.metrics.LoadBalancerMetrics;
import io.scrimplb.app.routing.balancer.ClusterMetrics;
import io.scrimplb.app.routing.registry.MemberEvent;
import io.scrimplb.membership.MembershipStats;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.DropReason;
import io.scrimplb.proxy.telemetry.EndpointCounters;
import io.scrimplb.proxy.telemetry.EndpointFact;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.telemetry.HandshakeResult;
import io.scrimplb.proxy.telemetry.ListenerCounters;
import io.scrimplb.proxy.telemetry.MetricNames;
import io.scrimplb.proxy.telemetry.RequestCounters;
import io.scrimplb.proxy.telemetry.UpstreamCondition;
import io.scrimplb.proxy.transport.MemoryBudget;
import io.scrimplb.seed.SeedPublisher.PushResult;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetricsPageTest {
    private static final long NOW = System.nanoTime();
    private static final Pattern DECLARED = Pattern.compile("new Descriptor\\(\\s*\"(scrimp_\\w+)\"");

    private final Metrics metrics = new Metrics();
    private AcmeService acme;

    @TempDir
    Path directory;

    /** Makes every metric appear, with every value of labels that have only a few. */
    @BeforeEach
    void showEverything() throws Exception {
        FakeTraffic traffic = new FakeTraffic();
        RequestCounters requests = new RequestCounters("blog", "443", 1);
        EndpointCounters endpoint = new EndpointCounters("blog", "web-1@10.0.0.3:3000", 1);
        for (int status : new int[] {0, 101, 200, 302, 404, 500}) {
            requests.finished(0, status, 1, NOW);
            endpoint.ended(0, status, NOW);
        }
        traffic.requests.add(requests);
        traffic.endpoints.add(endpoint);
        ApplicationCounters application = new ApplicationCounters("blog", 1);
        for (ErrorCause cause : ErrorCause.values()) {
            application.error(0, cause);
        }
        traffic.applications.add(application);
        ListenerCounters listener = new ListenerCounters("443", 1);
        for (HandshakeResult result : HandshakeResult.values()) {
            listener.handshake(0, result);
        }
        for (DropReason reason : DropReason.values()) {
            listener.dropped(0, reason);
        }
        traffic.listeners.add(listener);
        Map<EndpointFact, Instant> facts = new EnumMap<>(EndpointFact.class);
        for (EndpointFact fact : EndpointFact.values()) {
            facts.put(fact, Instant.EPOCH);
        }
        traffic.conditions.add(new UpstreamCondition(
                "blog", 1, List.of(new UpstreamCondition.OfEndpoint("web-1", endpoint.backend(), 3, facts))));
        LoadBalancerMetrics.traffic(metrics, traffic, UnaryOperator.identity());
        CertificateStatus certificate = new CertificateStatus(
                "chain.pem", CertificateSource.FILE, List.of(), Instant.EPOCH, Instant.now(), null, null);
        LoadBalancerMetrics.certificates(metrics, () -> List.of(certificate));
        LoadBalancerMetrics.maintenance(metrics, () -> List.of("blog"));
        ClusterMetrics.members(metrics, role -> 1);
        metrics.gauge(AppMetrics.TUNNELS, () -> 1);
        Stream.of("operator", "automatic").forEach(source -> metrics.gauge(Bans.BANS, () -> 1, "source", source));
        metrics.gauge(MonitoringModule.LEASES, () -> 1);
        Stream.of("right", "wrong", "too-many", "busy")
                .forEach(result -> metrics.counter(PasswordChecks.PASSWORD_CHECKS, () -> 1, "result", result));
        metrics.gauge(AppMetrics.CONFIG_CONFLICTS, () -> 1);
        Stream.of("answered", "nxdomain", "servfail", "refused", "malformed", "limited")
                .collect(Collectors.toMap(result -> result, result -> new LongAdder()))
                .forEach((result, count) -> metrics.counter(DnsService.DNS_QUERIES, count::sum, "result", result));
        metrics.gauge(DnsService.DNS_ADDRESSES, () -> 1);
        OrchestratorFigures.register(
                metrics,
                () -> new OrchestratorFigures(
                        true, 1, Map.of("load balancers", new OrchestratorFigures.Machines(3, 2)), Map.of()));
        metrics.gauge(VirtualIp.VIRTUAL_IP_HELD, () -> 1);
        for (StoreStatus.Way way : StoreStatus.Way.values()) {
            metrics.gauge(
                    PostgresStore.CONFIG_WAY,
                    () -> way == StoreStatus.Way.PUSH ? 1 : 0,
                    "way",
                    way.name().toLowerCase(Locale.ROOT));
        }
        metrics.gauge(PostgresStore.CONFIG_SERIAL, () -> 1);
        LoadBalancerMetrics.memory(metrics, new MemoryBudget(1));
        for (Role role : Role.values()) {
            for (MemberEvent event : MemberEvent.values()) {
                ClusterMetrics.memberChanged(metrics, role, event);
            }
        }
        for (PushResult result : PushResult.values()) {
            metrics.counter(AppMetrics.SEED_PUSHES, "provider", "s3", "result", result.label())
                    .increment();
        }
        ClusterMetrics.messages(metrics, () -> new MembershipStats(1, 2, 3, 4, 5, 6, 7));
        acme = new AcmeService(
                AcmeSettings.of(automatic(), () -> {
                    throw new AssertionError("nothing is ordered");
                }),
                new CertificateRegistry(Clock.systemUTC()),
                metrics,
                new Peers(),
                Clock.systemUTC());
    }

    private TlsConfig automatic() throws Exception {
        Path file = Files.writeString(directory.resolve("lb.json"), """
            {"load-balancer-config": {"state-dir": "%s", "acme": {
              "email": "me@example.com", "agree-to-terms": true, "directory": "https://127.0.0.1:1/"}}}
            """.formatted(directory));
        return new ConfigLoader(ScrimpModules.schema(), Map.of(), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE))
                .config()
                .loadBalancer()
                .tls();
    }

    @AfterEach
    void close() {
        acme.close();
        metrics.close();
    }

    private String page() throws Exception {
        return MetricsPage.of(scrape());
    }

    private String scrape() throws Exception {
        ByteArrayOutputStream scrape = new ByteArrayOutputStream();
        metrics.scrape(scrape);
        return scrape.toString(StandardCharsets.UTF_8);
    }

    @Test
    void theDocumentedMetricsMatchAScrape() throws Exception {
        GeneratedPage.assertCurrent("metrics.md", page());
    }

    @Test
    void releasedMetricsKeepTheirNamesTypesAndLabels() throws Exception {
        Promised.assertKept("metrics.txt", MetricsPage.facts(scrape()));
    }

    @Test
    void everyMetricIsDocumented() throws Exception {
        String page = page();
        List<Object> names = new ArrayList<>();
        for (Field name : MetricNames.class.getFields()) {
            names.add(name.get(null) instanceof Metrics.Descriptor metric ? metric.name() : name.get(null));
        }
        for (Path source : MainSources.withEnding(".java")) {
            DECLARED.matcher(Files.readString(source)).results().forEach(found -> names.add(found.group(1)));
        }

        assertThat(names)
                .contains("scrimp_members")
                .allSatisfy(name -> assertThat(page).contains("| `" + name + "` |"));
    }

    @Test
    @Tag(Part.PROGRAMS)
    void prometheusFindsNoFaultInAScrape() throws Exception {
        assertThat(promtool(scrape(), "check", "metrics")).isEmpty();
    }

    @Test
    @Tag(Part.PROGRAMS)
    void theAlertRulesFireWhenSomethingIsBroken() throws Exception {
        assertThat(promtool("", "test", "rules", "main/src/test/resources/prometheus-rules-test.yml"))
                .contains("SUCCESS");
    }

    /** Runs promtool and returns its output. If it is not installed, the test is skipped, or fails in CI. */
    private String promtool(String input, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("promtool"));
        command.addAll(List.of(arguments));
        Process process;
        try {
            process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectInput(
                            Files.writeString(directory.resolve("input"), input).toFile())
                    .start();
        } catch (IOException e) {
            String reason = "promtool is not installed (Debian package prometheus)";
            return Prerequisite.missing(reason);
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
