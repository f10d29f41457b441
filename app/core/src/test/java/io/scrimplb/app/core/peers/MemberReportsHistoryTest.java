package io.scrimplb.app.core.peers;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class MemberReportsHistoryTest {
    @Test
    void everyLoadBalancerEndsUpWithTheLatestReportOfEveryOther() {
        TableSimulation.of((process, context) -> {
                    Map<String, String> byHost = new HashMap<>(Map.of(process.host.name, ""));
                    var reports = new MemberReports<>(
                            "reports",
                            Codec.TEXT,
                            Duration.ofSeconds(5),
                            process.peers,
                            process.worker(),
                            (sender, report) -> byHost.put(sender.name(), report));
                    reports.open();
                    reports.publish("");
                    return new TableSimulation.Replica(
                            number -> {
                                byHost.put(process.host.name, "report " + number);
                                reports.publish("report " + number);
                                return CompletableFuture.completedFuture(null);
                            },
                            number -> byHost.containsValue("report " + number),
                            () -> byHost);
                })
                .withoutReadiness()
                .run();
    }
}
