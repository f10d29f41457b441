package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.proxy.partners.ClosingEndpoint;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.proxy.partners.RawResponse;
import io.scrimplb.proxy.partners.RecordingEndpoint;
import io.scrimplb.proxy.partners.ResettingEndpoint;
import io.scrimplb.proxy.partners.SilentAddress;
import io.scrimplb.proxy.partners.StallingEndpoint;
import io.scrimplb.proxy.spec.QueueSpec;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Patience;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a request is sent to another endpoint, and when it must not be. Repeated, so that each endpoint is the first once. */
class RetryTest {
    private static final int ROUNDS = 4;
    private static final QueueSpec PATIENT = new QueueSpec(Integer.MAX_VALUE, 1, Patience.NEVER);

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture();

    private final RecordingEndpoint good = proxy.with(RecordingEndpoint.start());

    private InetSocketAddress refusing() {
        return proxy.with(RefusingAddress.open()).address();
    }

    private RawResponse send(String method, String body) throws IOException {
        try (RawClient client = RawClient.connect(proxy.entry())) {
            String framing = body.isEmpty() ? "" : "Content-Length: " + body.length() + "\r\n";
            client.send(method + " /x HTTP/1.1\r\nHost: a.test\r\n" + framing + "\r\n" + body);
            return client.response(method);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "HEAD", "OPTIONS", "PUT", "DELETE", "POST", "PATCH"})
    void aRequestThatWasRefusedGoesToAnotherEndpointWhateverItsMethod(String method) throws Exception {
        proxy.start(SpecBuilder.webTo(refusing(), good.address()));

        for (int round = 0; round < ROUNDS; round++) {
            assertThat(send(method, "").status()).isEqualTo(200);
        }
        assertThat(good.requests()).hasSize(ROUNDS);
    }

    @Test
    void theBodyOfARequestThatWasRefusedReachesTheOtherEndpointWhole() throws Exception {
        proxy.start(SpecBuilder.webTo(refusing(), refusing(), good.address()));

        for (int round = 0; round < ROUNDS; round++) {
            String body = "body " + round + " " + "x".repeat(40_000);
            assertThat(send("POST", body).status()).isEqualTo(200);
            assertThat(good.next().text()).isEqualTo(body);
        }
    }

    @Test
    void whenAllRefuseTheClientGets502() throws Exception {
        proxy.start(SpecBuilder.webTo(refusing(), refusing()));

        RawResponse response = send("GET", "");

        assertThat(response.status()).isEqualTo(502);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("connect-failed");
        assertThat(response.head().value("X-Request-Id")).isNotEmpty();
    }

    @Test
    void theConnectionGoesOnAfterA502() throws Exception {
        proxy.start(SpecBuilder.web()
                .upstream("down", refusing())
                .upstream("up", good.address())
                .route("down.test", "/", "down")
                .route("up.test", "/", "up"));
        RawClient client = proxy.client();

        assertThat(client.get("down.test", "/").status()).isEqualTo(502);
        assertThat(client.get("up.test", "/").status()).isEqualTo(200);
    }

    @Test
    void aGetWhoseConnectionWasResetBeforeAnAnswerGoesToAnotherEndpoint() throws Exception {
        ResettingEndpoint resetting = proxy.with(ResettingEndpoint.start());
        proxy.start(SpecBuilder.webTo(resetting.address(), good.address()));

        for (int round = 0; round < ROUNDS; round++) {
            assertThat(send("GET", "").status()).isEqualTo(200);
        }
        assertThat(resetting.requests()).isPositive();
        assertThat(good.requests()).hasSize(ROUNDS);
    }

