package io.scrimplb.app.platform.process.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class MemorySaverTest {
    @Test
    void optionsOfTheJvmCountAndPropertiesDoNot() {
        assertThat(MemorySaver.hasOwnOptions(List.of())).isFalse();
        assertThat(MemorySaver.hasOwnOptions(
                        List.of("-Duser.timezone=UTC", "--add-opens=java.base/java.nio=ALL-UNNAMED")))
                .isFalse();
        assertThat(MemorySaver.hasOwnOptions(List.of("-Da=b", "-Xmx64m"))).isTrue();
        assertThat(MemorySaver.hasOwnOptions(List.of("-XX:+UseSerialGC"))).isTrue();
    }
}
