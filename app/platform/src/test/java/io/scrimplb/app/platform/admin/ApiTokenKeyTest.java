package io.scrimplb.app.platform.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.app.model.schema.NetworkTypes;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.JoinToken;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ApiTokenKeyTest {
    private static final ClusterSecret SECRET = ClusterSecret.generate();
    private static final ApiTokenKey KEY = ApiTokenKey.of(SECRET);
    private static final Instant END = Instant.parse("2027-01-02T03:04:05Z");
    private static final ApiToken ANNOUNCER = new ApiToken(
            "jürgen@web-1",
            Access.ANNOUNCE,
            new Claims(
                    List.of("*.example.com", "example.org"),
                    List.of(PortRange.of(443), new PortRange(8000, 8999)),
                    List.of(NetworkTypes.network("10.0.0.0/24").orElseThrow())),
            END);

    @Test
    void aTokenSaysWhatItWasMadeFrom() {
        assertThat(KEY.verify(KEY.sign(ANNOUNCER))).contains(ANNOUNCER);
        ApiToken operator = new ApiToken("alice", Access.OPERATE, Claims.UNLIMITED, END);
        assertThat(ApiTokenKey.of(SECRET).verify(KEY.sign(operator))).contains(operator);
    }

    @Test
    void aTokenOfAnotherClusterIsNotAccepted() {
        assertThat(ApiTokenKey.of(ClusterSecret.generate()).verify(KEY.sign(ANNOUNCER)))
                .isEmpty();
    }

    @Test
    void aJoinTokenIsNotAccepted() {
        String joins =
                JoinToken.create(SECRET, Role.BACKEND, Claims.UNLIMITED, END).reveal();
        assertThat(KEY.verify(joins)).isEmpty();
        assertThat(KEY.verify(joins.replace("scrimp-token-", ApiTokenKey.PREFIX)))
                .isEmpty();
    }

    @Test
    void noCharacterCanBeChangedAddedOrRemoved() {
        String token = KEY.sign(ANNOUNCER);
        for (int i = 0; i < token.length(); i++) {
            String before = token.substring(0, i);
            assertThat(KEY.verify(before)).isEmpty();
            assertThat(KEY.verify(before + (token.charAt(i) == 'A' ? 'B' : 'A') + token.substring(i + 1)))
                    .isEmpty();
            assertThat(KEY.verify(before + '.' + token.substring(i))).isEmpty();
        }
        assertThat(KEY.verify(token + "A")).isEmpty();
    }

    @Test
    void limitsThatThisVersionDoesNotKnowAreNotIgnored() {
        String content = new String(ANNOUNCER.toJson(), StandardCharsets.UTF_8);
        assertThatThrownBy(() -> ApiToken.fromJson(
                        content.replace("}", ",\"paths\":\"/\"}").getBytes(StandardCharsets.UTF_8)))
                .hasMessage(
                        "has an unknown field 'paths'; use only addresses, domains, expires, name, ports, role, session");
    }

    @Test
    void theContentCanBeReadWithoutTheProgram() {
        String[] parts =
                KEY.sign(ANNOUNCER).substring(ApiTokenKey.PREFIX.length()).split("\\.");
        assertThat(new String(Base64.getUrlDecoder().decode(parts[0]), StandardCharsets.UTF_8))
                .isEqualTo("{\"name\":\"jürgen@web-1\",\"role\":\"announcer\",\"expires\":1798859045,"
                        + "\"domains\":\"*.example.com,example.org\",\"ports\":\"443,8000-8999\","
                        + "\"addresses\":\"10.0.0.0/24\"}");
    }

    @Test
    void aTokenFitsIntoAHeader() {
        List<String> domains = IntStream.range(0, 500)
                .mapToObj(i -> "shop" + i + ".example.com")
                .toList();
        ApiToken large = new ApiToken("a", Access.ANNOUNCE, new Claims(domains, List.of()), END);
        assertThatThrownBy(() -> KEY.sign(large)).hasMessageContaining("too many domains");
    }
}
