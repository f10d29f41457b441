package io.scrimplb.app.platform.api;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Caller;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.membership.Claims;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
    void theApiReportsAChangeOnlyIfItHasMadeOne() throws IOException {
        assertThat(changes("DELETE", "")).isEmpty();
        assertThat(changes("PUT", "{\"level\": \"loud\"}")).isEmpty();
        assertThat(changes("PUT", "{\"level\": \"warn\"}")).containsExactly("set the log level to warn for 10m");
        assertThat(changes("DELETE", "")).containsExactly("restored the log level");
    }

    private List<String> changes(String method, String body) throws IOException {
        Resource resource = new ProcessResources(level)
                .resources().stream()
                        .filter(candidate -> candidate.method().equals(method))
                        .findFirst()
                        .orElseThrow();
        var request = new AdminRequest(
                method,
                resource.path(),
                Map.of(),
                Map.of(),
                Optional.empty(),
                body.getBytes(StandardCharsets.UTF_8),
                InetAddress.getLoopbackAddress(),
                new Caller("anna", Access.OPERATE, Claims.UNLIMITED),
                Map.of());
        return resource.handler().answer(request).changes().stream()
                .map(Change::detail)
                .toList();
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
