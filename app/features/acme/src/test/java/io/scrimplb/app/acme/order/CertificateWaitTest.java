package io.scrimplb.app.acme.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How long a load balancer that starts waits for the certificates of the others. */
class CertificateWaitTest {
    private Duration now = Duration.ofDays(1);

    @ParameterizedTest
    @CsvSource({"true, 10", "false, 30"})
    void theLimitCountsFromTheFirstViewAndCanBeShortened(boolean shortened, int seconds) {
        CertificateWait wait = start();
        if (shortened) {
            wait.shorten();
        }
        pass(9);
        wait.viewChanged(true);
        pass(seconds - 1);
        wait.viewChanged(true);

        assertThat(wait.tryToEnd()).isFalse();
        pass(1);
        assertThat(wait.tryToEnd()).isTrue();
    }

    @Test
    void withoutAClusterTheShortLimitHolds() {
        CertificateWait wait = start();
        pass(9);

        assertThat(wait.tryToEnd()).isFalse();
        pass(1);
        assertThat(wait.tryToEnd()).isTrue();
    }

    @Test
    void itEndsWhenNobodyIsAwaitedAndDoesNotBeginAgain() {
        CertificateWait wait = start();
        wait.viewChanged(true);
        wait.viewHandled();

        wait.setAwaiting(false);
        assertThat(wait.tryToEnd()).isTrue();
        wait.setAwaiting(true);
        assertThat(wait.tryToEnd()).isTrue();
    }

    @Test
    void oneThatWasAloneForLongWaitsForTheFirstOtherLoadBalancer() {
        CertificateWait wait = start();
        wait.viewChanged(false);
        wait.setAwaiting(false);
        wait.viewHandled();
        pass(60);

        wait.viewChanged(true);
        assertThat(wait.tryToEnd()).isFalse();
        wait.setAwaiting(true);
        wait.viewHandled();
        pass(29);
        assertThat(wait.tryToEnd()).isFalse();
        pass(1);
        assertThat(wait.tryToEnd()).isTrue();
    }

    @Test
    void aLateMergeDoesNotLengthenAShortenedWait() {
        CertificateWait wait = start();
        wait.shorten();
        wait.viewChanged(false);
        pass(9);
        wait.viewChanged(true);
        pass(1);

        assertThat(wait.tryToEnd()).isTrue();
    }

    private CertificateWait start() {
        return new CertificateWait(() -> now.toNanos());
    }

    private void pass(int seconds) {
        now = now.plusSeconds(seconds);
    }
}
