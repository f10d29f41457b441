package io.scrimplb.app.files.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.local.server.StubCall;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ResponseLimitsTest {
    private final ResponseLimits limits = new ResponseLimits();

    @ParameterizedTest
    @EnumSource
    void aNetworkGetsOnlyItsShareUntilItsCallsClose(ResponseLimits.Kind kind) throws IOException {
        StubCall greedy = new StubCall("2001:db8::1");
        StubCall neighbour = new StubCall("2001:db8:0:7::2");
        for (int i = 0; i < kind.capacity / 3; i++) {
            assertThat(limits.reserve(kind, "site", greedy.call())).isTrue();
        }

        assertThat(limits.reserve(kind, "site", neighbour.call())).isFalse();
        assertThat(limits.reserve(kind, "site", new StubCall("192.0.2.1").call()))
                .isTrue();

        greedy.close();
        assertThat(limits.reserve(kind, "site", neighbour.call())).isTrue();
    }
}
