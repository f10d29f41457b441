package io.scrimplb.app.files.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.disk.StubCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ResponseLimitsTest {
    private final ResponseLimits limits = new ResponseLimits();

    @ParameterizedTest
    @EnumSource
    void aNetworkMayUseTheTotalAndThenLosesFirst(ResponseLimits.Kind kind) throws IOException {
        List<String> aborted = new ArrayList<>();
        StubCall modest = new StubCall("192.0.2.2", abort -> aborted.add("modest"));
        StubCall greedy = new StubCall("2001:db8::1", abort -> aborted.add("greedy"));
        StubCall neighbour = new StubCall("2001:db8:0:7::2");
        for (int i = 0; i < kind.capacity; i++) {
            assertThat(limits.reserve(kind, (i < 3 ? modest : greedy).call())).isTrue();
        }

        assertThat(limits.reserve(kind, neighbour.call())).isFalse();
        assertThat(aborted).isEmpty();
        assertThat(limits.reserve(kind, new StubCall("192.0.2.1").call())).isTrue();
        greedy.close();
        assertThat(limits.reserve(kind, neighbour.call())).isTrue();
        assertThat(aborted).containsExactly("greedy");
    }
}
