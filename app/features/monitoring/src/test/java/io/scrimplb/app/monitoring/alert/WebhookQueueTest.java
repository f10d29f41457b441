package io.scrimplb.app.monitoring.alert;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.monitoring.config.AlertConfig.Format;
import io.scrimplb.app.monitoring.config.AlertConfig.Webhook;
import io.scrimplb.app.platform.process.TestProblems;
import io.scrimplb.app.platform.process.Worker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A queue with a real webhook that answers each application's messages with its own status. */
class WebhookQueueTest {
    private static final JsonMapper JSON = new JsonMapper();
    private static final Instant BEGIN = Instant.parse("2026-05-01T12:00:00Z");
    private static final int SECOND = 1_000;
    /** The webhook closes the connection instead. */
    private static final int NO_ANSWER = 0;

    private final BlockingQueue<String> requests = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> delivered = new LinkedBlockingQueue<>();
    private final Map<String, Integer> statuses = new ConcurrentHashMap<>();
    private final Worker worker = Worker.named("alerts");
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile String answer = "";
    private volatile String retryAfter = "";
    private volatile boolean endless;
    private HttpServer receiver;
    private WebhookQueue queue;

    @BeforeEach
    void start() throws IOException {
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        receiver.setExecutor(threads);
        receiver.createContext("/", this::answer);
        receiver.start();
        URI url = URI.create("http://127.0.0.1:" + receiver.getAddress().getPort() + "/hooks/T0PSECRET?key=hidden-key");
        queue = new WebhookQueue(
                new Webhook(url, Format.JSON, Optional.of("hidden-token")),
                "lb-a",
                new WebhookClient(NEVER, threads),
                Duration.ofMillis(20),
                worker,
                message -> delivered.add(message.tracked().subject()),
                Clock.systemUTC());
    }

    @AfterEach
    void stop() {
        worker.close();
        receiver.stop(0);
        threads.shutdownNow();
    }

    private void answer(HttpExchange exchange) throws IOException {
        String object = JSON.readTree(exchange.getRequestBody().readAllBytes())
                .path("object")
                .asText();
        String name = object.substring("application ".length());
        int status = statuses.getOrDefault(name, 200);
        requests.add(name);
        if (status == NO_ANSWER) {
            exchange.close();
            return;
        }
        if (!retryAfter.isEmpty()) {
            exchange.getResponseHeaders().set("Retry-After", retryAfter);
        }
        byte[] body = answer.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, endless ? 0 : body.length == 0 ? -1 : body.length);
        exchange.getResponseBody().write(body);
        exchange.getResponseBody().flush();
        if (!endless) {
            exchange.close();
        }
    }

    private void send(String application) {
        TrackedProblem tracked = new TrackedProblem(
                IncidentKind.APPLICATION_LOST,
                application,
                TestProblems.inCondition(
                        Subject.application(application), Problem.DOWN, application + " is down", "start it"));
        worker.execute(() -> queue.add(new AlertMessage(tracked, BEGIN, Optional.empty())));
    }

    private void sendEnd(String application) {
        TrackedProblem tracked = new TrackedProblem(
                IncidentKind.APPLICATION_LOST,
                application,
                TestProblems.inCondition(
                        Subject.application(application), Problem.DOWN, application + " is down", "start it"));
        worker.execute(() -> queue.add(new AlertMessage(tracked, BEGIN, Optional.of(BEGIN.plusSeconds(60)))));
    }

    private Problem problem() throws Exception {
        return worker.submit(() -> queue.problem()).get().orElseThrow();
    }

    private static String next(BlockingQueue<String> from) throws InterruptedException {
        String next = from.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(next).as("something in time").isNotNull();
        return next;
    }

    @ParameterizedTest
    @ValueSource(ints = {400, 401, 403, 404, 410, 413, 422})
    void aMessageThatIsRefusedForGoodIsSentOnceAndHoldsUpNoOther(int status) throws Exception {
        statuses.put("blog", status);
        answer = "<html><h1>Sorry</h1>no such hook: /hooks/T0PSECRET?key=hidden-key\n\u001b[31mhidden-token</html>";
        send("blog");
        assertThat(next(requests)).isEqualTo("blog");
        send("shop");
        assertThat(next(delivered)).isEqualTo("shop");
        assertThat(requests).containsExactly("shop");
    }

    @Test
    void aRefusalIsAProblemWithTheAnswerButWithoutSecrets() throws Exception {
        statuses.put("blog", 404);
        answer = "<html><h1>Sorry</h1>\nCannot POST /hooks/T0PSECRET?key=hidden-key \u001b[31mhidden-token</html>";
        send("blog");
        send("blog");
        next(requests);
        next(requests);
        // The first answer was handled before the second request.
        assertThat(problem().object()).isEqualTo("webhook 127.0.0.1");
        assertThat(problem().argument("response")).isEqualTo("status 404 \"Sorry Cannot POST /hooks/…?key=… [31m…\"");
        send("shop");
        next(delivered);
        assertThat(worker.submit(() -> queue.problem()).get()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {301, 408, 425, 429, 500, 502, 503})
    void aMessageThatFailsForTheMomentIsSentAgainAndLetsOthersPass(int status) throws Exception {
        statuses.put("blog", status);
        send("blog");
        assertThat(next(requests)).isEqualTo("blog");
        send("shop");
        assertThat(next(delivered)).isEqualTo("shop");
        assertThat(problem().message()).contains("status " + status);
        statuses.clear();
        assertThat(next(delivered)).isEqualTo("blog");
    }

    @Test
    void aMessageThatGetsNoAnswerLetsOthersPass() throws Exception {
        statuses.put("blog", NO_ANSWER);
        send("blog");
        assertThat(next(requests)).isEqualTo("blog");
        send("shop");
        assertThat(next(delivered)).isEqualTo("shop");
        statuses.clear();
        assertThat(next(delivered)).isEqualTo("blog");
    }

    @Test
    void theEndOfAnIncidentWaitsForItsBegin() throws Exception {
        statuses.put("blog", 500);
        send("blog");
        next(requests);
        sendEnd("blog");
        send("shop");
        assertThat(next(delivered)).isEqualTo("shop");
        statuses.clear();
        assertThat(next(delivered)).isEqualTo("blog");
        assertThat(next(delivered)).isEqualTo("blog");
    }

    @Test
    void aWebhookIsLeftAloneForAsLongAsItAsks() throws Exception {
        statuses.put("blog", 429);
        retryAfter = "1";
        long start = System.nanoTime();
        send("blog");
        next(requests);
        statuses.clear();
        send("shop");
        next(delivered);
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(SECOND - 100));
    }

    @Test
    void anEndlessAnswerDoesNotLetAnAcceptedMessageLookLost() throws Exception {
        endless = true;
        answer = "ok";
        send("blog");
        assertThat(next(delivered)).isEqualTo("blog");
    }
}
