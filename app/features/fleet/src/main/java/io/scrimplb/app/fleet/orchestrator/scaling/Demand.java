package io.scrimplb.app.fleet.orchestrator.scaling;

import io.scrimplb.app.fleet.config.OrchestratorConfig.Group;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Metric;
import io.scrimplb.app.fleet.config.OrchestratorConfig.Rule;
import io.scrimplb.membership.Member;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.List;

/**
 * Says whether a group of machines should grow, shrink or stay as it is, judging by its size limits and scaling rules.
 *
 * @param reason a human-readable explanation
 */
record Demand(Kind kind, String reason) {
    enum Kind {
        /** The group has fewer machines than its minimum. */
        REPLACE,
        MORE,
        FEWER,
        SAME,
        /** A measurement is missing, so no machine may be removed. */
        UNKNOWN
    }

    /**
     * Decides whether {@code group} needs more or fewer machines under the current load.
     *
     * @param present the group's members, excluding those that are being removed
     */
    static Demand of(Group group, List<Member> present, LoadSnapshot snapshot) {
        if (present.size() < group.min()) {
            return new Demand(Kind.REPLACE, "the machine count is " + present.size() + ", and 'min' is " + group.min());
        }
        List<Member> serving = present.stream()
                .filter(member -> snapshot.isReady(member, group))
                .toList();
        if (serving.size() > group.max()) {
            return new Demand(Kind.FEWER, "the machine count is " + serving.size() + ", and 'max' is " + group.max());
        }
        if (serving.isEmpty()
                && group.rules().stream().allMatch(rule -> rule.metric().isPresent())) {
            return new Demand(Kind.UNKNOWN, "no machine is known to be ready");
        }
        List<String> values = new ArrayList<>();
        List<String> missing = new ArrayList<>();
        boolean spare = serving.size() > group.min();
        for (Rule rule : group.rules()) {
            LoadSnapshot.Value value = snapshot.value(rule, group, serving).orElse(null);
            if (value == null || !value.complete()) {
                missing.add(rule.label());
            }
            if (value != null) {
                String text = rule.label() + " is " + text(value.number());
                if (value.number() > rule.above()) {
                    return new Demand(Kind.MORE, text + ", above " + text(rule.above()));
                }
                boolean low = value.number() < rule.below();
                spare = spare && low && !wouldReturn(rule, value.number(), serving.size());
                values.add(low ? text + ", below " + text(rule.below()) : text);
            }
        }
        if (!missing.isEmpty()) {
            return new Demand(Kind.UNKNOWN, "metrics are missing for " + String.join(", ", missing));
        }
        values.add("the number of serving machines is " + serving.size() + ", and 'min' is " + group.min());
        return new Demand(spare ? Kind.FEWER : Kind.SAME, String.join("; ", values));
    }

    /**
     * Predicts whether removing a machine will immediately trigger a scale-up. For example, three machines at 60% CPU
     * become two at 90%. Always false for latency, memory and custom queries, which do not scale this way.
     */
    private static boolean wouldReturn(Rule rule, double value, int serving) {
        boolean divided = rule.metric()
                .filter(metric -> metric != Metric.P99 && metric != Metric.MEMORY)
                .isPresent();
        return divided && value * serving / (serving - 1) > rule.above();
    }

    private static String text(double number) {
        return Double.isFinite(number)
                ? BigDecimal.valueOf(number)
                        .setScale(3, RoundingMode.HALF_UP)
                        .stripTrailingZeros()
                        .toPlainString()
                : Double.toString(number);
    }
}
