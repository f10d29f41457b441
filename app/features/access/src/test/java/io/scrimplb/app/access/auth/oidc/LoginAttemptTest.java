package io.scrimplb.app.access.auth.oidc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class LoginAttemptTest {

    @Test
    void bytesAbove127AreEncodedInTheReturnUrl() {
        assertThat(returnUrl("/a?q=\u00d1\u0085%20\u00ff")).isEqualTo("https://a.test/a?q=%D1%85%20%FF");
    }

    @Test
    void theLengthLimitAppliesToTheEncodedTarget() {
        assertThat(returnUrl("/a?" + "\u00ff".repeat(1000))).isEqualTo("https://a.test/a");
    }

    private static String returnUrl(String target) {
        return LoginAttempt.begin("https://a.test", target, List.of(), 0).page();
    }
}
