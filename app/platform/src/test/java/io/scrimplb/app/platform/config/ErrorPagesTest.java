package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.SettingsLayer;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import io.scrimplb.app.platform.config.application.ApplicationDirectory;
import io.scrimplb.app.platform.config.load.ConfigurationWatch;
import io.scrimplb.app.platform.config.load.LoadedConfig;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.Role;
import io.scrimplb.proxy.filter.ErrorPagesFilter;
import io.scrimplb.proxy.spec.FilterSpec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Where error pages are read, how large they may be, and what parents in a tree learn of the settings of one application. */
final class ErrorPagesTest {

    /** Nearly the limit, and three times as long in JSON. */
    private static final String LARGE = "<p>${x}\n" + "ä".repeat(29_990);

    @TempDir
    Path directory;

    private static String application(Object page) {
        return "{\"name\": \"a\", \"port\": 80,\n\"error-pages\": {\"502\": \"" + page + "\"}}";
    }

    private Loading backend(String application) {
        return Loading.text(directory, "b.json", "{\"backend-config\": {\"applications\": [" + application + "]}}");
    }

    private static List<String> pages(List<FilterSpec> filters) {
        return filters.stream()
                .flatMap(filter -> ((ErrorPagesFilter) filter).pages().stream())
                .map(ErrorPagesFilter.Page::html)
                .toList();
    }

    @Test
    void aBackendAnnouncesThePageAndNotItsFile() throws Exception {
        Path page = Files.writeString(directory.resolve("502.html"), LARGE);

        LoadedConfig loaded = backend(application(page)).load();

        Application application = loaded.config().backend().applications().get(0);
        assertThat(AnnouncementCodec.decode(
                                AnnouncementCodec.encode(new Announcement(1, null, List.of(application))),
                                Claims.UNLIMITED)
                        .applications())
                .containsExactly(application);
        assertThat(pages(Loading.settings(application).filters())).containsExactly(LARGE);
        assertThat(loaded.values()).allMatch(value -> value.text().length() < 200);
    }

    @Test
    void aWrongPageGivesFileLineAndCure() throws Exception {
        Path large = Files.writeString(directory.resolve("large.html"), LARGE + LARGE);
        Path secret = Files.writeString(directory.resolve("secret"), "password");

        assertThat(backend(application("/no/502.html")).load().skipped())
                .singleElement()
                .asString()
                .contains("b.json:2:", "error-pages.502", "no such file");
        assertThat(backend(application(large)).problems())
                .singleElement()
                .asString()
                .contains("b.json:2:", "shorten");
        assertThat(backend(application(secret)).load().skipped())
                .singleElement()
                .asString()
                .contains("is not HTML");
        assertThat(backend(application("<p>").replace("502", "200")).problems())
                .singleElement()
                .asString()
                .contains("must be an error status");
    }

    @Test
    void aFileInTheApplicationDirectoryNamesOnlyPagesInThere() throws Exception {
        Path applications = Files.createDirectory(directory.resolve("apps"));
        Path outside = Files.writeString(directory.resolve("private.html"), "<p>private");
        Files.createSymbolicLink(applications.resolve("link.html"), outside);
        Files.writeString(applications.resolve("502.html"), "<p>own");
        Path file = applications.resolve("a.scrimp.json");

        for (String name : List.of(outside.toString(), "../private.html", "link.html", "/no/such.html")) {
            Files.writeString(file, application(name));
            assertThat(new ApplicationDirectory(applications, List.of(), List.of())
                            .read()
                            .problems())
                    .singleElement()
                    .asString()
                    .contains("is not a usable page");
        }
        Files.writeString(file, application("502.html"));
        assertThat(pages(Loading.settings(new ApplicationDirectory(applications, List.of(), List.of())
                                .read()
                                .applications()
                                .get(0))
                        .filters()))
                .containsExactly("<p>own");
    }

    @Test
    void aKeyThatHasSlippedUnderThePagesIsNoMissingPage() throws Exception {
        String slipped = "{\"name\": \"a\", \"port\": 80, \"error-pages\": {\"domains\": \"intranet.test\"}}";
        Files.writeString(directory.resolve("a.scrimp.json"), slipped);

        assertThat(new ApplicationDirectory(directory, List.of(), List.of())
                        .read()
                        .applications())
                .isEmpty();
        assertThat(backend(slipped).problems()).first().asString().contains("must be an error status");
    }

    @Test
    void aMissingPageOfTheConfigurationFileIsAProblemUntilAReloadFindsIt() throws Exception {
        Path page = directory.resolve("502.html");
        LoadedConfig loaded = backend(application(page)).load();
        ConfigurationWatch watch = new ConfigurationWatch(loaded, Role.BACKEND, Optional.empty());

        assertThat(Loading.settings(loaded.config().backend().applications().get(0))
                        .filters())
                .isEmpty();
        assertThat(watch.problems()).singleElement().asString().contains("502.html", "default page");
        assertThat(watch.reload(fresh -> {}).errors())
                .singleElement()
                .asString()
                .contains("502.html");
        Files.writeString(page, "<p>back");
        assertThat(watch.reload(fresh -> {}).errors()).isEmpty();
        assertThat(watch.problems()).isEmpty();
    }

    @Test
    void theAdminApiTakesThePageButNoFile() throws Exception {
        Path page = Files.writeString(directory.resolve("502.html"), "<p>private");
        String large = "<p>" + "x".repeat(50_000);

        assertThatThrownBy(() -> AnnouncementRequest.read("a", application(page)))
                .hasMessageContaining("must be inline HTML");
        assertThat(SharedConfigReader.read(
                                Map.of("applications", Map.of("a", "{\"error-pages\": {\"502\": \"" + page + "\"}}")))
                        .problems())
                .singleElement()
                .asString()
                .contains("must be inline HTML");
        assertThat(pages(Loading.settings(AnnouncementRequest.read("a", application(large))
                                .application())
                        .filters()))
                .containsExactly(large);
    }

    @Test
    void oversizedPagesOfAMemberAreRefused() {
        assertThat(TestSettings.refusals("{\"error-pages\":{\"502\":\"<" + "x".repeat(60_000) + "\"}}"))
                .singleElement()
                .asString()
                .contains("only 60000 are allowed");
    }

    @Test
    void parentsGetTimeoutsAndOwnPagesButLeaveCompressionToTheChild() throws Exception {
        ApplicationDefaults child = Loading.nothing()
                .with("SCRIMP_ERROR_PAGES", "{\"503\": \"<p>common\"}")
                .load()
                .config()
                .loadBalancer()
                .defaults();
        String forAllLevels =
                "{\"error-pages\":{\"502\":\"<p>\"},\"timeouts\":{\"first-byte\":\"5m\"},\"plain-http\":true}";

        assertThat(pages(child.settings().filters())).containsExactly("<p>common");
        assertThat(child.forParents(TestSettings.application("a", null))).isEqualTo(SettingsLayer.NONE);
        assertThat(child.forParents(TestSettings.application("a", forAllLevels)))
                .isEqualTo(TestSettings.of(forAllLevels));
        for (String own :
                List.of("{\"compress\":true}", "{\"filters\":[{\"when\":{\"paths\":\"/a\"},\"compress\":false}]}")) {
            assertThat(child.forParents(TestSettings.application("a", own)))
                    .isEqualTo(TestSettings.of("{\"compress\":false}"));
        }
    }
}
