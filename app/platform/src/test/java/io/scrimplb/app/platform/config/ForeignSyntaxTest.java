package io.scrimplb.app.platform.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import io.scrimplb.app.platform.config.application.AnnouncementRequest;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The patterns and variables of other proxies would be plain text here. */
final class ForeignSyntaxTest {
    @TempDir
    private Path directory;

    private static String header(String value) {
        return "\"filters\": [{\"headers\": {\"request\": {\"set\": {\"X-A\": " + new TextNode(value) + "}}}}]";
    }

    private void assertRefusedEverywhere(String keys, String advice) {
        String backend = "{\"name\": \"a\", \"address\": \"10.0.0.7:80\", " + keys + "}";
        assertThat(Loading.text(
                                directory,
                                "lb.json",
                                "{\"load-balancer-config\": {\"static-backends\": [" + backend + "]}}")
                        .problems())
                .singleElement()
                .asString()
                .contains(advice);
        assertThat(SharedConfigReader.read(Map.of("static-backends", Map.of("a", backend)))
                        .problems())
                .singleElement()
                .asString()
                .contains(advice);
        assertThatThrownBy(() -> AnnouncementRequest.read("a", "{\"port\": 80, " + keys + "}"))
                .hasMessageContaining(advice);
    }

    @Test
    void theUserCannotBeAddedToTheClientsOwnValue() {
        assertRefusedEverywhere(header("{user}").replace("set", "add"), "use 'set' instead");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/admin/*",
                "/admin*",
                "/admin/**",
                "/admin/.*",
                "/admin/.+",
                "/admin$",
                "^/admin",
                "~ ^/admin/",
                "= /admin",
                "/admin(/|$)(.*)",
                "/admin/{id}",
                "/admin/:id",
                "/admin/[0-9]+",
                "/admin/*.php",
                "/admin,/other"
            })
    void aPatternInAPathIsRefusedAndItsPrefixNamed(String path) {
        assertRefusedEverywhere("\"paths\": [\"" + path + "\"]", "write \"/admin\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"//admin", "/a/../admin", "/%61dmin", "/admin;a", "/caf\u00e9"})
    void aPathThatNeverMatchesIsRefused(String path) {
        assertRefusedEverywhere("\"paths\": [\"" + path + "\"]", "never match");
    }

    @ParameterizedTest
    @CsvSource({
        "$remote_addr,{client}",
        "for=$remote_addr,{client}",
        "{remote_host},{client}",
        "{http.request.remote.host},{client}",
        "%[src],{client}",
        "%ci,{client}",
        "%{REMOTE_ADDR}s,{client}",
        "%DOWNSTREAM_REMOTE_ADDRESS%,{client}",
        "{{ .ClientIP }},{client}",
        "https://$host,{host}",
        "/a$request_uri,{path}{query}",
        "{uri},{path}{query}",
        "$args,{query}",
        "$remote_user,write {user}",
        "{http.auth.user.id},write {user}",
        "$http_user_agent,there are",
        "$scheme,X-Forwarded-Proto",
        "$mine,{client}",
        "{$TOKEN},{client}",
        "{Host},{host}"
    })
    void aVariableInAHeaderValueIsRefusedAndOursNamed(String value, String ours) {
        assertRefusedEverywhere(header(value), ours);
        assertThat(TestSettings.refusals("{" + header(value) + "}"))
                .as("announced by a member")
                .isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"X-Auth-*", "-Server", "+Link", "^X-Auth"})
    void aPatternInAHeaderNameIsRefused(String name) {
        assertRefusedEverywhere(
                "\"filters\": [{\"headers\": {\"request\": {\"remove\": \"" + name + "\"}}}]", "full name");
    }

    @Test
    void aFilterCannotForgeTheClientsAddress() {
        assertRefusedEverywhere(header("10.0.0.1").replace("X-A", "X-Real-IP"), "{client}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{client}",
                "{\"max_age\":60,\"a\":{\"b\":1}}",
                "5$",
                "pa$word",
                "$2y$10$abc",
                "/%C3%A9%AB%CD%EFG%20",
                "100%",
                "\\$host",
                "{ab12cd34-0000}"
            })
    void ordinaryTextIsAccepted(String value) throws Exception {
        String paths =
                "\"paths\": [\"/~anna\", \"/c++\", \"/$metadata\", \"/v1/a:b\", \"/.well-known/\", \"/A_(b)\"], ";

        assertThat(AnnouncementRequest.read("a", "{\"port\": 80, " + paths + header(value) + "}")
                        .application()
                        .paths())
                .hasSize(6);
    }
}
