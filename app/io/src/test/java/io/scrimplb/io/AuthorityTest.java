package io.scrimplb.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AuthorityTest {
    @ParameterizedTest
    @CsvSource({
        "a.test, a.test,",
        "a.test:80, a.test, 80",
        "a.test:, a.test, ''",
        ":80, '', 80",
        "'', '',",
        "[fd00::7], [fd00::7],",
        "[fd00::7]:80, [fd00::7], 80",
        "fd00::7, fd00::7,",
        "fd00::7:80, fd00::7:80,",
        "[fd00::7:80, [fd00::7:80,",
        "[::1]a.test:80, [::1]a.test:80,"
    })
    void onlyAColonAfterTheWholeHostBeginsAPort(String text, String host, String port) {
        assertThat(Authority.split(text)).isEqualTo(new Authority(host, Optional.ofNullable(port)));
    }
}
