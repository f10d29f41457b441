package io.scrimplb.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * How long a test waits for something that must happen. The limit only ends a wait that would otherwise hang, and says
 * nothing about speed.
 *
 * <p>Most timers of the product are shorter than this limit. If such a timer could bring about the awaited state and so
 * hide a bug, set the timer to {@link #NEVER}.
 */
public final class Patience {
    /**
     * The limit for one wait or read. {@code -Dscrimp.test.patience-seconds=N} changes it, which the POM of
     * {@code proxy-core} does for {@code .ci/full}.
     */
    public static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("scrimp.test.patience-seconds", 180));

    /** {@link #PATIENCE} for sockets, latches and futures. */
    public static final int PATIENCE_MILLIS = Math.toIntExact(PATIENCE.toMillis());

    /**
     * The limit for a wait that should take a second or two, such as for a short timeout that the test has configured.
     * It is below the product's default header timeout of ten seconds, but applies only {@link #onQuietMachine}.
     */
    public static final Duration PROMPTLY = Duration.ofMillis(onQuietMachine(8_000));

    /** The value for a timer of the product that must not expire during a test. */
    public static final Duration NEVER = Duration.ofHours(1);

    private Patience() {}

    /**
     * A time limit that only {@code .ci/full} enforces, because it requires a quiet machine. Use it for a test that
     * belongs in the gate for its other assertions.
     *
     * @return {@code millis} in {@code .ci/full}, and {@link #PATIENCE_MILLIS} in the gate
     */
    public static int onQuietMachine(int millis) {
        return TestSize.of(PATIENCE_MILLIS, millis);
    }

    /**
     * Makes {@link #PATIENCE} the default timeout of Awaitility, and lets it poll at once and then ever less often. By
     * itself, it would sleep for a tenth of a second before each poll. JUnit loads this extension in every module.
     */
    public static final class AwaitilityDefault implements BeforeAllCallback {
        private static final long PAUSE_STEP_MILLIS = 5;
        private static final long LONGEST_PAUSE_MILLIS = 100;

        @Override
        public void beforeAll(ExtensionContext context) {
            Awaitility.setDefaultTimeout(PATIENCE);
            Awaitility.setDefaultPollInterval(
                    (polls, previous) -> Duration.ofMillis(Math.min(polls * PAUSE_STEP_MILLIS, LONGEST_PAUSE_MILLIS)));
        }
    }

    /**
     * Keeps the JDK's {@code HttpServer} from closing a connection after 30 idle seconds, when a client may just be
     * sending a request on it. JUnit loads this extension in every module.
     */
    public static final class HttpServerDefault implements BeforeAllCallback {
        @Override
        public void beforeAll(ExtensionContext context) {
            System.setProperty("sun.net.httpserver.idleInterval", String.valueOf(NEVER.toSeconds()));
        }
    }
}
