package io.scrimplb.app.platform.config.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.config.SharedConfigReader;
import io.scrimplb.app.platform.config.TestSettings;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.application.ApplicationLabels;
import io.scrimplb.proxy.spec.AllowSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ProxyNetworksTest {

    @Test
    void aPresetThatIsRepeatedAddsNoNetworksToMatch() {
        assertThat(allowing("\"cloudflare\",".repeat(500) + "\"cloudflare\""))
                .isEqualTo(allowing("\"cloudflare\""))
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "10.0.0.256",
                "10.0.0",
                "10.0.0.1O",
                "10.0.0.xx",
                "192.168.l.ll",
                "10.xx.xx.xx",
                "10.0.0.1-10.0.0.9",
                "fd00::g",
                "privat",
                "*.example.com",
                "example.com/24",
                "/srv/list.txt",
                "file:list.txt",
                "file:"
            })
    void aMistakeIsNotTakenForAHostName(String entry) {
        assertThat(TestSettings.refusals("{\"filters\": [{\"deny\": \"" + entry + "\"}]}"))
                .isNotEmpty();
    }

    @Test
    void hostNamesAndPathsAreNormalized() {
        assertThat(allowing("\"Home.Example.com.\", \"1.2.3.4.nip.io\", \"file:/srv/a/../b\""))
                .isEqualTo(List.of(new AllowSpec(List.of("home.example.com", "1.2.3.4.nip.io", "file:/srv/b"))));
    }

    @Test
    void labelsAndTheApiCannotNameFiles() {
        String filters = "\"filters\": [{\"deny\": \"file:/srv/list\"}]";
        assertThatThrownBy(() -> ApplicationLabels.read(
                        "web", Map.of("name", "web", "port", "80", "filters.0.allow", "file:/srv/list")))
                .hasMessageContaining("cannot name a file");
        assertThatThrownBy(() -> AnnouncementRequest.read("web", "{\"port\": 80, " + filters + "}"))
                .hasMessageContaining("cannot name a file");
        for (String kind : List.of("applications", "defaults")) {
            var stored = SharedConfigReader.read(Map.of(kind, Map.of("applications", "{" + filters + "}")));
            assertThat(stored.problems().toString()).contains("cannot name a file");
            assertThat(ApplicationDefaults.BUILT_IN
                            .with(stored.config())
                            .of(TestSettings.application("applications", null)))
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"/srv/list, 0", "/etc/list, 1", "/srv/../etc/list, 1"})
    void anApplicationFileNamesListsOnlyInAllowedDirs(String list, int errors, @TempDir Path apps) {
        var directory = new ApplicationDirectory(apps, List.of(Path.of("/srv")), List.of());

        assertThat(directory
                        .create("web")
                        .withText("{port: 80, filters: [{deny: 'file:" + list + "'}]}")
                        .errors())
                .hasSize(errors);
    }

    @Test
    void anApplicationFileCannotReachAListThroughALinkOutsideAllowedDirs(@TempDir Path apps, @TempDir Path allowed)
            throws Exception {
        Path link = Files.createSymbolicLink(apps.resolve("link"), allowed);
        var file = new ApplicationDirectory(apps, List.of(allowed), List.of())
                .create("web")
                .withText("{port: 80, filters: [{deny: 'file:" + link.resolve("list") + "'}]}");

        assertThat(file.errors()).singleElement().asString().contains("use the path of the file itself");
    }

    @Test
    void aListIsAlsoConfinedUnderTheRealPathOfAnAllowedDirectory(@TempDir Path other, @TempDir Path real)
            throws Exception {
        var allowed = AllowedDirs.unrestricted(List.of(Files.createSymbolicLink(other.resolve("link"), real)));

        assertThat(allowed.forStorage(real.toRealPath().resolve("list")).contains(other))
                .isFalse();
    }

    private static List<?> allowing(String networks) {
        return ApplicationDefaults.BUILT_IN
                .of(TestSettings.application("app", "{\"filters\": [{\"allow\": [" + networks + "]}]}"))
                .orElseThrow()
                .filters()
                .stream()
                .filter(AllowSpec.class::isInstance)
                .toList();
    }
}
