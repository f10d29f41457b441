package io.scrimplb.app.platform.config.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.platform.certificates.CertificateChains;
import io.scrimplb.app.platform.config.ConfigSchema;
import io.scrimplb.app.platform.config.Loading;
import io.scrimplb.app.platform.config.Overrides;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.process.PatientWorker;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.membership.Role;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The configuration file, and the files and variables beside it, in the forms in which editors save them. */
class ConfigurationFormsTest {
    private static final String TOKEN = "0123456789abcdef0123456789abcdef";

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"scrimp.yaml, '# allow: private'", "scrimp.yaml, ''", "scrimp.yaml, ---", "scrimp.json, // later"})
    void aFileWithoutSettingsCountsAsNoFileSoItWithdrawsNoFilters(String name, String text) throws Exception {
        LoadedConfig loaded =
                Loading.text(directory, name, text).as(Role.LOAD_BALANCER).load();

        assertThat(loaded.values())
                .isEqualTo(Loading.nothing().as(Role.LOAD_BALANCER).load().values());
        assertThat(loaded.config().loadBalancer().defaults().file()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "'allow: private', '# nothing', false",
        "'listen-address: 127.0.0.1', '', false",
        "'allowed-domains: a.test', '# nothing', false",
        "'filters: [{deny: 10.0.0.1}]', '# nothing', false",
        "'allow: private', '{}', true",
        "'push-period: 5s', '# nothing', true"
    })
    void protectionIsLostOnlyIfTheFileSaysSo(String before, String after, boolean accepted) throws Exception {
        Loading loading = Loading.text(directory, "scrimp.yaml", before).as(Role.LOAD_BALANCER);
        try (SavedStates files = savedStates()) {
            ConfigurationWatch watch = open(loading, files);
            Files.writeString(directory.resolve("scrimp.yaml"), after);

            assertThat(watch.reload(fresh -> {}).applied()).isEqualTo(accepted);
        }

        try (SavedStates files = savedStates()) {
            if (!accepted) {
                assertThatThrownBy(() -> open(loading, files))
                        .isInstanceOf(StartException.class)
                        .hasMessageContaining("write {}");
                Files.writeString(directory.resolve("scrimp.yaml"), "{}");
            }
            assertThat(open(loading, files).problems()).isEmpty();
        }
    }

    private SavedStates savedStates() {
        return new SavedStates(new StateDirectory(directory.resolve("state")), PatientWorker::new);
    }

    private static ConfigurationWatch open(Loading loading, SavedStates files) throws Exception {
        var watch = new ConfigurationWatch(loading.load(), Role.LOAD_BALANCER, Optional.of(files));
        watch.open();
        return watch;
    }

    @ParameterizedTest
    @ValueSource(strings = {"scrimp.yaml.txt", "scrimp.YAML"})
    void aMisnamedFileIsNamed(String name) throws Exception {
        Files.writeString(directory.resolve(name), "allow: private");
        var loader = new ConfigLoader(new ConfigSchema(List.of()), Map.of(), List.of(directory.resolve("scrimp.yaml")));

        LoadedConfig loaded = loader.load(new LoadRequest(Optional.empty(), Optional.empty(), Overrides.NONE));

        assertThat(loaded.skipped()).singleElement().asString().contains(name, "rename it to scrimp.yaml");
    }

    @ParameterizedTest
    @ValueSource(strings = {"allowed-domains", "allowed-listen-ports", "listen-address"})
    void anEmptyListNeverMeansEverything(String key) {
        for (String value : List.of("\n  # - 1", " []")) {
            assertThat(Loading.text(directory, "scrimp.yaml", key + ":" + value)
                            .as(Role.LOAD_BALANCER)
                            .problems())
                    .singleElement()
                    .asString()
                    .contains(key, "is empty");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s", "%s\n\n", "%s \r\n", "\ufeff%s\r", "\n\t%s\n \n"})
    void aSecretIsTrimmed(String form) throws Exception {
        Path file = Files.writeString(directory.resolve("token"), form.replace("%s", TOKEN));
        Loading plain = Loading.nothing().with("SCRIMP_ADMIN_TOKEN", TOKEN);

        assertThat(fingerprint(Loading.nothing().with("SCRIMP_ADMIN_TOKEN_FILE", file.toString())))
                .isEqualTo(fingerprint(plain));
        assertThat(fingerprint(Loading.nothing().with("SCRIMP_ADMIN_TOKEN", TOKEN + " \n")))
                .isEqualTo(fingerprint(plain));
    }

    @ParameterizedTest
    @CsvSource({"'%s\u00a0', no-break space", "'“%s”', typographic quote", "'\u200b%s', invisible", "' ', is empty"})
    void aSecretThatCannotBeReadWithCertaintyIsRefusedAndNotShown(String form, String cause) throws Exception {
        Path file = Files.writeString(directory.resolve("token"), form.replace("%s", TOKEN));

        assertThat(Loading.nothing()
                        .with("SCRIMP_ADMIN_TOKEN_FILE", file.toString())
                        .problems())
                .singleElement()
                .asString()
                .contains(cause)
                .doesNotContain(TOKEN);
    }

    @Test
    void aFileForAListMayHaveOneEntryInEachLine() throws Exception {
        Path file = Files.writeString(directory.resolve("domains"), "a.test\r\n\r\nb.test, c.test\r\n");

        LoadedConfig loaded = Loading.nothing()
                .with("SCRIMP_ALLOWED_DOMAINS_FILE", file.toString())
                .as(Role.LOAD_BALANCER)
                .load();

        assertThat(loaded.config().loadBalancer().allowedDomains()).containsExactly("a.test", "b.test", "c.test");
    }

    @Test
    void aCertificateInUtf16IsNamed() {
        byte[] file =
                "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n".getBytes(StandardCharsets.UTF_16);

        assertThatThrownBy(() -> CertificateChains.read(file)).hasMessageContaining("UTF-16");
    }

    @Test
    void aStoredValueThatIsRefusedIsNamed() {
        var result = SharedConfigReader.read(
                Map.of("applications", Map.of("shop", "{\"allow\": \"private\", \"protected-paths\": \"/admin,\"}")));

        assertThat(result.problems()).singleElement().asString().contains("applications/shop", "write \"/admin\"");
    }

    private static List<Integer> fingerprint(Loading loading) throws Exception {
        return loading.as(Role.LOAD_BALANCER).load().values().stream()
                .filter(value -> value.path().equals("admin-token"))
                .map(value -> value.fingerprint())
                .toList();
    }
}
