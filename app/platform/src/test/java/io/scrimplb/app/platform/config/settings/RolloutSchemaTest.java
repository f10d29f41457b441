package io.scrimplb.app.platform.config.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.RolloutSettings;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.proxy.spec.HashKey;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RolloutSchemaTest {
    @Test
    void theExampleOfAnApplicationIsRead() throws Exception {
        Application application = read("catalog-2.4.1", """
                "compatible-with": ["2.3.x"],
                "rollout": {"gate": false, "prefer": "higher", "canary": "5%", "canary-key": "cookie:id", "pin": "header:X-Version",
                  "automatic": {"steps": ["10%", "100%"]}}""");

        assertThat(application.name()).isEqualTo("catalog");
        assertThat(application.version()).isEqualTo("2.4.1");
        assertThat(application.options().compatibleWith()).containsExactly("2.3.x");
        assertThat(Loading.settings(application).rollout())
                .isEqualTo(new RolloutSettings(
                        false,
                        RolloutSettings.Prefer.HIGHER,
                        OptionalInt.of(5),
                        new HashKey(HashKey.Source.COOKIE, "id"),
                        Optional.of(new HashKey(HashKey.Source.HEADER, "X-Version")),
                        Optional.of(new RolloutSettings.Automatic(List.of(10), Duration.ofMinutes(2), 100, 2, 50))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "compatible-with": [">=2.3 <foo"] | must be a version, or a range such as 2.3.x
            "compatible-with": ["1","2","3","4","5","6","7","8","9"] | has more than 8 entries
            "rollout": {"pin": "path"} | must be header:NAME or cookie:NAME
            "rollout": {"prefer": "hihger"} | did you mean
            "rollout": {"canary": "0.5%"} | must be a percentage
            "rollout": {"automatic": {"steps": ["50%", "5%"]}} | increasing percentages
            "rollout": {"automatic": {"steps": ["100%"]}} | increasing percentages
            "rollout": {"automatic": {"steps": []}} | increasing percentages
            """)
    void mistakesAreNamed(String keys, String message) {
        assertThatThrownBy(() -> read("catalog", keys))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.problems()).singleElement().asString().contains(message));
    }

    @Test
    void stepsThatABackendHasNotCheckedAreRefused() {
        assertThat(TestSettings.refusals("{\"rollout\": {\"automatic\": {\"steps\": []}}}"))
                .singleElement()
                .asString()
                .contains("steps");
    }

    private static Application read(String name, String keys) throws ConfigException {
        return AnnouncementRequest.read(name, "{\"application-port\": 8081, " + keys + "}")
                .application();
    }
}
