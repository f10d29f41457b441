package io.scrimplb.app.monitoring.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.scrimplb.app.monitoring.metrics.FakeTraffic;
import io.scrimplb.proxy.telemetry.ApplicationCounters;
import io.scrimplb.proxy.telemetry.CacheOutcome;
import io.scrimplb.proxy.telemetry.CacheUsage;
import java.util.List;
import org.junit.jupiter.api.Test;

class CacheReportTest {
    private static ArrayNode answer(CacheUsage usage, CacheOutcome... outcomes) {
        var traffic = new FakeTraffic();
        var blog = new ApplicationCounters("blog", 1);
        for (CacheOutcome outcome : outcomes) {
            blog.countCacheOutcome(0, outcome);
        }
        traffic.applications.addAll(List.of(blog, new ApplicationCounters("uncached", 1)));
        traffic.cacheUsage.put("blog", usage);
        return Entries.write(CacheReport.of(traffic, ""));
    }

    @Test
    void theLoadBalancersAreAddedUpAndTheMostFrequentOutcomeComesFirst() {
        List<ArrayNode> answers = List.of(
                answer(new CacheUsage(1, 100), CacheOutcome.HIT, CacheOutcome.STORED, CacheOutcome.SETS_COOKIE),
                answer(new CacheUsage(2, 50), CacheOutcome.LAST_COPY, CacheOutcome.SETS_COOKIE));

        assertThat(CacheReport.merge(answers)).singleElement().satisfies(report -> {
            assertThat(List.of(report.objects(), report.bytes(), report.requests(), report.hits()))
                    .containsExactly(3L, 150L, 5L, 2L);
            assertThat(report.outcomes())
                    .extracting(CacheReport.Outcome::outcome, CacheReport.Outcome::kind, CacheReport.Outcome::requests)
                    .startsWith(tuple("sets-cookie", "not-stored", 2L), tuple("hit", "hit", 1L));
        });
    }
}
