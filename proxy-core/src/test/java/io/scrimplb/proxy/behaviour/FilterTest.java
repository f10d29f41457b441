package io.scrimplb.proxy.behaviour;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.filter.RequestFilter;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.filter.SuspendedRequest;
import io.scrimplb.proxy.http.HeaderEdit;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.partners.HttpEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a filter can do with a request, whatever it is for. */
class FilterTest {
    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    /** Answers with what arrived, so that a test sees both directions. */
    private final HttpEndpoint endpoint = proxy.with(HttpEndpoint.start(exchange -> exchange.send(
            200,
            exchange.method() + " " + exchange.target() + " " + exchange.head().all("X-Edited") + " "
                    + new String(exchange.body().readAllBytes(), UTF_8),
            "X-Reply: application",
            "X-Secret: 1")));

    private final BlockingQueue<SuspendedRequest> waiting = new LinkedBlockingQueue<>();
    private final CountDownLatch abandoned = new CountDownLatch(1);

    /** Lets requests for {@code /wait} wait until the test resumes them. */
    private final RequestFilter gate = request -> {
        if (request.info().path().startsWith("/wait")) {
            waiting.add(request.suspend(abandoned::countDown));
        }
        return null;
    };

    private static final RequestFilter EDITS = request -> {
        request.editRequest(HeaderEdit.set("X-Edited", "by the proxy"));
        request.editResponse(HeaderEdit.add("X-Reply", "proxy"));
        request.editResponse(HeaderEdit.remove("x-secret"));
        return null;
    };

    private SuspendedRequest next() throws InterruptedException {
        SuspendedRequest next = waiting.poll(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        assertThat(next).as("a request that waits").isNotNull();
        return next;
    }

    private static void post(RawClient client, String target, String body) throws Exception {
        client.head("POST " + target + " HTTP/1.1", "Host: a.test", "Content-Length: " + body.length())
                .send(body);
    }

    /** Sends a request that waits. Closing the result aborts the client's connection. */
    AutoCloseable sendWaiting() throws Exception {
        return proxy.client().head("GET /wait HTTP/1.1", "Host: a.test")::reset;
    }

    @Test
    void headersAreSetAddedAndRemovedInBothDirections() throws Exception {
        proxy.filters(EDITS).start(SpecBuilder.webTo(endpoint.address()));

        RawResponse response = proxy.client().get("a.test", "/x", "x-edited: by the client");

        assertThat(response.text()).isEqualTo("GET /x [by the proxy] ");
        assertThat(response.head().all("X-Reply")).containsExactly("application", "proxy");
        assertThat(response.head().all("X-Secret")).isEmpty();
    }

    @Test
    void aFilterAnswersWithAnErrorAndAHeader() throws Exception {
        LocalReply login = new LocalReply(401, ErrorCause.BAD_REQUEST, "please log in", 0)
                .withHeader("WWW-Authenticate", "Basic realm=\"a\"");
        proxy.filters(request -> login).start(SpecBuilder.webTo(endpoint.address()));

        RawResponse response = proxy.client().get("a.test", "/", "Accept: application/json");

        assertThat(response.status()).isEqualTo(401);
        assertThat(response.head().all("WWW-Authenticate")).containsExactly("Basic realm=\"a\"");
        assertThat(response.text()).contains("\"message\":\"please log in\"");
        assertThat(endpoint.requests()).isZero();
    }

    @Test
    void aFilterAnswersWithItsOwnPage() throws Exception {
        LocalReply page = new LocalReply(503, ErrorCause.NO_ENDPOINT, "", 60)
                .withBody("text/html; charset=utf-8", "<p>zurück um fünf</p>".getBytes(StandardCharsets.UTF_8));
        proxy.filters(request -> page).start(SpecBuilder.webTo(endpoint.address()));

        RawResponse response = proxy.client().get("a.test", "/");

        assertThat(response.text()).isEqualTo("<p>zurück um fünf</p>");
        assertThat(response.head().all("Retry-After")).containsExactly("60");
    }

    @Test
    void aRequestWaitsWhileOthersPass() throws Exception {
        proxy.filters(gate, EDITS).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        post(client, "/wait?q=1", "the body");
        SuspendedRequest held = next();
        assertThat(proxy.client().get("a.test", "/other").text()).isEqualTo("GET /other [by the proxy] ");
        assertThat(endpoint.requests()).isEqualTo(1);

        held.resume(request -> null);

        assertThat(client.response().text()).isEqualTo("POST /wait?q=1 [by the proxy] the body");
        assertThat(client.get("a.test", "/next").status()).isEqualTo(200);
    }

    @Test
    void theEndOfTheWaitMayAnswerOrWaitAgain() throws Exception {
        proxy.filters(gate, EDITS).start(SpecBuilder.webTo(endpoint.address()));
        RawClient client = proxy.client();
        client.head("GET /wait HTTP/1.1", "Host: a.test");
        next().resume(gate);

        SuspendedRequest again = next();
        again.resume(request -> LocalReply.LOOP_DETECTED);
        again.resume(request -> null);

        assertThat(client.response().status()).isEqualTo(508);
        assertThat(client.get("a.test", "/next").status()).isEqualTo(200);
        assertThat(endpoint.requests()).isEqualTo(1);
    }

    @Test
    void aClientThatLeavesEndsTheWait() throws Exception {
        proxy.filters(gate).start(SpecBuilder.webTo(endpoint.address()));
        AutoCloseable client = sendWaiting();
        SuspendedRequest held = next();

        client.close();

        assertThat(abandoned.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        held.resume(request -> null);
        proxy.awaitNothingInFlight();
        assertThat(endpoint.requests()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLateDecisionAboutOneRequestDoesNotAdmitAnother(boolean clientLeaves) throws Exception {
        proxy.filters(gate).start(SpecBuilder.webTo(endpoint.address()));
        AutoCloseable client = sendWaiting();
        SuspendedRequest earlier = next();
        if (clientLeaves) {
            client.close();
        } else {
            earlier.resume(request -> null);
        }
        await().until(() -> proxy.server().activeExchanges() == 0);
        RawClient stranger = proxy.client().head("GET /wait HTTP/1.1", "Host: a.test");
        SuspendedRequest later = next();

        earlier.resume(request -> null);
        later.resume(request -> LocalReply.of(403));

        assertThat(stranger.response().status()).isEqualTo(403);
    }

    @Test
    void whatAFilterHasArrangedForOneRequestDoesNotApplyToTheNext() throws Exception {
        List<String> lastSteps = new CopyOnWriteArrayList<>();
        Responder own = call -> call.reply(LocalReply.of(204));
        RequestFilter arranging = request -> {
            if (request.info().path().equals("/own")) {
                request.respondWith(own);
                request.runAfterFilters(filtered -> {
                    lastSteps.add(filtered.info().path());
                    return null;
                });
            }
            return null;
        };
        proxy.start(SpecBuilder.webTo(endpoint.address()).filters(arranging));
        assertThat(proxy.client().get("a.test", "/own").status()).isEqualTo(204);

        assertThat(proxy.client().get("a.test", "/next").text()).startsWith("GET /next");
        assertThat(lastSteps).containsExactly("/own");
    }
}
