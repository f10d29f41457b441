package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.cli.AdminClient;
import org.junit.jupiter.api.Test;

/** Texts of the admin API, some of which applications and backends choose. */
class AdminReplyTest {
    @Test
    void noTextCanControlTheTerminal() throws Exception {
        AdminClient.Reply reply = new AdminClient.Reply(
                200, "{\"name\": \"\\u001b]0;x\\u0007 \u009b2J \u202ebackwards\", \"rate\": 1.5}", false);

        assertThat(reply.json().path("name").asText()).isEqualTo("?]0;x? ?2J ?backwards");
        assertThat(reply.json().path("rate").asDouble()).isEqualTo(1.5);
        assertThat(new AdminClient.Reply(422, "first\u001b[1m\nsecond", false).text())
                .isEqualTo("first?[1m\nsecond");
    }
}
