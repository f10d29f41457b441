package io.scrimplb.proxy.explain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HypotheticalRequestTest {
    private static HypotheticalRequest of(String url, String... headers) {
        return HypotheticalRequest.of(url, "GET", List.of(headers), InetAddress.getLoopbackAddress());
    }

    @ParameterizedTest
    @CsvSource({
        "blog.test, http://blog.test/",
        "blog.test:8080/a?b=c, http://blog.test:8080/a?b=c",
        "HTTPS://Blog.test:443/a#part, https://Blog.test/a",
        "https://blog.test?b, https://blog.test/?b",
        "http://[::1]:8080/, http://[::1]:8080/",
        "http://bücher.test/über uns, http://xn--bcher-kva.test/%C3%BCber%20uns",
        "tcp://db.test:5432, tcp://db.test:5432"
    })
    void aUrlIsReadAsBrowsersDo(String url, String full) {
        assertThat(of(url).url()).isEqualTo(full);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "ftp://blog.test/",
                "http:///a",
                "http://blog.test:0/",
                "http://blog.test:99999/",
                "http://blog.test:x/",
                "http://me:secret@blog.test/",
                "http://a b/",
                "tcp://db.test"
            })
    void anInvalidUrlIsRefused(String url) {
        assertThatThrownBy(() -> of(url)).isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nonsense", ": no name", "A: b\r\nHost: other", "A: \0"})
    void aHeaderCannotAddLines(String header) {
        assertThatThrownBy(() -> of("http://blog.test/", header)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aNameThatBrowsersConvertDifferentlyIsRefused() {
        assertThatThrownBy(() -> HypotheticalRequest.of(
                        "http://straße.test/", "GET", List.of(), InetAddress.getLoopbackAddress()))
                .hasMessageContaining("xn--");
    }
}
