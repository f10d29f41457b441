package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.main.ScrimpModules;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.NamedEndpoint;
import io.scrimplb.app.model.application.Origin;
import io.scrimplb.app.model.schema.EffectiveValue;
import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.app.monitoring.config.AccessLogConfig;
import io.scrimplb.app.platform.certificates.CertificateFile;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import io.scrimplb.proxy.ProxyOptions.Transport;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SampleFilesTest {
    private static final Loading.Factory LOADING = new Loading.Factory(ScrimpModules.schema());

    private static final String SECRET = ClusterSecret.generate().reveal();
    private static final String TOKEN = token();

    @Test
    void loadsAnOldLoadBalancerFileAndWarnsOnceAboutTheGenerator() throws Exception {
        LoadedConfig loaded = LOADING.of(Loading.sample("original-lb.json"))
                .as(Role.LOAD_BALANCER)
                .load();

        assertThat(loaded.config().role()).contains(Role.LOAD_BALANCER);
        assertThat(loaded.config().seedSource().provider()).isEqualTo("dummy");
        assertThat(loaded.config().seedSource().resolver()).isEqualTo("ipv6");
        assertThat(loaded.config().loadBalancer().tls().certificates())
                .containsExactly(new CertificateFile(Path.of("/etc/ssl/chain.pem"), Path.of("/etc/ssl/key.pem")));
        assertThat(loaded.warnings())
                .containsOnlyOnce("generator, generator-target, generator-stdout have no effect, because"
                        + " this version does not use nginx; remove them");
    }

    @Test
    void loadsAnOldFileWithS3AndJitter() throws Exception {
        ScrimpConfig config = LOADING.of(Loading.sample("original-lb-s3.json"))
                .as(Role.LOAD_BALANCER)
                .load()
                .config();

        assertThat(config.seedSource().providerConfig())
                .hasToString("{\"bucket\":\"a-bucket\",\"region\":\"eu-west-1\",\"key\":\"main\"}");
        assertThat(config.loadBalancer().pushPeriod()).isEqualTo(Duration.ofSeconds(5));
        assertThat(config.loadBalancer().pushJitter()).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void loadsAnOldBackendFileWithAnAddressInBrackets() throws Exception {
        ScrimpConfig config = LOADING.of(Loading.sample("original-backend.json"))
                .as(Role.BACKEND)
                .load()
                .config();

        assertThat(config.seedSource().providerConfig()).hasToString("{\"ip\":\"[fd02:c0df:1500:1::10]\"}");
        assertThat(config.backend().applicationConfigDir()).contains(Path.of("/etc/scrimplb/apps.d"));
        assertThat(config.backend().applications())
                .singleElement()
                .extracting(Application::listenPort, Application::applicationPort)
                .containsExactly(443, 5101);
    }

    @Test
    void loadsAnOldBackendFileWithPortAndDomain() throws Exception {
        ScrimpConfig config = LOADING.of(Loading.sample("original-backend-early.json"))
                .as(Role.BACKEND)
                .load()
                .config();

        assertThat(config.backend().applications())
                .singleElement()
                .extracting(Application::applicationPort, Application::domains)
                .containsExactly(80, List.of("nginx.example.com"));
    }

    @Test
    void loadsAnOldApplicationFile() {
        ApplicationDirectory.Reading reading =
                new ApplicationDirectory(Loading.sample("applications"), List.of(), List.of()).read();

        assertThat(reading.problems()).isEmpty();
        assertThat(reading.applications())
                .map(application -> application.withOrigin(Origin.UNKNOWN))
                .containsExactly(Application.named("app1")
                        .withDomains(List.of("app1.example.com"))
                        .withListenPort(443)
                        .withPort(7240));
    }

    @ParameterizedTest
    @ValueSource(strings = {"contract.json", "contract.yaml"})
    void loadsAFileWithAllKeys(String sample) throws Exception {
        LoadedConfig loaded = LOADING.of(Loading.sample(sample))
                .with("SCRIMP_SECRET", SECRET)
                .with("EXAMPLE_JOIN_TOKEN", TOKEN)
                .load();

        ScrimpConfig config = loaded.config();
        ClusterConfig cluster = config.cluster();
        assertThat(cluster.bindAddress()).contains(InetAddress.getByName("0.0.0.0"));
        assertThat(cluster.configuredPort()).contains(9999);
        assertThat(cluster.name()).isEqualTo("scrimp");
        assertThat(cluster.secret()).contains(ClusterSecret.parse(SECRET, false));
        assertThat(cluster.previousSecret()).isEmpty();
        assertThat(cluster.joinToken().map(JoinToken::reveal)).contains(TOKEN);
        assertThat(cluster.advertiseAddress()).isEmpty();
        assertThat(cluster.advertisePort()).isZero();
        assertThat(config.seedSource().provider()).isEqualTo("s3");
        assertThat(config.seedSource().providerConfig().get("endpoint").asText())
                .isEqualTo("https://s3.example.net");
        assertThat(config.admin().addressFor(Role.BACKEND)).contains(new HostPort("127.0.0.1", 9494));
        LoadBalancerConfig balancer = config.loadBalancer();
        assertThat(balancer.tls().certificates()).hasSize(2);
        assertThat(balancer.tls().ordersCertificates()).isTrue();
        assertThat(balancer.tls().redirect()).isEqualTo(new TlsConfig.Redirect(TlsConfig.Redirect.Way.PORT, 80));
        assertThat(balancer.tls().plainPorts()).containsExactly(8080);
        assertThat(balancer.allowedListenPorts())
                .containsExactly(new PortRange(80, 80), new PortRange(443, 443), new PortRange(8000, 8999));
        assertThat(balancer.allowedDomains()).containsExactly("*.example.com");
        assertThat(balancer.defaults().settings().balance()).isEqualTo(BalancePolicy.P2C);
        assertThat(balancer.trustedProxies()).hasToString("[10.0.0.0/8]");
        assertThat(balancer.staticBackends())
                .map(application -> application.withOrigin(Origin.UNKNOWN))
                .containsExactly(Application.named("legacy")
                        .withDomains(List.of("old.example.com"))
                        .withListenPort(443)
                        .at(8080, NamedEndpoint.of("10.0.0.7:8080", "10.0.0.7")));
        assertThat(balancer.limitSpec()).isEqualTo(LimitSpec.defaults());
        assertThat(balancer.timeouts().toSpec()).isEqualTo(TimeoutSpec.defaults());
        assertThat(balancer.section(AccessLogConfig.class).orElseThrow())
                .isEqualTo(new AccessLogConfig(AccessLogConfig.Format.JSON, Optional.empty(), 0, 5));
        assertThat(config.backend().applications())
                .map(application -> application.withOrigin(Origin.UNKNOWN))
                .containsExactly(
                        Application.named("blog")
                                .withDomains(List.of("blog.example.com"))
                                .withListenPort(443)
                                .withPort(8081)
                                .withVersion("1.4.2")
                                .withOptions(
                                        ApplicationOptions.NONE.withSettings(
                                                TestSettings.of(
                                                        "{\"balance\":\"p2c\",\"sticky\":false,\"health\":{\"path\":\"/healthz\",\"interval\":\"5s\",\"timeout\":\"2s\",\"up\":\"2\",\"down\":\"3\"}}"))));
    }

    @Test
    void masksSecretsAndTellsTheirOrigin() throws Exception {
        LoadedConfig loaded = LOADING.of(Loading.sample("contract.json"))
                .with("SCRIMP_SECRET", SECRET)
                .with("EXAMPLE_JOIN_TOKEN", TOKEN)
                .load();

        assertThat(loaded.values().toString()).doesNotContain(SECRET).doesNotContain(TOKEN);
        assertThat(loaded.toString()).doesNotContain(SECRET).doesNotContain(TOKEN);
        assertThat(loaded.values())
                .extracting(EffectiveValue::toString)
                .anySatisfy(line -> assertThat(line)
                        .startsWith("cluster-secret = ********  # ")
                        .endsWith("contract.json:5:21"));
    }

    @Test
    void startsOnDefaultsWithoutAnyFile() throws Exception {
        ScrimpConfig config = LOADING.nothing().as(Role.LOAD_BALANCER).load().config();

        assertThat(config.cluster().portFor(Role.LOAD_BALANCER)).isEqualTo(9999);
        assertThat(config.cluster().bindAddress()).isEmpty();
        assertThat(config.seedSource().provider()).isEqualTo("dummy");
        assertThat(config.admin().addressFor(Role.LOAD_BALANCER)).contains(new HostPort("127.0.0.1", 9494));
        assertThat(config.loadBalancer().allowedListenPorts()).isEmpty();
        assertThat(config.loadBalancer().limitSpec()).isEqualTo(LimitSpec.defaults());
        assertThat(config.loadBalancer().timeouts().toSpec()).isEqualTo(TimeoutSpec.defaults());
        assertThat(config.loadBalancer()
                        .section(AccessLogConfig.class)
                        .orElseThrow()
                        .format())
                .isEqualTo(AccessLogConfig.Format.OFF);
        assertThat(config.loadBalancer().defaults().settings().balance()).isEqualTo(BalancePolicy.P2C);
        assertThat(config.loadBalancer().transport()).isEqualTo(Transport.AUTO);
    }

    private static String token() {
        Instant end = Instant.now().plus(Duration.ofHours(1));
        return JoinToken.create(ClusterSecret.generate(), Role.BACKEND, Claims.UNLIMITED, end)
                .reveal();
    }
}