    @Test
    void aGetWhoseConnectionWasClosedBeforeAnAnswerGoesToAnotherEndpoint() throws Exception {
        ClosingEndpoint closing = proxy.with(ClosingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webTo(closing.address(), good.address()));

        for (int round = 0; round < ROUNDS; round++) {
            assertThat(send("GET", "").status()).isEqualTo(200);
        }
        assertThat(closing.targets()).isNotEmpty();
        assertThat(good.requests()).hasSize(ROUNDS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PROPFIND", "REPORT", "SEARCH", "MKCOL", "VERSION-CONTROL"})
    void aRequestOfWebdavThatMayBeRepeatedIsSentAgainWithItsBody(String method) throws Exception {
        ResettingEndpoint resetting = proxy.with(ResettingEndpoint.start());
        proxy.start(SpecBuilder.webTo(resetting.address(), good.address()));

        for (int round = 0; round < ROUNDS; round++) {
            assertThat(send(method, "<all/>").status()).isEqualTo(200);
            assertThat(good.next().text()).isEqualTo("<all/>");
        }
        assertThat(resetting.requests()).isPositive();
    }

    @Test
    void aGetThatEveryEndpointResetsIs502AndTriesEndOnce() throws Exception {
        ResettingEndpoint one = proxy.with(ResettingEndpoint.start());
        ResettingEndpoint two = proxy.with(ResettingEndpoint.start());
        proxy.start(SpecBuilder.webTo(one.address(), two.address()));

        RawResponse response = send("GET", "");

        assertThat(response.status()).isEqualTo(502);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("upstream-reset");
        assertThat(one.requests()).isLessThanOrEqualTo(2);
        assertThat(two.requests()).isLessThanOrEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST", "PATCH", "LOCK", "propfind", "AN-UNKNOWN-COMMAND"})
    void aRequestThatMayHaveHadAnEffectIsNotSentAgain(String method) throws Exception {
        ResettingEndpoint resetting = proxy.with(ResettingEndpoint.start());
        ResettingEndpoint other = proxy.with(ResettingEndpoint.start());
        proxy.start(SpecBuilder.webTo(resetting.address(), other.address()));

        for (int round = 1; round <= ROUNDS; round++) {
            assertThat(send(method, "hello").status()).isEqualTo(502);
            assertThat(resetting.requests() + other.requests()).isEqualTo(round);
        }
    }

    @Test
    void aGetThatIsResetJustBeforeItsEndpointIsWithdrawnWaitsForTheReplacement() throws Exception {
        RawClient client = resetAndWithdraw();
        proxy.passTime(Duration.ofMillis(1500));
        assertThat(client.isSilent()).isTrue();

        proxy.swap(SpecBuilder.webTo(good.address()).queue(PATIENT));

        assertThat(client.response().status()).isEqualTo(200);
    }

    @Test
    void aGetThatTheReplacementAlsoResetsIs502() throws Exception {
        ResettingEndpoint replacement = proxy.with(ResettingEndpoint.start());
        RawClient client = resetAndWithdraw();

        proxy.swap(SpecBuilder.webTo(replacement.address()).queue(PATIENT));
        await().until(() -> replacement.requests() == 1);
        proxy.swap(SpecBuilder.webTo().queue(PATIENT));

        assertThat(client.response().status()).isEqualTo(502);
    }

    private RawClient resetAndWithdraw() throws Exception {
        ResettingEndpoint stopping = proxy.with(ResettingEndpoint.start());
        proxy.start(SpecBuilder.webTo(stopping.address()).queue(PATIENT));
        RawClient client = proxy.client().head("GET / HTTP/1.1", "Host: a.test");
        await().pollInterval(Duration.ofMillis(5))
                .until(() ->
                        proxy.server().traffic().conditions().iterator().next().waiting() == 1);
        proxy.swap(SpecBuilder.webTo().queue(PATIENT));
        return client;
    }

    @ParameterizedTest
    @ValueSource(strings = {"GET", "POST"})
    void aRequestIsNotSentAgainToAnEndpointThatResetsItAndStays(String method) throws Exception {
        proxy.runClock();
        ResettingEndpoint resetting = proxy.with(ResettingEndpoint.start());
        proxy.start(SpecBuilder.webTo(resetting.address()).queue(PATIENT));

        assertThat(send(method, "").head().value("X-Scrimp-Error")).isEqualTo("upstream-reset");
        assertThat(resetting.requests()).isEqualTo(1);
    }

    @Test
    void aResponseThatBeganIsNotAskedForAgain() throws Exception {
        RecordingEndpoint cutting =
                proxy.with(RecordingEndpoint.answeringAndClosing("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nhalf"));
        proxy.start(SpecBuilder.webTo(cutting.address(), cutting.address()));

        RawResponse response = send("GET", "");

        assertThat(response.complete()).isFalse();
        assertThat(cutting.requests()).hasSize(1);
    }

    @Test
    void anEndpointThatDoesNotAnswerAConnectionIsPassedOverAfterTheConnectTimeout() throws Exception {
        SilentAddress silent = proxy.with(SilentAddress.open());
        proxy.start(SpecBuilder.webTo(silent.address(), good.address()).connect(Duration.ofMillis(500)));

        RawClient first = proxy.client().send("POST /x HTTP/1.1\r\nHost: a.test\r\nContent-Length: 5\r\n\r\nhello");
        proxy.awaitFirstAttempt();
        proxy.advance(Duration.ofMillis(500));

        assertThat(first.response().status()).isEqualTo(200);
        assertThat(send("POST", "hello").status()).isEqualTo(200);
        assertThat(good.requests()).hasSize(2);
    }

    @Test
    void whenNoEndpointAnswersAConnectionTheClientIsToldSo() throws Exception {
        proxy.runClock();
        SilentAddress silent = proxy.with(SilentAddress.open());
        proxy.start(SpecBuilder.webTo(silent.address()).connect(Duration.ofMillis(500)));

        RawResponse response = send("GET", "");

        assertThat(response.status()).isIn(502, 504);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("connect-timeout");
    }

    @Test
    void anEndpointThatDoesNotAnswerInTimeIs504AndNotAskedAgain() throws Exception {
        StallingEndpoint stalling = proxy.with(StallingEndpoint.withoutAnswer());
        proxy.start(SpecBuilder.webTo(stalling.address(), stalling.address()).firstByte(Duration.ofMillis(500)));

        RawClient client = proxy.client().head("GET /x HTTP/1.1", "Host: a.test");
        await().until(() -> stalling.requests() > 0);
        proxy.runClock();

        RawResponse response = client.response();

        assertThat(response.status()).isEqualTo(504);
        assertThat(response.head().value("X-Scrimp-Error")).isEqualTo("upstream-timeout");
        assertThat(stalling.requests()).isEqualTo(1);
    }

    @Test
    @Tag(Part.TIMING)
    void theTimeToTheFirstByteBeginsWithTheEndOfTheRequest() throws Exception {
        proxy.inRealTime();
        proxy.start(SpecBuilder.webTo(good.address()).firstByte(Duration.ofMillis(500)));
        RawClient client = proxy.client();
        client.head("POST / HTTP/1.1", "Host: a.test", "Content-Length: 5").send("he");

        assertThat(client.silentFor(Duration.ofMillis(1500))).isTrue();
        client.send("llo");

        assertThat(client.response().status()).isEqualTo(200);
    }
}
