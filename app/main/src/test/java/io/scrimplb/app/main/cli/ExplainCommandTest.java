package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.TestAdminServer;
import io.scrimplb.app.routing.api.ExplainResource;
import io.scrimplb.app.routing.api.StatusJson;
import io.scrimplb.app.routing.registry.RegistryStatus;
import io.scrimplb.app.routing.status.Status;
import io.scrimplb.proxy.ProxyEngine;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.BalancePolicy;
import io.scrimplb.proxy.spec.EndpointSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.TimeoutSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** {@code scrimp explain} with a proxy and the admin address before it. */
class ExplainCommandTest {
    private static final String TOKEN = "a-token-that-nobody-guesses";
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final ProxyEngine proxy = ProxyEngine.create(ProxyOptions.defaults().withEventLoops(1));
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private AdminServer server;
    private String port = "";

    @BeforeEach
    void start() throws Exception {
        proxy.apply(new ProxySpec(
                1,
                List.of(new HttpListenerSpec("web", ANY_PORT)),
                List.of(
                        new RouteSpec("web", "blog.localhost", "/", "blog"),
                        new RouteSpec("web", "blog.localhost", "/shop", "shop")),
                List.of(
                        new UpstreamSpec(
                                "blog",
                                BalancePolicy.ROUND_ROBIN,
                                List.of(
                                        endpoint("10.0.0.7", 200, false),
                                        endpoint("10.0.0.8", 100, false),
                                        endpoint("10.0.0.9", 100, true))),
                        new UpstreamSpec("shop", BalancePolicy.P2C, List.of())
                                .with(new AllowSpec(List.of("10.0.0.0/8")))),
                LimitSpec.defaults(),
                TimeoutSpec.defaults(),
                List.of()));
        port = ":" + proxy.boundListeners().get("web").getPort();
        Status status = new Status(
                "1", "lb", Duration.ZERO, false, 1, List.of(), List.of(), List.of(), List.of(), List.of(), List.of());
        server = TestAdminServer.start(
                ANY_PORT,
                TOKEN,
                List::of,
                new AdminSources(
                        List::of,
                        page -> {},
                        StatusJson.of(() -> status),
                        List.of(new ExplainResource(
                                        request -> proxy.explain(request, upstream -> upstream),
                                        () -> status,
                                        () -> RegistryStatus.EMPTY,
                                        text -> text)
                                .resource()),
                        (change, author) -> {}));
    }

    private static EndpointSpec endpoint(String address, int weight, boolean suspected) {
        return new EndpointSpec("m", new InetSocketAddress(address, 8081), weight, suspected);
    }

    @AfterEach
    void close() {
        server.close();
        proxy.close();
    }

    private int run(String... arguments) {
        List<String> line = new ArrayList<>(List.of("explain", "--admin-address"));
        line.add("127.0.0.1:" + server.address().getPort());
        line.addAll(List.of(arguments));
        return new ScrimpProgram(
                        new DefaultRoleRunner(new PrintWriter(out)),
                        Map.of("SCRIMP_ADMIN_TOKEN", TOKEN),
                        List.of(),
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        () -> false)
                .run(line.toArray(String[]::new));
    }

    private String inOneLine() {
        return out.toString().replaceAll("\\s+", " ");
    }

    @Test
    void theWayOfARequestIsReadableInEightyColumns() {
        assertThat(run("blog.localhost" + port + "/posts")).isZero();

        String text =
                out.toString().replaceAll("[0-9]{4}-[0-9-]+T[0-9:.]+Z", "TIME").replace(port, ":PORT");
        assertThat(text.strip()).isEqualTo("""
                        url          http://blog.localhost:PORT/posts
                        listener     127.0.0.1:PORT, http
                        route        blog.localhost/ -> blog
                                     not blog.localhost/shop -> shop, other path
                        application  blog
                        balance      round-robin: each endpoint in turn, in proportion to its weight
                          ENDPOINT       WEIGHT  IN FLIGHT  SHARE
                          10.0.0.7:8081     200          0   67 %
                          10.0.0.8:8081     100          0   33 %
                          10.0.0.9:8081     100          0    0 %
                            suspected since TIME: its machine may have failed
                        result       goes to one of 2 endpoints of blog""");
        assertThat(out.toString().lines()).allMatch(line -> line.length() <= 80);
    }

    @Test
    void theExitCodeTellsWhetherAnApplicationGetsTheRequest() {
        String shop = "http://blog.localhost" + port + "/shop";
        assertThat(run(shop)).isEqualTo(1);
        assertThat(inOneLine())
                .contains("the load balancer answers 403: your address is not allowed to access this application");

        assertThat(run(shop, "--client", "10.1.2.3")).isEqualTo(1);
        assertThat(inOneLine()).contains("waits up to 5.0 s for an endpoint of shop, then gets 503");

        assertThat(run("http://blog.localhost:1/")).isEqualTo(1);
        assertThat(inOneLine()).contains("no listener is open at port 1", "Use http://blog.localhost" + port + "/");

        assertThat(run("ftp://blog.localhost/")).isEqualTo(2);
        assertThat(err.toString()).contains("the URL must begin with http://");
    }

    @Test
    void jsonIsForScripts() throws Exception {
        assertThat(run("--json", "http://blog.localhost" + port + "/", "-H", "X-A: 1", "-X", "POST"))
                .isZero();

        JsonNode answer = new ObjectMapper().readTree(out.toString());
        assertThat(answer.path("served").asBoolean()).isTrue();
        assertThat(answer.at("/requests/0/application/endpoints/2/objections/0/condition")
                        .asText())
                .isEqualTo("suspected");
    }

    @Test
    void aBadHeaderIsAnErrorOfUsage() {
        assertThat(run("http://blog.localhost" + port + "/", "-H", "nonsense")).isEqualTo(2);

        assertThat(err.toString()).contains("a header must have the form 'Name: value'");
    }
}
