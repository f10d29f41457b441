package io.scrimplb.proxy.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three endpoints that take requests in turn. */
final class OutlierDetectorTest {
    private static final long BETWEEN_REQUESTS_NANOS = 100_000_000;

    private final List<ErrorWindow> endpoints = List.of(new ErrorWindow(), new ErrorWindow(), new ErrorWindow());
    private final long[] responses = new long[3];
    private final List<Integer> outliers = new ArrayList<>();

    private static InetAddress client(int number) {
        try {
            return InetAddress.getByAddress(new byte[] {10, 0, (byte) (number >> 8), (byte) number});
        } catch (UnknownHostException e) {
            throw new IllegalStateException(e);
        }
    }

    private OutlierDetector.Sample sample(int endpoint) {
        return new OutlierDetector.Sample(endpoints.get(endpoint), responses[endpoint]);
    }

    /**
     * Sends requests and collects the outliers.
     *
     * @param clients number of clients, in turn
     * @param fails whether a request gets a bad answer
     */
    private void send(int requests, int clients, IntPredicate fails) {
        for (int i = 0; i < requests; i++) {
            int endpoint = i % 3;
            responses[endpoint]++;
            long now = i * BETWEEN_REQUESTS_NANOS;
            if (fails.test(i) && endpoints.get(endpoint).add(client(i % clients), responses[endpoint], now)) {
                List<OutlierDetector.Sample> others = new ArrayList<>();
                for (int other = 0; other < 3; other++) {
                    if (other != endpoint) {
                        others.add(sample(other));
                    }
                }
                if (OutlierDetector.isOutlier(sample(endpoint), others, now)) {
                    outliers.add(endpoint);
                }
            }
        }
    }

    @Test
    void theOnlyEndpointWithErrorsIsFoundAfterFiveOfThem() {
        send(15, 100, request -> request % 3 == 1);

        assertThat(outliers).containsExactly(1);
    }

    @ParameterizedTest
    @CsvSource({"9999, true", "10001, false"})
    void errorsAddUpForTenSeconds(long millis, boolean suspected) {
        ErrorWindow window = endpoints.get(0);
        for (int i = 1; i < 5; i++) {
            window.add(client(i), i, 0);
        }

        assertThat(window.add(client(5), 5, TimeUnit.MILLISECONDS.toNanos(millis)))
                .isEqualTo(suspected);
    }

    @Test
    void whatAllEndpointsDoIsNoReason() {
        send(3_000, 100, request -> true);

        assertThat(outliers).isEmpty();
    }

    @Test
    void aFewErrorsAreNoReason() {
        send(3_000, 100, request -> request % 3 == 1 && request % 4 == 0);

        assertThat(outliers).isEmpty();
    }

    @Test
    void aSingleClientCannotEjectAnEndpoint() {
        send(3_000, 1, request -> request % 3 == 1);
        assertThat(outliers).isEmpty();

        // One of a hundred clients knows how to cause errors, and aims at one endpoint.
        send(3_000, 100, request -> request % 3 == 1 && request % 100 == 1);
        assertThat(outliers).isEmpty();
    }

    @Test
    void onlyAPartOfTheEndpointsMayBeAside() {
        List<EndpointHealth> all = List.of(
                new EndpointHealth(System::nanoTime),
                new EndpointHealth(System::nanoTime),
                new EndpointHealth(System::nanoTime),
                new EndpointHealth(System::nanoTime));
        EndpointHealth last = all.get(3);

        assertThat(OutlierDetector.mayEject(last, all, 50)).isTrue();
        assertThat(OutlierDetector.mayEject(last, all, 0)).isFalse();
        assertThat(OutlierDetector.mayEject(last, List.of(last), 50)).isFalse();
        all.get(0).ejection().eject(EjectionReason.SILENT, 0);
        assertThat(OutlierDetector.mayEject(last, all, 50)).isTrue();
        all.get(1).ejection().eject(EjectionReason.ERRORS, 0);
        assertThat(OutlierDetector.mayEject(last, all, 50)).isFalse();
        assertThat(OutlierDetector.mayEject(last, all, 100)).isTrue();
    }

    @Test
    void theLastEndpointThatAcceptsConnectionsStaysInUse() {
        EndpointHealth dead = new EndpointHealth(System::nanoTime);
        EndpointHealth last = new EndpointHealth(System::nanoTime);
        dead.ejection().eject(EjectionReason.UNREACHABLE, 0);

        assertThat(OutlierDetector.mayEject(last, List.of(dead, last), 50)).isFalse();
    }
}
