package io.scrimplb.app.routing.registry;

import static io.scrimplb.app.routing.registry.TestCluster.http;
import static io.scrimplb.app.routing.registry.TestCluster.httpAt;
import static io.scrimplb.app.routing.registry.TestCluster.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.app.platform.config.settings.SharedConfig;
import io.scrimplb.app.routing.planner.ClaimPolicy;
import io.scrimplb.app.routing.planner.ListenerTlsPolicy;
import io.scrimplb.app.routing.planner.RegistryPolicy;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What {@code plain-http}, {@code timeouts}, {@code error-pages} and {@code compress} do to the spec. */
final class RegistryApplicationSettingsTest {

    private static final String PLAIN = "{'plain-http':true}";

    private final TestCluster cluster = new TestCluster();

    private static Application app(String name, String domain, String path, @Nullable String settings) {
        return app(name, ApplicationProtocol.HTTP, domain, path, settings);
    }

    /** Single quotes in the settings stand for double ones. */
    private static Application app(
            String name, ApplicationProtocol protocol, String domain, String path, @Nullable String settings) {
        ApplicationOptions options = ApplicationOptions.NONE.withSettings(
                TestSettings.of(settings == null ? null : settings.replace('\'', '"')));
        return Application.named(name)
                .withProtocol(protocol)
                .withDomains(List.of(domain))
                .withPaths(List.of(path))
                .withPort(3000)
                .withOptions(options);
    }

    private TestCluster encrypted(Integer... plainPorts) {
        return with(
                new ListenerTlsPolicy(true, Set.of(plainPorts), OptionalInt.of(80), 443, true, false),
                SharedConfig.EMPTY);
    }

    private TestCluster with(ListenerTlsPolicy tls, SharedConfig shared) {
        cluster.registry.setPolicy(new RegistryPolicy(
                new ClaimPolicy(
                        TestCluster.LISTEN_PORTS,
                        List.of(),
                        tls.on() ? 443 : TestCluster.DEFAULT_PORT,
                        ApplicationDefaults.BUILT_IN.with(shared),
                        tls,
                        Optional.empty()),
                RegistryPolicy.Retention.defaults(),
                new RegistryPolicy.Forwarding(
                        List.of(InetAddress.getLoopbackAddress()),
                        LimitSpec.defaults(),
                        TimeoutSpec.defaults(),
                        List.of(),
                        List.of(),
                        List.of(),
                        Optional.empty()),
                Set.of(),
                shared));
        return cluster;
    }

    /** The routes of port 80, which has to redirect all that is not plain. */
    private List<String> atPort80() {
        assertThat(cluster.registry.spec().listeners())
                .anyMatch(listener -> listener instanceof HttpListenerSpec http
                        && http.name().equals("80")
                        && http.redirectPort().isPresent());
        return cluster.registry.spec().routes().stream()
                .filter(route -> route.listener().equals("80"))
                .flatMap(route -> route.pathPrefixes().stream()
                        .map(path -> route.host() + path + (route.plain() ? " plain" : " redirected")))
                .toList();
    }

    private List<String> problems(String about) {
        return cluster.problems().stream().filter(line -> line.contains(about)).toList();
    }

    @Test
    void plainHttpExemptsOnlyTheRequestsThatItsApplicationWouldGetByHttps() {
        encrypted()
                .backend(
                        "web",
                        app("old", "*.a.test", "/", PLAIN),
                        app("admin", "www.a.test", "/admin", null),
                        app("db", ApplicationProtocol.TLS, "db.a.test", "/", null));

        assertThat(atPort80())
                .containsExactlyInAnyOrder("*.a.test/ plain", "www.a.test/admin redirected", "db.a.test/ redirected");
        assertThat(cluster.routes()).contains("443 *.a.test / old");
        assertThat(cluster.registry.spec().upstreams())
                .allMatch(upstream -> upstream.filters().isEmpty());

        cluster.announce("web", app("old", "*.a.test", "/", null));
        assertThat(atPort80()).isEmpty();
    }

    @Test
    void port80AmongThePlainPortsStillRedirectsAllOthers() {
        encrypted(80).backend("web", httpAt(80, "old"), http("blog", "blog.test"));

        assertThat(atPort80()).containsExactlyInAnyOrder("*/ plain", "blog.test/ redirected");

        cluster.announce("web", httpAt(80, "old", "blog.test"), http("blog", "blog.test"));
        assertThat(atPort80()).contains("blog.test/ plain").doesNotContain("blog.test/ redirected");
    }

    @Test
    void plainHttpAndErrorPagesOutliveTheLastBackend() {
        encrypted()
                .limited(
                        "web",
                        token("a.test"),
                        app("old", "a.test", "/", "{'plain-http':true,'error-pages':{'503':'<p>'}}"));

        cluster.die("web");

        assertThat(cluster.registry.spec().upstreams().get(0).endpoints()).isEmpty();
        assertThat(atPort80()).containsExactly("a.test/ plain");
        assertThat(cluster.registry.spec().upstreams().get(0).filters())
                .hasOnlyElementsOfType(ErrorPagesFilter.class)
                .hasSize(1);
    }

    @Test
    void plainHttpWithoutARedirectPortIsReported() {
        with(new ListenerTlsPolicy(true, Set.of(), OptionalInt.empty(), 443, true, false), SharedConfig.EMPTY)
                .backend("web", app("old", "a.test", "/", PLAIN));

        assertThat(problems("plain-http")).singleElement().asString().contains("Set https-redirect-port");
    }
}
