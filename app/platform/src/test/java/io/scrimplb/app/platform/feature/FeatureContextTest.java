package io.scrimplb.app.platform.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FeatureContextTest {
    @ParameterizedTest
    @CsvSource({"POST, 200", "GET, 503"})
    void onlyAChangeWaitsUntilTheLoadBalancerHasCaughtUp(String method, int status) throws IOException {
        FeatureContext context = new FeatureContext();
        AtomicInteger checks = new AtomicInteger();
        context.addCatchUpCheck(() -> checks.incrementAndGet() < 3 ? List.of("catching up") : List.of());
        Resource resource =
                new Resource(method, "/", Access.OPERATE, request -> Reply.text(context.isCaughtUp() ? 200 : 503, ""));

        Reply reply = context.afterCatchUp(List.of(resource)).get(0).handler().answer(null);

        assertThat(reply.status()).isEqualTo(status);
    }
}
