package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.ApplicationProtocol;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.app.platform.config.application.ApplicationFlag;
import io.scrimplb.app.platform.config.application.TestFlags;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys that an application with the protocol udp can have. */
final class UdpConfigTest {
    private static AnnouncementRequest read(String keys) throws ConfigException {
        return AnnouncementRequest.read(
                "vpn", ("{'port': 53, 'protocol': 'udp', 'listen-port': 8053, " + keys + "}").replace('\'', '"'));
    }

    @Test
    void theFlagNamesProtocolAndBothPorts() {
        Application vpn = TestFlags.toConfig(ApplicationFlag.parse("vpn=51821/udp@51820"));

        assertThat(vpn.protocol()).isEqualTo(ApplicationProtocol.UDP);
        assertThat(vpn.applicationPort()).isEqualTo(51821);
        assertThat(vpn.listenPort()).isEqualTo(51820);
        assertThatThrownBy(() -> ApplicationFlag.parse("vpn=51820/udp"))
                .hasMessageContaining("write vpn=51820/udp@PORT");
        assertThatThrownBy(() -> TestFlags.toConfig(ApplicationFlag.parse("vpn=51820/udp@51820,a.test")))
                .hasMessageContaining("domains: does not work with protocol udp");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'domains': 'a.test'",
                "'paths': '/a'",
                "'health': {}",
                "'proxy-protocol': 'v2'",
                "'sticky': true",
                "'timeouts': {'first-byte': '5s'}",
                "'queue-size': 5",
                "'compress': true",
                "'cache': '5s'",
                "'hsts': {'max-age': '1h'}",
                "'filters': [{'rate-limit': {'requests': 5}}]",
                "'filters': [{'deny': '10.0.0.0/8', 'when': {'domains': 'a.test'}}]"
            })
    void aKeyThatHasNoEffectGetsOneLine(String key) {
        assertThatThrownBy(() -> read(key))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        bad -> assertThat(bad.problems())
                                .singleElement()
                                .asString()
                                .endsWith("with protocol udp; remove it"));
    }

    @Test
    void filtersForClientsAndBalancingAreAccepted() throws ConfigException {
        assertThat(TestSettings.text(
                        read("'filters': [{'allow': 'private'}], 'balance': 'hash', 'timeouts': {'tunnel-idle': '5s'}")
                                .application()
                                .options()
                                .settings()))
                .contains("private", "hash");
    }
}
