package io.scrimplb.app.hosting.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.platform.cli.CommandFailure;
import io.scrimplb.app.platform.cli.ExitCode;
import io.scrimplb.app.routing.rollout.RolloutAction;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class VersionCommandsTest {
    private static String choose(RolloutAction action, String versions) {
        ObjectNode application = JsonNodeFactory.instance.objectNode().put("name", "blog");
        Pattern.compile(" ")
                .splitAsStream(versions)
                .map(version -> version.split(":", 2))
                .forEach(parts -> application
                        .withArray("versions")
                        .addObject()
                        .put("version", parts[0])
                        .put("state", parts[1]));
        try {
            return VersionCommands.choose(action, application);
        } catch (CommandFailure unclear) {
            return unclear.exitCode() == ExitCode.USAGE ? "ask" : "none";
        }
    }

    @ParameterizedTest
    @CsvSource({
        "1.0.0:serving 1.0.1:canary, 1.0.1, 1.0.1",
        "1.0.0:serving 2.0.0:waiting, 2.0.0, ask",
        "1.0.0:serving 2.0.0:waiting 3.0.0:waiting, ask, ask",
        "1.0.0:replaced 2.0.0:serving, ask, 2.0.0",
        "1.0.9:serving 1.0.10:serving, 1.0.10, 1.0.10",
        "1.0.0:replaced, 1.0.0, none",
        "1.0.0:rolled-back, 1.0.0, none",
        "3.0.0:serving 2.0.0:replaced 1.0.0:replaced, ask, 3.0.0",
        "41:serving 42:rolled-back 43:waiting, 43, ask",
        "1.0.0:waiting, 1.0.0, none",
        "1.0.0:serving, none, none"
    })
    void withoutAVersionTheCommandsTakeTheNewOneOrAsk(String versions, String promoted, String rolledBack) {
        assertThat(choose(RolloutAction.PROMOTE, versions)).isEqualTo(promoted);
        assertThat(choose(RolloutAction.ROLL_BACK, versions)).isEqualTo(rolledBack);
    }
}
