package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.routing.status.ProblemEntry;
import io.scrimplb.app.routing.status.Status;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The problems that one load balancer sees, as it tells them to the others.
 *
 * @param sendsAlerts whether the load balancer has started and has a webhook
 */
public record ProblemReport(boolean sendsAlerts, List<Entry> entries) {
    /** @param identity a hash of {@link Problem#identity} */
    public record Entry(String identity, String key, String reporter, ProblemEntry problem) {
        static Entry of(Problem problem, Map<String, String> titles) {
            UUID hash = UUID.nameUUIDFromBytes(problem.identity().getBytes(StandardCharsets.UTF_8));
            return new Entry(
                    Long.toHexString(hash.getMostSignificantBits()),
                    problem.key(),
                    problem.reporter(),
                    ProblemEntry.of(problem, titles));
        }
    }

    public static ProblemReport of(Status status, boolean sendsAlerts) {
        Map<String, String> titles = status.titles();
        return new ProblemReport(
                sendsAlerts,
                status.problems().stream()
                        .map(problem -> Entry.of(problem, titles))
                        .toList());
    }

    public List<Problem> problems() {
        return entries.stream()
                .map(entry -> entry.problem().toProblem().withKey(entry.key()).withReporter(entry.reporter()))
                .toList();
    }
}
