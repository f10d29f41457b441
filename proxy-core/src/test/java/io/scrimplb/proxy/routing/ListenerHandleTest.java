package io.scrimplb.proxy.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.telemetry.ListenerCounters;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ListenerHandleTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    /** A client that has connected at the last moment still needs the routes. */
    @Test
    void aListenerIsRememberedForTenSecondsAfterItHasClosed() {
        ListenerHandle listener = new ListenerHandle("web", 80, new ListenerCounters("web", 1));
        assertThat(listener.forgotten(100 * SECOND)).isFalse();

        listener.retire(100 * SECOND);

        assertThat(listener.forgotten(110 * SECOND)).isFalse();
        assertThat(listener.forgotten(110 * SECOND + 1)).isTrue();
    }
}
