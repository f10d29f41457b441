package io.scrimplb.app.routing.health;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationOptions;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ApplicationChecksTest {
    @Test
    @Tag(Part.SLOW)
    void applicationIsNotReadyWhenItEndsAndReadyWhenItIsBack() throws Exception {
        BlockingQueue<String> told = new LinkedBlockingQueue<>();
        Semaphore checked = new Semaphore(0);
        int port = RefusingAddress.portForLater();
        HttpServer first = application(port, checked);
        try (ApplicationChecks checks =
                new ApplicationChecks((name, ready) -> told.add(name + " " + ready), address -> Optional.empty())) {
            checks.follow(Map.of(
                    application(port, "/", "{\"health\":{\"path\":\"/\",\"up\":1,\"timeout\":\"1m\"}}"),
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
            checked.acquire();
            first.stop(0);
            assertThat(told.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isEqualTo("blog/" + port + " false");

            HttpServer second = application(port, checked);
            assertThat(told.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isEqualTo("blog/" + port + " true");
            second.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        {"rewrite":{"path":"/"}}                                | /
        {"rewrite":{"path":"/v2"}}                              | /v2
        {"when":{"paths":["/blog"]},"rewrite":{"path":"/"}}     | /
        {"when":{"paths":["/blog/old"]},"rewrite":{"path":"/"}} | /blog
        {"rewrite":{"host":"localhost"}}                        | /blog
        """)
    void aDeployAsksForTheFirstPathAsTheApplicationGetsIt(String filter, String path) throws Exception {
        HttpServer broken = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        broken.createContext("/", exchange -> {
            exchange.sendResponseHeaders(exchange.getRequestURI().getRawPath().equals(path) ? 500 : 404, -1);
            exchange.close();
        });
        broken.start();
        try (ApplicationChecks checks =
                new ApplicationChecks((name, ready) -> {}, address -> Optional.empty(), NEVER)) {
            Application blog = application(broken.getAddress().getPort(), "/blog", "{\"filters\":[" + filter + "]}");
            assertThat(checks.checkOnce(blog, broken.getAddress(), true).get().reason())
                    .contains("returned 500");
        } finally {
            broken.stop(0);
        }
    }

    private static HttpServer application(int port, Semaphore checked) throws Exception {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
            checked.release();
        });
        server.start();
        return server;
    }

    private static Application application(int port, String path, String settings) {
        return Application.named("blog")
                .withPaths(List.of(path))
                .withPort(port)
                .withOptions(ApplicationOptions.NONE.withSettings(TestSettings.of(settings)));
    }
}
