package io.scrimplb.app.core.cluster;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.core.process.CoreProblem;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.membership.ClusterProblem;

/**
 * Converts a {@code ClusterProblem} to a {@code Problem}. The message and hint are copied from the input, because the
 * {@code membership} module writes its own texts.
 */
public final class ClusterProblems {
    private ClusterProblems() {}

    public static Problem toProblem(ClusterProblem problem) {
        CoreProblem code = switch (problem.kind()) {
            case SEED_SOURCE_FAILED -> CoreProblem.SEED_SOURCE_FAILED;
            case SEED_UNREACHABLE -> CoreProblem.SEED_UNREACHABLE;
            case SEED_INCOMPATIBLE -> CoreProblem.SEED_INCOMPATIBLE;
            case JOIN_REFUSED -> CoreProblem.JOIN_REFUSED;
            case JOIN_PENDING -> CoreProblem.JOIN_PENDING;
            case ADDRESS_LOST -> CoreProblem.CLUSTER_ADDRESS_LOST;

            case MESSAGE_INVALID -> CoreProblem.CLUSTER_MESSAGE_INVALID;
        };
        return code.of(arg("diagnosis", toSentence(problem.message())), arg("advice", toSentence(problem.hint())));
    }

    private static String toSentence(String text) {
        return text.isEmpty() ? "" : Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
    }
}
