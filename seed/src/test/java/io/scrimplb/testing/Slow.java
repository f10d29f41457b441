package io.scrimplb.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A test that {@code mvn verify} skips for its time. It runs with {@code -Pfull}, if {@code -Dtest} or {@code -Dit.test} names it,
 * and outside Maven. Try {@link TestSize} first.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(Slow.Condition.class)
public @interface Slow {
    /** Decides by the system properties that Maven sets. */
    final class Condition implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            boolean named = System.getProperty("test") != null || System.getProperty("it.test") != null;
            return "false".equals(System.getProperty("scrimp.test.full")) && !named
                    ? ConditionEvaluationResult.disabled("they are slow: mvn verify -Pfull runs them")
                    : ConditionEvaluationResult.enabled("slow tests are wanted");
        }
    }
}
