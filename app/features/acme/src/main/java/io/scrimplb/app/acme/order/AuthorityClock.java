package io.scrimplb.app.acme.order;

import java.net.http.HttpHeaders;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.Set;
import org.shredzone.acme4j.PollableResource;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.exception.AcmeException;

/**
 * The CA's time, according to the {@code Date} header of its latest response. The CA's times must not be compared with
 * our own clock, which may be wrong. Ask right after a request, because this clock does not advance. Thread-safe.
 */
final class AuthorityClock {
    /** The polling interval if the CA does not specify one. */
    private static final Duration USUAL_PAUSE = Duration.ofSeconds(3);

    private static final Duration SHORTEST_PAUSE = Duration.ofSeconds(1);

    private volatile Optional<Instant> latest = Optional.empty();

    void responseReceived(HttpHeaders headers) {
        latest = headers.firstValue("Date").flatMap(AuthorityClock::parse);
    }

    private static Optional<Instant> parse(String date) {
        try {
            return Optional.of(DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    /** Returns the CA's time, or {@code ownTime} if the CA does not tell it. */
    Instant now(Instant ownTime) {
        return latest.orElse(ownTime);
    }

    /** Converts a time of the CA to our own clock, which now shows {@code ownTime}. */
    Instant toOwnTime(Instant time, Instant ownTime) {
        return ownTime.plus(Duration.between(now(ownTime), time));
    }

    /**
     * Polls a resource until it has one of the statuses. The methods of acme4j that do this fail if our clock is fast.
     *
     * @return the last status. It is another one if the limit has passed, or if the CA asks us to wait beyond it
     */
    Status await(PollableResource resource, Set<Status> statuses, Duration limit)
            throws AcmeException, InterruptedException {
        long start = System.nanoTime();
        while (!statuses.contains(resource.getStatus())) {
            Duration asked = resource.fetch()
                    .map(again -> Duration.between(now(Instant.now()), again))
                    .orElse(USUAL_PAUSE);
            Duration pause = asked.compareTo(SHORTEST_PAUSE) < 0 ? SHORTEST_PAUSE : asked;
            if (statuses.contains(resource.getStatus())
                    || pause.plusNanos(System.nanoTime() - start).compareTo(limit) > 0) {
                break;
            }
            Thread.sleep(pause.toMillis());
        }
        return resource.getStatus();
    }
}
