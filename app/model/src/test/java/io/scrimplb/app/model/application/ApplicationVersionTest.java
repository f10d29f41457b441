package io.scrimplb.app.model.application;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ApplicationVersionTest {
    @ParameterizedTest
    @CsvSource({
        "1.0.1, 1.0.2, true",
        "v1.0.1, 1.0.12, true",
        "1.0.1+a, 1.0.1+b, true",
        "41, 42, false",
        "v1, v2, false",
        "1234567, 7654321, false",
        "20260501, 20260502, false",
        "build-1234567, build-7654321, false",
        "1, 1.2, false",
        "20260501.1, 20260501.2, true",
        "2.4, 2.5, true",
        "2026.05.01, 2026.5.9, true",
        "1.2.3.4, 1.2.3.5, true",
        "'', 2.0.0, true",
        "2.4.2, 2.5.1, false",
        "1.0.0, 2.0.0, false",
        "1.0.0-rc.1, 1.0.0, false",
        "1.0, 1.0.1, false",
        "blue-1.0.0, green-1.0.0, false",
        "9f3c2e1, 4ab77d0, false",
        "1.0.99999999999, 1.0.1, false"
    })
    void versionsThatDifferOnlyInTheLastNumberAreInOneLine(String first, String second, boolean together) {
        assertThat(ApplicationVersion.of(first).isSameReleaseLine(ApplicationVersion.of(second)))
                .isEqualTo(together);
        assertThat(ApplicationVersion.of(second).isSameReleaseLine(ApplicationVersion.of(first)))
                .isEqualTo(together);
    }

    @Test
    void versionsAreOrderedAsInSemanticVersioning() {
        List<ApplicationVersion> ordered = Stream.of(
                        "",
                        "abc",
                        "1.0.0-alpha",
                        "1.0.0-alpha.1",
                        "1.0.0-alpha.beta",
                        "1.0.0-beta.2",
                        "1.0.0-beta.11",
                        "1.0.0-rc.1",
                        "1.0.0",
                        "1.0.9",
                        "v1.0.10",
                        "1.10.0",
                        "2.0.0")
                .map(ApplicationVersion::of)
                .toList();
        List<ApplicationVersion> shuffled = new ArrayList<>(ordered);
        Collections.shuffle(shuffled, new Random(1));

        Collections.sort(shuffled);

        assertThat(shuffled).isEqualTo(ordered);
    }

    @ParameterizedTest
    @CsvSource({
        "catalog-1.4.2, catalog, 1.4.2",
        "my-shop-v2.0.0-rc.1, my-shop, v2.0.0-rc.1",
        "web-1, web-1,",
        "php-8.2, php-8.2,",
        "app-10.0.0.7, app-10.0.0.7,",
        "1.4.2, 1.4.2,"
    })
    void aNameThatEndsWithThreeNumbersIsANameAndAVersion(String written, String name, String version) {
        assertThat(ApplicationVersion.nameIn(written)).isEqualTo(name);
        assertThat(ApplicationVersion.versionIn(written)).isEqualTo(Optional.ofNullable(version));
    }

    @Test
    void theNameOfTheApplicationIsNoPartOfItsVersion() {
        assertThat(ApplicationVersion.of("catalog", "catalog-1.4.2")).isEqualTo(ApplicationVersion.of("1.4.2"));
    }

    @Test
    void aNameWithAVersionMeansOnlyThatVersion() {
        assertThat(ApplicationVersion.isNamedBy("catalog", "catalog", "1.4.2")).isTrue();
        assertThat(ApplicationVersion.isNamedBy("catalog-1.4.2", "catalog", "1.4.2"))
                .isTrue();
        assertThat(ApplicationVersion.isNamedBy("catalog-1.4.1", "catalog", "1.4.2"))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "2.3.x, 2.3.9, true",
        "2.3.x, 2.4.0, false",
        "2.x, v2.9.1, true",
        ">=2.3.0 <2.5.0, 2.4.7, true",
        ">=2.3.0 <2.5.0, 2.5.0, false",
        "^2.3 || 1.9.x, 1.9.4, true",
        "2.3.x, 2.3.1-rc.1, false",
        "9f3c2e1, 9f3c2e1, true",
        "*, 9f3c2e1, false",
        ">=1.0.0-99999999999999999999, 1.0.0-99999999999999999998, false",
        ">=2.3.0 <foo, 9.0.0, false"
    })
    void aRangeContainsVersions(String range, String version, boolean contained) {
        assertThat(new VersionRange(range).contains(ApplicationVersion.of(version)))
                .isEqualTo(contained);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ">=2.3.0 <foo", "[2.0,2.4)", ">=", "2.3 or 2.4"})
    void whatIsNeitherARangeNorAVersionIsNotValid(String text) {
        assertThat(VersionRange.isValid(text)).isFalse();
    }
}
