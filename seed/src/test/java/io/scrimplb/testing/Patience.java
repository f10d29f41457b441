package io.scrimplb.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * How long a test waits for something that must happen. The limit only ends a wait that would otherwise hang, and says
 * nothing about speed. JUnit loads this class as an extension, which makes the limit Awaitility's default.
 *
 * <p>Most timers of the product are shorter than this limit. If such a timer could bring about the awaited state and so
 * hide a bug, set the timer to {@link #NEVER}.
 */
public final class Patience implements BeforeAllCallback {
    /** The limit for one wait or read. While debugging, shorten it with {@code -Dscrimp.test.patience-seconds=N}. */
    public static final Duration PATIENCE = Duration.ofSeconds(Long.getLong("scrimp.test.patience-seconds", 180));

    /** {@link #PATIENCE} for sockets, latches and futures. */
    public static final int PATIENCE_MILLIS = Math.toIntExact(PATIENCE.toMillis());

    /** The value for a timer of the product that must not expire during a test. */
    public static final Duration NEVER = Duration.ofHours(1);

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(PATIENCE);
    }
}
