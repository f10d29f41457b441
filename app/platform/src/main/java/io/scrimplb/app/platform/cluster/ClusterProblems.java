package io.scrimplb.app.platform.cluster;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.PlatformProblem;
import io.scrimplb.membership.ClusterProblem;

/**
 * Converts a {@code ClusterProblem} to a {@code Problem}. The message and hint are copied from the input, because the
 * {@code membership} module writes its own texts.
 */
public final class ClusterProblems {
    private ClusterProblems() {}

    public static Problem toProblem(ClusterProblem problem) {
        PlatformProblem code = switch (problem.kind()) {
            case SEED_SOURCE_FAILED -> PlatformProblem.SEED_SOURCE_FAILED;
            case SEED_UNREACHABLE -> PlatformProblem.SEED_UNREACHABLE;
            case SEED_INCOMPATIBLE -> PlatformProblem.SEED_INCOMPATIBLE;
            case JOIN_REFUSED -> PlatformProblem.JOIN_REFUSED;
            case JOIN_PENDING -> PlatformProblem.JOIN_PENDING;
            case ADDRESS_LOST -> PlatformProblem.CLUSTER_ADDRESS_LOST;

            case MESSAGE_INVALID -> PlatformProblem.CLUSTER_MESSAGE_INVALID;
        };
        return code.of(arg("diagnosis", toSentence(problem.message())), arg("advice", toSentence(problem.hint())));
    }

    private static String toSentence(String text) {
        return text.isEmpty() ? "" : Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
    }
}
