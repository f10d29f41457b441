package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.shredzone.acme4j.toolbox.JSON;

class OrderFailureTest {
    static Problem problem(String type) throws Exception {
        URL at = URI.create("https://authority.example/").toURL();
        return new Problem(JSON.parse("{\"type\":\"urn:ietf:params:acme:error:" + type + "\"}"), at);
    }

    @ParameterizedTest
    @ValueSource(strings = {"alreadyReplaced", "unauthorized", "malformed", "serverInternal", "conflict"})
    void aRefusedRenewalIsOrderedAgainWithoutItsPredecessor(String type) throws Exception {
        assertThat(OrderFailure.worthANewOrder(new AcmeServerException(problem(type))))
                .isTrue();
    }

    @Test
    void failuresForAllHostsAreMarked() throws Exception {
        Instant now = Instant.parse("2026-01-01T00:00:00Z");
        for (Exception fault : List.of(
                new AcmeNetworkException(new IOException("refused")),
                new AcmeRateLimitedException(problem("rateLimited"), null, List.of()),
                new AcmeServerException(problem("serverInternal")),
                new AcmeException("HTTP 503"))) {
            assertThat(OrderFailure.of(fault, now).isForAllHosts())
                    .as(fault.toString())
                    .isTrue();
        }
        assertThat(OrderFailure.of(new AcmeServerException(problem("rejectedIdentifier")), now)
                        .isForAllHosts())
                .isFalse();
    }

    @Test
    void aRateLimitWithoutATimeLastsAnHour() throws Exception {
        var limit = new AcmeRateLimitedException(problem("rateLimited"), null, List.of());

        assertThat(OrderFailure.of(limit, Instant.EPOCH).notBefore()).contains(Instant.EPOCH.plusSeconds(3_600));
    }

    @Test
    void rateLimitsAndUnknownAccountsAreNotRetriedAtOnce() throws Exception {
        assertThat(OrderFailure.worthANewOrder(new AcmeRateLimitedException(problem("rateLimited"), null, List.of())))
                .isFalse();
        assertThat(OrderFailure.worthANewOrder(new AcmeServerException(problem("accountDoesNotExist"))))
                .isFalse();
    }

    @Test
    void aNameThatTheCaRejectsIsExplainedBeforeTheCaIsQuoted() throws Exception {
        assertThat(OrderFailure.of(new AcmeServerException(problem("rejectedIdentifier")), Instant.EPOCH)
                        .reason())
                .containsSubsequence("check the spelling", "the CA says rejectedIdentifier");
    }
}
