package io.scrimplb.app.monitoring.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.scrimplb.app.core.cli.ProcessApi;
import io.scrimplb.app.model.problem.Subject;
import io.scrimplb.app.routing.status.ProblemEntry;
import org.junit.jupiter.api.Test;

final class StatusReaderTest {
    @Test
    void readsTheProblemsOfAProcessThatHasNoCodes() {
        ArrayNode entries = JsonNodeFactory.instance.arrayNode();
        entries.addObject()
                .put("object", "application blog")
                .put("severity", "error")
                .put("summary", "blog is down")
                .put("message", "start it")
                .put("since", "2026-05-01T12:00:00Z");

        StatusReader.addMissingFields(entries);

        ProblemEntry problem = ProcessApi.bind(entries.get(0), ProblemEntry.class);
        assertThat(problem.subject()).isEqualTo(Subject.application("blog"));
        assertThat(problem.toProblem().sentence()).isEqualTo("blog is down: start it");
    }
}
