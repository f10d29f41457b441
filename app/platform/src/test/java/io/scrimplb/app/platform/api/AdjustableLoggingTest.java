package io.scrimplb.app.platform.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.TaskFailures;
import org.junit.jupiter.api.Test;

class AdjustableLoggingTest {
    @Test
    void aTaskThatKeepsFailingIsOneErrorThatDoesNotQuoteTheException() {
        var tasks = (TaskFailures) new AdjustableLogging().getLoggerFactory();

        tasks.taskFailed("leases", new IllegalStateException("a secret"));
        tasks.taskFailed("leases", new IllegalStateException("a secret"));

        assertThat(tasks.problems())
                .singleElement()
                .matches(Problem::isError)
                .extracting(Problem::details)
                .asString()
                .contains("leases", "IllegalStateException")
                .doesNotContain("secret");
    }
}
