package io.scrimplb.app.roles.balancer;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.ScrimpConfig;
import io.scrimplb.app.platform.config.TlsConfig;
import io.scrimplb.app.platform.config.load.ConfigLoader;
import io.scrimplb.app.platform.config.load.LoadRequest;
import io.scrimplb.app.platform.peers.Rosters;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.app.platform.store.DocumentKey;
import io.scrimplb.app.platform.store.Revision;
import io.scrimplb.app.platform.store.embedded.EmbeddedFiles;
import io.scrimplb.membership.Role;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListenDefaultsTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @TempDir
    Path directory;

    @Test
    void aPortOnWhichAnotherServerListensIsInUse() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, LOOPBACK)) {
            assertThat(ListenDefaults.obstacle(LOOPBACK, other.getLocalPort())).isInstanceOf(BindException.class);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {}                                    | [80]
            {TLS}                                | [443, 80]
            {TLS, https-redirect-port: 80}       | [443, 80]
            {TLS, https-redirect-port: 'off'}    | [443]
            {TLS, https-redirect-port: 8000}     | [443]
            """)
    void onlyPortsThatWillBeUsedAreOpenedEarly(String yaml, String ports) throws Exception {
        String certificate = "tls-chain-location: chain.pem, tls-key-location: key.pem";

        assertThat(ListenDefaults.standardPorts(tls(yaml.replace("TLS", certificate))))
                .hasToString(ports);
    }

    @Test
    void theHttpsPortIsOpenedEarlyIfTheConsoleHasTurnedCertificatesOn() throws Exception {
        TlsConfig tls = tls("{}");
        try (var files = new EmbeddedFiles(new StateDirectory(tls.statePath()))) {
            var content = Optional.of("{\"email\":\"me@example.com\",\"agree-to-terms\":true}");
            files.merge(List.of(
                    Revision.of(new DocumentKey("defaults", "acme"), List.of(), content, "me", Instant.now(), "")));
        }

        assertThat(ListenDefaults.standardPorts(tls)).containsExactly(443, 80);
    }

    @ParameterizedTest
    @CsvSource({"ACTIVE, false", "STOPPED, false", "FORGOTTEN, true"})
    void itIsAloneOnlyIfItHasForgottenItsPeer(String peer, boolean alone) throws Exception {
        assertThat(ListenDefaults.isAlone(config("{}"))).as("on an empty disk").isTrue();

        Rosters.save(directory.resolve("state"), peer);

        assertThat(ListenDefaults.isAlone(config("{}"))).isEqualTo(alone);
    }

    @ParameterizedTest
    @CsvSource({
        "load-balancers.json, ''",
        "load-balancers.json, null",
        "load-balancers.json, {\"se",
        "not-caught-up, ''"
    })
    void itMayHaveAPeerIfItsRosterIsDamagedOrItHasYetToCatchUp(String file, String text) throws Exception {
        Rosters.save(directory.resolve("state"), "FORGOTTEN");

        Files.writeString(directory.resolve("state/cluster").resolve(file), text);

        assertThat(ListenDefaults.isAlone(config("{}"))).isFalse();
    }

    private TlsConfig tls(String yaml) throws Exception {
        return config(yaml).loadBalancer().tls();
    }

    private ScrimpConfig config(String yaml) throws Exception {
        Path file = Files.writeString(directory.resolve("scrimp.yaml"), yaml);
        Map<String, String> environment =
                Map.of("SCRIMP_STATE_DIR", directory.resolve("state").toString());
        return new ConfigLoader(new ConfigSchema(List.of()), environment, List.of())
                .load(new LoadRequest(Optional.of(file), Optional.of(Role.LOAD_BALANCER), Overrides.NONE))
                .config();
    }

    @Test
    void aFreePortStaysFreeWhileAnotherThreadStartsPrograms() throws Exception {
        var programs = new FutureTask<>(() -> {
            for (int i = 0; i < 50; i++) {
                new ProcessBuilder("true").start().waitFor();
            }
            return true;
        });
        try (RefusingAddress free = RefusingAddress.open()) {
            new Thread(programs).start();
            do {
                assertThat(ListenDefaults.obstacle(LOOPBACK, free.port())).isNull();
            } while (!programs.isDone());
        }
        programs.get();
    }
}
