package io.scrimplb.proxy.endpoint;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** What is remembered of response times. */
final class ResponseTimeTest {
    private static final long SECOND = 1_000_000_000;
    private static final long MILLI = 1_000_000;

    private final ResponseTime time = new ResponseTime();

    @Test
    void anEndpointThatBecomesSlowIsNoticedAfterAFewResponses() {
        time.observe(10 * MILLI, false, SECOND);
        for (int i = 1; i <= 5; i++) {
            time.observe(500 * MILLI, false, SECOND + i * MILLI);
        }

        assertThat(time.nanos(SECOND + 5 * MILLI)).isGreaterThan(300 * MILLI);
    }

    @Test
    void aSlowEndpointThatGetsNoRequestsIsForgivenInTime() {
        time.observe(800 * MILLI, false, SECOND);

        assertThat(time.nanos(SECOND + 5 * SECOND)).isEqualTo(400 * MILLI);
        assertThat(time.nanos(SECOND + 15 * SECOND)).isEqualTo(100 * MILLI);
    }

    @Test
    void quickErrorsDoNotMakeAnEndpointLookGood() {
        time.observe(100 * MILLI, false, SECOND);
        for (int i = 1; i < 100; i++) {
            time.observe(MILLI, true, SECOND + i * MILLI);
        }

        assertThat(time.nanos(SECOND + 100 * MILLI)).isGreaterThan(95 * MILLI);
    }

    @Test
    void nothingIsKnownBeforeTheFirstResponse() {
        assertThat(time.nanos(SECOND)).isZero();
    }
}
