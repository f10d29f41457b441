package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.app.acme.order.SimulatedOrders.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What public CAs do differently from Pebble, and what happens if our clock differs from theirs. */
class RealAuthoritiesTest {
    private static final String HOST = "shop.example.com";
    private static final String OTHER_HOST = "wiki.example.com";
    private static final Duration YEAR = Duration.ofDays(365);

    @TempDir
    Path directory;

    private SimulatedOrders balancer;
    private SimulatedAuthority authority;

    @BeforeEach
    void start() throws IOException {
        balancer = new SimulatedOrders(directory);
        authority = balancer.authority;
        authority.validates = (host, type) -> true;
        balancer.start();
        balancer.serve(HOST, Finding.RIGHT);
    }

    @AfterEach
    void end() {
        balancer.close();
    }

    @Test
    void aContactThatTheCaRefusesIsLeftOut() {
        balancer.email = "me@example.com";
        balancer.start();

        balancer.runDueOrders();

        assertThat(balancer.certificate(HOST)).isPresent();
        assertThat(authority.accounts).containsExactly(List.of());
    }

    @Test
    void aCorrectedContactEndsThePauseOfAllHosts() {
        authority.requiresContact = true;
        balancer.email = "me@example.com";
        balancer.start();
        balancer.pass(Duration.ofHours(6));
        assertThat(balancer.status(HOST)).contains("forbidden domain");

        balancer.email = "me@example.test";
        balancer.start();
        balancer.serve(OTHER_HOST, Finding.RIGHT);
        balancer.pass(Duration.ofMinutes(1));

        assertThat(balancer.certificate(HOST)).isPresent();
        assertThat(balancer.certificate(OTHER_HOST)).isPresent();
        assertThat(authority.accounts).containsExactly(List.of("mailto:me@example.test"));
    }

    @Test
    void otherSettingsEndAPauseButARestartDoesNot() {
        authority.validates = (host, type) -> type.equals("tls-alpn-01");
        balancer.challenge = AcmeConfig.Challenge.HTTP_01;
        balancer.start();
        balancer.pass(Duration.ofHours(6));
        int failed = authority.orderCount();

        balancer.start();
        balancer.pass(Duration.ofMinutes(1));
        assertThat(authority.orderCount()).isEqualTo(failed);

        balancer.challenge = AcmeConfig.Challenge.TLS_ALPN_01;
        balancer.start();
        balancer.pass(Duration.ofMinutes(1));
        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void otherSettingsDoNotEndARateLimitOfTheCa() {
        authority.rateLimited = true;
        balancer.runDueOrders();
        authority.rateLimited = false;

        balancer.challenge = AcmeConfig.Challenge.TLS_ALPN_01;
        balancer.start();
        balancer.pass(Duration.ofMinutes(59));
        assertThat(authority.orderCount()).isZero();

        balancer.pass(Duration.ofMinutes(2));
        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void theWholeLinkToUnpauseAnAccountIsInTheStatusAlsoAfterARestart() {
        authority.isPaused = HOST::equals;
        balancer.runDueOrders();

        balancer.start();
        balancer.runDueOrders();

        assertThat(balancer.status(HOST)).contains("<" + SimulatedAuthority.UNPAUSE_LINK + ">");
    }

    @Test
    void aPausedHostDelaysNoOtherAndCanBeOrderedOnceItIsUnpaused() {
        authority.isPaused = HOST::equals;
        balancer.runDueOrders();
        balancer.serve(OTHER_HOST, Finding.RIGHT);
        balancer.runDueOrders();
        assertThat(balancer.certificate(OTHER_HOST)).isPresent();

        authority.isPaused = host -> false;
        balancer.tryAgain(HOST);
        balancer.pass(Duration.ofMinutes(1));

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void anAuthorizationThatStaysPendingIsGivenUp() {
        authority.leavesFailuresPending = true;
        authority.validates = (host, type) -> false;
        balancer.runDueOrders();
        String status = balancer.status(HOST);

        authority.validates = (host, type) -> true;
        balancer.pass(Duration.ofMinutes(2));

        assertThat(balancer.certificate(HOST)).isPresent();
        assertThat(status).contains("wrong answer");
    }

    @Test
    void anOrderThatStaysProcessingIsResumedAtFirstAndThenGivenUp() {
        authority.processingPolls = Integer.MAX_VALUE;
        authority.processingPause = Duration.ofDays(1);
        balancer.pass(Duration.ofMinutes(15));
        assertThat(authority.orderCount()).isOne();

        authority.processingPolls = 0;
        balancer.pass(Duration.ofHours(1));

        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void aClockThatIsTenSecondsFastDoesNotDisturbAProcessingOrder() {
        balancer.setClockAhead(Duration.ofSeconds(10));
        authority.processingPolls = 3;

        balancer.runDueOrders();

        assertThat(balancer.certificate(HOST)).as(balancer.status(HOST)).isPresent();
    }

    @Test
    void aClockThatIsAYearFastOrdersNoDuplicateAndIsReportedUntilItIsCorrected() {
        balancer.setClockAhead(YEAR);

        balancer.pass(Duration.ofDays(3));

        assertThat(authority.orderCount()).isOne();
        assertThat(balancer.status(HOST)).contains("clock", "365 days ahead");
        balancer.setClockAhead(Duration.ZERO);
        balancer.start();
        balancer.runDueOrders();
        assertThat(balancer.status(HOST)).doesNotContain("clock");
    }

    @Test
    void aClockThatIsAYearFastStillRenewsInTime() {
        balancer.setClockAhead(YEAR);

        balancer.pass(Duration.ofDays(70));

        assertThat(authority.orderCount()).isEqualTo(2);
    }

    @Test
    void aRateLimitLastsAsLongAsTheCaSaysWhateverOurClockShows() {
        balancer.setClockAhead(Duration.ofDays(1));
        authority.rateLimited = true;
        authority.rateLimitedFor = Optional.of(Duration.ofHours(5));

        balancer.runDueOrders();

        assertThat(balancer.state().nextAttempt(HOST, balancer.now()))
                .isEqualTo(balancer.now().plus(Duration.ofHours(5)));
    }

    @Test
    void aHostThatWaitsForOurOwnBudgetIsAProblemThatGivesTheTime() {
        Instant end = balancer.now().plus(OrderLedger.ORDERS_COUNTED);
        for (int i = 0; i < OrderLedger.MAX_ORDERS - OrderLedger.RESERVED_FOR_RENEWALS; i++) {
            balancer.state().ledger().ordered("host" + i + ".example.com", "http://ca/" + i, balancer.now());
        }

        balancer.runDueOrders();

        assertThat(balancer.status(HOST)).contains("will be ordered at " + end).doesNotContain("is being ordered");
        balancer.skip(OrderLedger.ORDERS_COUNTED);
        balancer.runDueOrders();
        assertThat(balancer.certificate(HOST)).isPresent();
    }

    @Test
    void aHostThatWaitsBecauseAnotherOrderFailedIsAProblemThatGivesTheTime() {
        authority.down = true;
        balancer.runDueOrders();

        balancer.serve(OTHER_HOST, Finding.RIGHT);
        balancer.runDueOrders();

        assertThat(balancer.status(OTHER_HOST)).contains("will be ordered at ").doesNotContain("is being ordered");
    }
}
