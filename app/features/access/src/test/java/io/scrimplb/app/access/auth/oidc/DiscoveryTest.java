package io.scrimplb.app.access.auth.oidc;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.io.Json;
import java.io.IOException;
import java.net.URI;
import org.junit.jupiter.api.Test;

class DiscoveryTest {
    @Test
    void optionalFieldsWithAWrongTypeDoNotPreventLogins() throws IOException {
        String document = """
                {"issuer": "https://id.test", "authorization_endpoint": "https://id.test/auth",
                 "token_endpoint": "https://id.test/token", "jwks_uri": "https://id.test/keys",
                 "scopes_supported": "openid", "authorization_response_iss_parameter_supported": "true"}""";

        Discovery discovery =
                Discovery.of(Json.read(document, Discovery.Document.class), URI.create("https://id.test"));

        assertThat(discovery.scopes()).isEmpty();
        assertThat(discovery.sendsIssuer()).isTrue();
    }
}
