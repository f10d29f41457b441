package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.LoadBalancerConfig;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.membership.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ListenAddressesTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"bind", "listen", "Bind", "default_bind", "bind-ip", "listen-ip", "interface"})
    void whoWritesAKeyOfAnotherProxyIsToldAboutBothKeys(String key) {
        assertThatThrownBy(() -> load(key + ": 10.0.0.7", Map.of()))
                .hasMessageContainingAll("listen-address", "bind-address");
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRIMP_BIND", "SCRIMP_LISTEN"})
    void whoSetsSuchAVariableIsToldAboutBothVariables(String variable) {
        assertThatThrownBy(() -> load("{}", Map.of(variable, "10.0.0.7")))
                .hasMessageContainingAll("SCRIMP_LISTEN_ADDRESS", "SCRIMP_BIND_ADDRESS");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            []                 | is empty
            [0.0.0.0, '::1']   | all addresses
            224.0.0.1          | multicast
            ['fe80::1']        | link-local
            10.0.0.7:443       | must be an IPv4 or IPv6 address
            """)
    void addressesThatWouldNotListenAsWrittenAreRefused(String value, String complaint) {
        assertThatThrownBy(() -> load("listen-address: " + value, Map.of()))
                .hasMessageContainingAll("listen-address", complaint);
    }

    private LoadBalancerConfig load(String yaml, Map<String, String> environment) throws Exception {
        Path file = Files.writeString(directory.resolve("scrimp.yaml"), yaml);
        return new ConfigLoader(new ConfigSchema(List.of()), environment, List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE))
                .config()
                .loadBalancer();
    }
}
