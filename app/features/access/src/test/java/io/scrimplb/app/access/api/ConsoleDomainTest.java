package io.scrimplb.app.access.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.access.auth.oidc.User;
import io.scrimplb.app.access.config.ConsoleConfig;
import io.scrimplb.app.model.application.LoginConfig;
import io.scrimplb.proxy.http.RequestPath;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConsoleDomainTest {
    private static final ConsoleConfig CONSOLE = new ConsoleConfig(
            Optional.of("console.test"),
            Optional.of(new LoginConfig(
                    "sso",
                    new LoginConfig.Forward(URI.create("http://10.0.0.5/"), Optional.empty(), Optional.empty()),
                    List.of("Remote-Email"),
                    List.of(),
                    List.of("console.test"))),
            List.of(new ConsoleConfig.RoleMembers(true, Map.of(), List.of("kim@a.test"), List.of())),
            Map.of());

    @ParameterizedTest
    @CsvSource({"sso/Remote-Email, true", "none, false", "sso/X-Email, false"})
    void theUserCountsOnlyIfThePresentLoginHasCheckedTheRequest(String checkedBy, boolean admitted) {
        var headers = Map.of("x-scrimp-login", checkedBy, "remote-email", "Kim@a.test");

        assertThat(ConsoleDomain.user(CONSOLE, headers).isPresent()).isEqualTo(admitted);
    }

    @ParameterizedTest
    @CsvSource({"@a.test, false", "kim@a.test, true"})
    void aPrivateAccountIsAdmittedOnlyByItsFullAddress(String entry, boolean admitted) {
        var operators = new ConsoleConfig.RoleMembers(true, Map.of(), List.of(entry), List.of());
        var console = new ConsoleConfig(CONSOLE.domain(), CONSOLE.login(), List.of(operators), Map.of());
        var headers = new HashMap<>(Map.of("x-scrimp-login", "sso/Remote-Email", "remote-email", "kim@a.test"));
        assertThat(ConsoleDomain.user(console, headers)).isPresent();

        headers.put(User.PRIVATE_HEADER, "true");

        assertThat(ConsoleDomain.user(console, headers).isPresent()).isEqualTo(admitted);
    }

    @Test
    void theKelvinSignIsNotTheLetterKOfAnOperatorsAddress() {
        var headers =
                Map.of("x-scrimp-login", "sso/Remote-Email", "remote-email", RequestPath.bytesOf("\u212Aim@a.test"));

        assertThat(ConsoleDomain.user(CONSOLE, headers)).isEmpty();
    }
}
