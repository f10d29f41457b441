package io.scrimplb.app.access.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.AuthGuardSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class LoginRoutesTest {

    private static final List<String> OWN = List.of("/.login");

    private static UpstreamSpec guarded(String name) {
        var config = new LoginConfig(
                "id",
                new LoginConfig.Oidc(
                        URI.create("https://id.test"),
                        "lb",
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        Duration.ofHours(1),
                        false),
                List.of(),
                List.of(),
                List.of());
        var spec = new AuthGuardSpec(List.of(), List.of(), false, List.of(config));
        return UpstreamSpec.local(
                name,
                new AuthGuard(spec, List.of(), List.of(new AuthGuard.Answering(config, (rule, request) -> null, OWN))));
    }

    @Test
    void aLoginsOwnPathsGoToTheFirstApplicationThatUsesItAndToNoOther() {
        RouteSpec blog = new RouteSpec("443", "a.test", "/blog", "blog");
        RouteSpec admin = new RouteSpec("443", "a.test", "/admin", "admin");
        RouteSpec elsewhere = new RouteSpec("443", "b.test", "/.login", "thief");

        List<RouteSpec> routes = LoginRoutes.add(
                List.of(
                        blog,
                        admin,
                        new RouteSpec("443", "a.test", List.of("/.login/callback", "/x"), "thief"),
                        elsewhere),
                List.of(guarded("blog"), guarded("admin"), UpstreamSpec.local("thief")));

        assertThat(routes)
                .containsExactlyInAnyOrder(
                        blog,
                        admin,
                        elsewhere,
                        new RouteSpec("443", "a.test", "/x", "thief"),
                        new RouteSpec("443", "a.test", OWN, "blog"));
    }
}
