package io.scrimplb.app.platform.api;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.slf4j.ILoggerFactory;
import org.slf4j.Logger;
import org.slf4j.event.Level;

final class LogLevelTest {
    private static final ILoggerFactory FACTORY = new AdjustableLogging().getLoggerFactory();
    private static final Logger KNOWN = FACTORY.getLogger("io.scrimplb.test.known");
    private static final Logger LIBRARY = FACTORY.getLogger("io.netty.test");

    private final LogLevel level = new LogLevel(FACTORY);

    @Test
    void aChangeConcernsAllOwnLoggersAndEndsByItself() {
        boolean before = KNOWN.isDebugEnabled();
        boolean library = LIBRARY.isTraceEnabled();

        assertThat(level.set(Level.TRACE, NEVER)).isTrue();

        assertThat(KNOWN.isTraceEnabled()).isTrue();
        assertThat(FACTORY.getLogger("io.scrimplb.test.later").isTraceEnabled()).isTrue();
        assertThat(LIBRARY.isTraceEnabled()).isEqualTo(library);
        assertThat(level.current()).isEqualTo(Level.TRACE);
        // Only now is the end near, so that it cannot come before the assertions above. The later logger sees two
        // changes.
        level.set(Level.TRACE, Duration.ofMillis(50));
        await().until(() -> level.end().isEmpty());
        assertThat(KNOWN.isDebugEnabled()).isEqualTo(before);
        assertThat(FACTORY.getLogger("io.scrimplb.test.later").isTraceEnabled()).isFalse();
    }

    @Test
    void aLaterChangeReplacesTheEarlierOneWithItsEnd() {
        level.set(Level.TRACE, Duration.ofMillis(50));
        level.set(Level.ERROR, NEVER);
        await().during(Duration.ofMillis(200)).until(() -> !KNOWN.isWarnEnabled());

        level.reset();

        assertThat(KNOWN.isWarnEnabled()).isTrue();
        assertThat(level.end()).isEmpty();
    }
}
