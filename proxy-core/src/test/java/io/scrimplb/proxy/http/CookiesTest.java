package io.scrimplb.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CookiesTest {
    @Test
    void findsEachCookieOfAllLinesAndSkipsBlanks() {
        Cookies cookies = new Cookies(List.of("", "a=1;b=2;\t c=x y;; ;", ";", "d"));
        List<String> found = new ArrayList<>();
        while (cookies.next()) {
            found.add(cookies.after(""));
            assertThat(cookies.startsWith("a=1;b")).isFalse();
        }

        assertThat(found).containsExactly("a=1", "b=2", "c=x y", "d");
        assertThat(cookies.next()).isFalse();
    }
}
