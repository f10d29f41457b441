package io.scrimplb.app.monitoring.doctor;

import static io.scrimplb.app.model.problem.ProblemCode.arg;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.monitoring.catalogue.DoctorFinding;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.routing.registry.TestCluster;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AuthCheckTest {

    private static final AuthSpec AUTH = new AuthSpec(Map.of(), "sso", List.of(), List.of(), Optional.empty());

    private static UpstreamSpec at(String name, String host, int port) {
        return new UpstreamSpec(
                name,
                BalancePolicy.ROUND_ROBIN,
                List.of(new EndpointSpec("static", new InetSocketAddress(host, port), 1, false)));
    }

    /** The program at port 3001 listens on all addresses. */
    private static List<Problem> findings(boolean tls, UpstreamSpec... upstreams) {
        return AuthCheck.run(
                ProxySpec.of(
                        List.of(new HttpListenerSpec("8443", new InetSocketAddress(8443), tls, OptionalInt.empty())),
                        List.of(new RouteSpec("8443", "a.test", "/", "app")),
                        List.of(upstreams)),
                address -> address.getPort() == 3001);
    }

    private static void assertWarns(List<Problem> findings, Problem expected) {
        assertThat(findings).containsExactly(expected.withSeverity(Problem.Severity.WARNING));
    }

    @Test
    void saysNothingWithoutAuthAndFineWithoutAWayAround() {
        assertThat(findings(false, at("app", "192.0.2.1", 3001))).isEmpty();
        assertThat(findings(true, at("app", "127.0.0.1", 3000).with(AUTH), at("other", "127.0.0.1", 3001)))
                .extracting(Problem::severity)
                .containsExactly(Problem.Severity.OK);
    }

    @Test
    void warnsOfEachWayAround() {
        assertWarns(
                findings(true, at("app", "192.0.2.1", 3000).with(AUTH)),
                DoctorFinding.AUTH_PUBLIC_ENDPOINT.of(arg("application", "app"), arg("address", "192.0.2.1:3000")));
        assertWarns(
                findings(true, at("app", "127.0.0.1", 3001).with(AUTH)),
                DoctorFinding.AUTH_OPEN_PORT.of(arg("application", "app"), arg("port", 3001)));
        assertWarns(
                findings(true, at("app", "10.0.0.1", 3000).with(AUTH), at("other", "10.0.0.1", 3000)),
                DoctorFinding.AUTH_SHARED_ENDPOINT.of(arg("application", "app"), arg("other", "other")));
    }

    @ParameterizedTest
    @CsvSource({
        "/admin, 8443, a.test, OK",
        "/admin, 8443, b.test, WARNING",
        "/admin, 9443, a.test, WARNING",
        "/,      8443, a.test, WARNING"
    })
    void aSiteIsNoWayAroundItsOwnProtectedPath(String path, String listener, String host, Problem.Severity expected) {
        ProxySpec spec = ProxySpec.of(
                List.of(),
                List.of(new RouteSpec("8443", "a.test", path, "app"), new RouteSpec(listener, host, "/blog", "site")),
                List.of(at("app", "10.0.0.1", 3000).with(AUTH), at("site", "10.0.0.1", 3000)));

        assertThat(AuthCheck.run(spec, address -> false))
                .extracting(Problem::severity)
                .containsExactly(expected);
    }

    @Test
    void warnsOfPasswordsInClearText() {
        assertWarns(
                findings(false, at("app", "10.0.0.1", 3000).with(AUTH)),
                DoctorFinding.AUTH_CLEAR_TEXT.of(arg("application", "app"), arg("port", 8443)));
    }

    @Test
    void aBackendWarnsOfTheOpenPortOfItsProtectedApplication() {
        var settings = ApplicationOptions.NONE.withSettings(
                TestSettings.of("{\"filters\": [{\"auth\": {\"login\": \"sso\"}}]}"));
        var guarded = Application.named("app").withPort(3000).withOptions(settings);

        assertWarns(
                AuthCheck.run(List.of(guarded, TestCluster.http("open")), port -> true),
                DoctorFinding.AUTH_OPEN_PORT.of(arg("application", "app"), arg("port", 3000)));
        assertThat(AuthCheck.run(List.of(guarded), port -> false)).isEmpty();
    }
}
