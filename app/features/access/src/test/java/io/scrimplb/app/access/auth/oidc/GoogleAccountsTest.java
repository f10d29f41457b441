package io.scrimplb.app.access.auth.oidc;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.model.application.AuthSpec;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.io.Json;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Anybody who could once read the mail of an address can keep a private Google account with it. */
class GoogleAccountsTest {
    private static final String GOOGLE = "https://accounts.google.com";
    private static final String OTHER = "https://id.test";
    private static final String SITE = "https://app.test";

    /** Sessions of anna@example.com, sealed by the release that did not read the claim hd. */
    private static final String EARLIER_GOOGLE_COOKIE =
            "r3ceV8CWtSb_FmPpmlS4TFJvDCT7duW-SADHh7XldPwaK758ErImTM3bE7b0nM-6Jyj02aI";

    private static final String EARLIER_OTHER_COOKIE =
            "GfnmqcnnTsKpEOdpodk9ePkGv1zHTMkyoyIDKICzVi7C59Cfw1KgktH-uT8h11q6HBuxb8I";

    @ParameterizedTest
    @CsvSource({
        GOOGLE + ", anna@example.com, '', @example.com, false",
        GOOGLE + ", anna@example.com, example.com, @example.com, true",
        GOOGLE + ", anna@second.example, example.com, @second.example, true",
        GOOGLE + ", anna@second.example, example.com, @example.com, false",
        GOOGLE + ", anna@example.com, '', anna@example.com, true",
        GOOGLE + ", anna@example.com, '', *, true",
        GOOGLE + ", anna@gmail.com, '', @gmail.com, true",
        GOOGLE + ", anna@googlemail.com, '', @googlemail.com, true",
        GOOGLE + ", anna@notgmail.com, '', @notgmail.com, false",
        OTHER + ", anna@example.com, '', @example.com, true"
    })
    void aRuleForADomainAdmitsOnlyTheAccountsThatItsOwnerManages(
            String issuer, String email, String hostedDomain, String rule, boolean admitted) throws IOException {
        ObjectNode claims = Json.object()
                .put("iss", issuer)
                .put("sub", "1")
                .put("email", email)
                .put("email_verified", true);
        if (!hostedDomain.isEmpty()) {
            claims.put("hd", hostedDomain);
        }
        User user = User.of(claims, MissingNode.getInstance(), false);
        Session session = Session.of(user, LoginAttempt.begin(SITE, "/", List.of(), 0), null, 0);

        assertThat(Session.decode(session.encode())
                        .user()
                        .fits(new AuthSpec(Map.of(), "sso", List.of(rule), List.of(), Optional.empty())))
                .isEqualTo(admitted);
    }

    @Test
    void onlyGooglesSessionsFromBeforeTheRuleHaveEnded() {
        assertThat(keys(GOOGLE).session(EARLIER_GOOGLE_COOKIE, SITE)).isNull();
        assertThat(keys(OTHER).session(EARLIER_OTHER_COOKIE, SITE))
                .isEqualTo(new Session(new User("1", "anna@example.com", "", List.of()), 0, true, 0));
    }

    private static SessionKeys keys(String issuer) {
        var config = new LoginConfig.Oidc(
                URI.create(issuer),
                "scrimp",
                Optional.of("x".repeat(20)),
                Optional.empty(),
                List.of(),
                Duration.ofHours(1),
                false);
        return Objects.requireNonNull(SessionKeys.of("sso", config, List.of()));
    }
}
