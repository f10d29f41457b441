package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.certificates.TestCertificateAuthority;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.roles.balancer.PublishedSettings.Author;
import io.scrimplb.app.roles.balancer.PublishedSettings.Setting;
import io.scrimplb.app.roles.balancer.SettingsChoice.Offered;
import io.scrimplb.io.Json;
import io.scrimplb.membership.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a load balancer makes of the settings of one on another machine. */
final class AdoptionTest {
    private static final Optional<String> HERE = Optional.of("here");

    @TempDir
    Path directory;

    private LoadedConfig load(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("lb.yaml"), yaml);
        return new ConfigLoader(new ConfigSchema(List.of()), Map.of("DOMAIN", "a.test"), List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE));
    }

    private static PublishedSettings publish(String machine, LoadedConfig config, long millis) {
        var author = new Author(machine, machine, machine, Optional.of(machine), false);
        PublishedSettings entry = PublishedSettings.of(author, config, List.of(), Optional.empty(), millis);
        PublishedSettings changed =
                PublishedSettings.of(author, config, List.of(), Optional.of(entry.dropped()), millis);
        return Json.read(Json.text(changed), PublishedSettings.class);
    }

    private Adoption adopt(String own, PublishedSettings... others) throws Exception {
        LoadedConfig config = load(own);
        return new Adoption(config, new SettingsChoice(publish("own", config, 0), List.of(others)).offers(), HERE);
    }

    private static LoadBalancerConfig settings(Adoption adoption) {
        return adoption.merged().config().loadBalancer();
    }

    @Test
    void theOwnFileWinsAndOtherwiseTheLatestChange() throws Exception {
        PublishedSettings later = publish("a", load("{allowed-domains: '${DOMAIN}', queue-size: 1}"), 2);
        PublishedSettings earlier =
                publish("b", load("{allowed-domains: b.test, allowed-listen-ports: 81, trusted-proxies: private}"), 1);

        LoadBalancerConfig merged = settings(adopt("queue-size: 9", later, earlier));

        assertThat(merged.allowedDomains()).containsExactly("a.test");
        assertThat(merged.allowedListenPorts()).hasToString("[81]");
        assertThat(merged.defaults().settings().queue().maxWaiting()).isEqualTo(9);
        assertThat(merged.trustedProxies()).isEmpty();
    }

    @Test
    void aLocalSettingIsNeitherPassedOnNorTaken() throws Exception {
        PublishedSettings other = publish(
                "a", load("{allowed-domains: a.test, allowed-listen-ports: 81, local-settings: allowed-domains}"), 1);

        LoadBalancerConfig merged = settings(adopt("local-settings: allowed-listen-ports", other));

        assertThat(merged.allowedDomains()).isEmpty();
        assertThat(merged.allowedListenPorts()).isEmpty();
        assertThatThrownBy(() -> load("local-settings: [alow]"))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.problems().toString()).contains("lb.yaml:1", "alow", "did you mean"));
    }

    @Test
    void aStaticBackendBringsItsAuthorityAndItsOriginButNoDirectoryOrLoopbackAddress() throws Exception {
        Path authority = Files.writeString(
                directory.resolve("ca.pem"),
                TestCertificateAuthority.pem(TestCertificateAuthority.root("ca").certificate()));
        LoadedConfig theirs = load("""
                static-backends:
                  - {name: nas, address: 'https://192.0.2.1', backend-tls: {ca: %s}, domains: nas.test}
                  - {name: home, files: /home, domains: home.test}
                  - {name: local, address: '127.0.0.1:81', domains: local.test}
                """.formatted(authority));
        Files.delete(authority);

        Adoption adoption = adopt("{}", publish("a", theirs, 1));

        List<Application> adopted = settings(adoption).staticBackends();
        assertThat(adopted).extracting(Application::name).containsExactly("nas", "local");
        Application nas = theirs.config().loadBalancer().staticBackends().get(0);
        assertThat(adopted.get(0)).isEqualTo(nas.withOrigin(nas.origin().withAuthor("a")));
        assertThat(adoption.isRemote(adopted.get(1))).isTrue();
        assertThat(adoption.problems())
                .singleElement()
                .extracting(Problem::sentence)
                .asString()
                .contains("static-backends/home", "only a can reach");
    }

    @Test
    void aPortThatIsPlainOnOneLoadBalancerIsPlainOnAll() throws Exception {
        assertThat(settings(adopt("{}", publish("a", load("plain-ports: 8081"), 1)))
                        .tls()
                        .plainPorts())
                .containsExactly(8081);
    }

    @Test
    void aReloadKeepsTheOffers() throws Exception {
        Adoption adoption = adopt("allowed-domains: own.test", publish("a", load("allowed-domains: a.test"), 1));

        assertThat(settings(adoption.withOwn(load("{}"))).allowedDomains()).containsExactly("a.test");
    }

    @Test
    void aSettingOfANewerReleaseIsReportedAndTheOthersApply() throws Exception {
        PublishedSettings other = publish("a", load("allowed-domains: a.test"), 1);
        var newer = new Setting("health", Json.parse("{\"newer\": 1}"), 1, Optional.empty());

        var adoption = new Adoption(
                load("{}"),
                List.of(
                        new Offered(other, newer),
                        new Offered(other, other.settings().get(0))),
                HERE);

        assertThat(settings(adoption).allowedDomains()).containsExactly("a.test");
        assertThat(adoption.problems())
                .singleElement()
                .extracting(Problem::sentence)
                .asString()
                .contains("health", "unknown key");
    }
}
