package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.application.Announcement;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.schema.ConfigException;
import io.scrimplb.app.platform.config.application.AnnouncementCodec;
import io.scrimplb.app.platform.config.settings.ApplicationDefaults;
import io.scrimplb.membership.Claims;
import io.scrimplb.proxy.spec.CacheSpec;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The key {@code cache}, in the places where it may be written. */
final class CacheKeyTest {
    private static final CacheSpec FIVE_SECONDS = new CacheSpec(true, Duration.ofSeconds(5));

    @TempDir
    private Path directory;

    private ScrimpConfig config(String defaults, String own) throws ConfigException {
        return Loading.text(directory, "a.yaml", defaults + "\napplications: [{name: a, port: 1, " + own + "}]")
                .load()
                .config();
    }

    private static Application first(ScrimpConfig config) {
        return config.backend().applications().get(0);
    }

    private List<FilterSpec> filters(String defaults, String own) throws ConfigException {
        ScrimpConfig config = config(defaults, own);
        return config.loadBalancer().defaults().of(first(config)).orElseThrow().filters();
    }

    @Test
    void theCacheIsOffUnlessTheKeyIsTrueOrADuration() throws Exception {
        assertThat(filters("", "")).isEmpty();
        assertThat(filters("", "cache: false")).isEmpty();
        assertThat(filters("", "cache: true")).containsExactly(CacheSpec.ON);
        assertThat(filters("", "cache: 5s")).containsExactly(FIVE_SECONDS);
    }

    @Test
    void anApplicationOverridesTheDefault() throws Exception {
        assertThat(filters("cache: 5s", "")).containsExactly(FIVE_SECONDS);
        assertThat(filters("cache: 5s", "cache: true")).containsExactly(CacheSpec.ON);
        assertThat(filters("cache: 5s", "cache: false")).isEmpty();
    }

    @Test
    void falseInAnApplicationAlsoOverridesAFilterForAllApplications() throws Exception {
        String defaults = "filters: [{when: {paths: /static}, cache: 1h}]";

        assertThat(CacheSpec.isOn(filters(defaults, ""))).isTrue();
        assertThat(filters(defaults, "cache: false")).isEmpty();
    }

    @Test
    void anEntryOfFiltersFollowsTheKeyAndMayHaveConditions() throws Exception {
        List<FilterSpec> filters = filters("", "filters: [{when: {paths: /api}, cache: false}], cache: 5s");

        assertThat(filters).extracting(FilterSpec::unconditional).containsExactly(FIVE_SECONDS, CacheSpec.OFF);
        assertThat(filters.get(1)).isInstanceOf(ConditionalSpec.class);
    }

    @Test
    void anEntryOfFiltersTurnsTheCacheOnForSomePathsOfAnApplicationThatSaysFalse() throws Exception {
        assertThat(filters("cache: true", "cache: false, filters: [{when: {paths: /static}, cache: 5s}]"))
                .extracting(FilterSpec::unconditional)
                .containsExactly(FIVE_SECONDS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0s", "5", "yes please", "-5s", "500ms", "366d"})
    void aBadValueHasOneError(String value) {
        assertThatThrownBy(() -> config("", "cache: " + value))
                .isInstanceOf(ConfigException.class)
                .message()
                .containsOnlyOnce("must be")
                .contains("must be true, false or a duration from 1s to 365d, such as 5s, not \"" + value + "\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cache: true", "filters: [{cache: 5s}]"})
    void itNeedsHttp(String key) {
        assertThatThrownBy(() -> config("", "protocol: tcp, listen-port: 2222, " + key))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("cache");
    }

    @Test
    void itIsNoProtection() throws Exception {
        ScrimpConfig config = config("cache: true", "cache: 5s, filters: [{when: {paths: /api}, cache: false}]");

        assertThat(config.loadBalancer().defaults().accessHashes(first(config))).isEmpty();
    }

    @Test
    void itTravelsInAnAnnouncement() throws Exception {
        Application application = first(config("", "cache: 5s, filters: [{when: {paths: /api}, cache: false}]"));
        var document = AnnouncementCodec.encode(new Announcement(1, null, List.of(application)));

        Application read = AnnouncementCodec.decode(document, Claims.UNLIMITED)
                .applications()
                .get(0);

        assertThat(ApplicationDefaults.BUILT_IN.of(read).orElseThrow().filters())
                .extracting(FilterSpec::unconditional)
                .containsExactly(FIVE_SECONDS, CacheSpec.OFF);
    }

    @Test
    void anAnnouncementNamesTheInstanceWithinALimit() {
        Application blog = Application.named("blog").withPort(3000);
        var valid = new Announcement(1, null, List.of(blog.asInstance("x".repeat(64))));
        var invalid = new Announcement(1, null, List.of(blog.asInstance("x".repeat(65))));

        assertThat(AnnouncementCodec.decode(AnnouncementCodec.encode(valid), Claims.UNLIMITED))
                .isEqualTo(valid);
        assertThat(AnnouncementCodec.decode(AnnouncementCodec.encode(invalid), Claims.UNLIMITED)
                        .refusals())
                .containsExactly("application blog: the name of its instance is too long");
    }

    @Test
    void theSharedConfigurationSetsItForOneApplicationOrForAll() {
        SharedConfigReader.Result result = SharedConfigReader.read(Map.of(
                "applications", Map.of("a", "{\"cache\": \"5s\"}"),
                "defaults", Map.of("applications", "{\"cache\": true}")));
        ApplicationDefaults defaults = ApplicationDefaults.BUILT_IN.with(result.config());

        assertThat(defaults.of(Application.named("a")).orElseThrow().filters()).containsExactly(FIVE_SECONDS);
        assertThat(defaults.of(Application.named("b")).orElseThrow().filters()).containsExactly(CacheSpec.ON);
    }
}
