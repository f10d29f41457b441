package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.monitoring.AlertFeature;
import io.scrimplb.app.monitoring.config.AlertConfig;
import io.scrimplb.app.monitoring.config.AlertConfig.Format;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.ClusterView;
import io.scrimplb.membership.Member;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.TestClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backend with its own webhook, under a virtual clock. */
final class BackendAlertsTest {
    private static final InetSocketAddress ANY = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final Member HOME = new Member("b", "home", Role.BACKEND, ANY);
    private static final Member BALANCER = new Member("lb", "vps", Role.LOAD_BALANCER, ANY);
    private static final ClusterView TOGETHER = new ClusterView(HOME, List.of(BALANCER, HOME), Set.of());
    private static final ClusterView ALONE = new ClusterView(HOME, List.of(HOME), Set.of());
    private static final String BEGAN = "load-balancer-lost began: home reaches no load balancer";
    private static final String ENDED = "load-balancer-lost ended: home reaches no load balancer";

    @TempDir
    Path state;

    private final List<String> alerts = new CopyOnWriteArrayList<>();
    private final List<ManualWorker> workers = new ArrayList<>();
    private final TestClock clock = new TestClock();
    private ClusterView view = TOGETHER;
    private HttpServer receiver;
    private Runnable stop = () -> {};

    @BeforeEach
    void startReceiver() throws IOException {
        receiver = HttpServer.create(ANY, 0);
        receiver.createContext("/", exchange -> {
            JsonNode alert = new JsonMapper().readTree(exchange.getRequestBody());
            alerts.add(alert.path("kind").asText() + " " + alert.path("state").asText() + ": "
                    + alert.path("summary").asText());
            String path = exchange.getRequestURI().getPath();
            exchange.sendResponseHeaders(path.contains("wrong") ? 404 : 200, 0);
            exchange.getResponseBody().write(("no topic " + path).getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        receiver.start();
    }

    @AfterEach
    void stopAll() {
        stop.run();
        receiver.stop(0);
    }

    private Webhook webhook(String path) {
        return new Webhook(
                URI.create("http://127.0.0.1:" + receiver.getAddress().getPort() + path),
                Format.JSON,
                Optional.empty());
    }

    private Worker worker(String name) {
        ManualWorker worker = new ManualWorker();
        workers.add(worker);
        return worker;
    }

    private void restartBackend() {
        stop.run();
        var config = new AlertConfig(Duration.ofSeconds(5), List.of(webhook("/topic")));
        var files = new SavedStates(new StateDirectory(state), SavedStates.BACKEND_DIRECTORY, this::worker);
        AlertFeature feature = AlertFeature.ofBackend(
                () -> config,
                () -> Optional.of(view),
                Optional.of(files),
                new AlertFeature.Means(this::worker, clock, NEVER, Runnable::run));
        feature.start();
        stop = () -> {
            feature.close();
            files.close();
        };
    }

    private void pass(int seconds, ClusterView seen) {
        view = seen;
        for (int i = 0; i < seconds; i++) {
            clock.advance(Duration.ofSeconds(1));
            List.copyOf(workers).forEach(worker -> worker.advance(Duration.ofSeconds(1)));
        }
    }

    @Test
    void reportsOnceAfterAMinuteWithoutALoadBalancerAndWhenThatEnds() {
        restartBackend();
        pass(10, TOGETHER);

        pass(59, ALONE);
        assertThat(alerts).isEmpty();
        pass(2, ALONE);
        assertThat(alerts).containsExactly(BEGAN);

        pass(600, ALONE);
        pass(5, TOGETHER);
        assertThat(alerts).containsExactly(BEGAN, ENDED);
    }

    @Test
    void aLoadBalancerThatDoesNotAnswerIsNotReached() {
        restartBackend();

        pass(61, new ClusterView(HOME, TOGETHER.members(), Set.of(BALANCER.id())));

        assertThat(alerts).containsExactly(BEGAN);
    }

    @Test
    void restartsOfEitherSideCauseNoAlert() {
        for (int i = 0; i < 3; i++) {
            restartBackend();
            pass(50, ALONE);
            pass(2, TOGETHER);
            pass(50, ALONE);
            pass(2, TOGETHER);
        }

        assertThat(alerts).isEmpty();
    }

    @Test
    void aRestartDuringTheOutageNeitherRepeatsNorEndsTheAlert() {
        restartBackend();
        pass(70, ALONE);

        restartBackend();
        pass(120, ALONE);
        assertThat(alerts).containsExactly(BEGAN);

        pass(40, TOGETHER);
        assertThat(alerts).containsExactly(BEGAN, ENDED);
    }

    @Test
    void aPauseOfTheBackendIsNoTimeWithoutALoadBalancer() {
        AtomicLong nanos = new AtomicLong();
        var contact = new LostContact(() -> Optional.of(ALONE), () -> Duration.ofSeconds(5), nanos::get);

        nanos.addAndGet(Duration.ofHours(8).toNanos());

        assertThat(contact.poll()).isEmpty();
    }

    @Test
    void aTestAlertSaysWhatEachWebhookDidWithoutShowingItsSecret() {
        TestAlert.Result result = TestAlert.send(
                        List.of(webhook("/topic"), webhook("/wrong-secret")),
                        new WebhookClient(NEVER, Runnable::run),
                        "home",
                        clock.instant())
                .join();

        assertThat(alerts).containsOnly("test began: Test alert from home").hasSize(2);
        assertThat(result.webhooks())
                .map(TestAlert.Delivery::error)
                .containsExactly(Optional.empty(), Optional.of("status 404 \"no topic /…\""));
    }
}
