package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.cli.AdminClient;
import io.scrimplb.io.Json;
import io.scrimplb.testing.Part;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The proxy is updated at most ten times a second, so changes in quick succession show an early acknowledgement. */
@Tag(Part.SLOW)
class AcknowledgedPasswordTest {
    /** The hash of "secret". */
    private static final String HASH = "$2y$04$d9iTmJH4dTLNodKyL9UN/O6uG4sC0J1mSu57xezTwM10VXPGkQnvS";

    private CommandedBalancer balancer;
    private int origin;

    private interface Change {
        /** @param password the value of the setting {@code password}, as JSON */
        void make(String password) throws Exception;
    }

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        balancer = new CommandedBalancer(directory);
        origin = balancer.originPort();
    }

    @AfterEach
    void stop() {
        balancer.close();
    }

    private void send(String method, String path, String json) throws Exception {
        AdminClient.Reply reply = balancer.send(CommandedBalancer.ADMIN_TOKEN, method, path, json);
        assertThat(reply.status()).as(reply.body()).isEqualTo(200);
    }

    private void assertEnforcedAtOnce(Change change) throws Exception {
        for (int user = 1; user <= 4; user++) {
            change.make("\"user" + user + ":" + HASH + "\"");
            assertThat(balancer.status("user" + (user - 1) + ":secret")).isEqualTo(401);
            assertThat(balancer.status("user" + user + ":secret")).isEqualTo(200);
        }
    }

    private String application(String password) {
        return "{\"port\": %d, \"domains\": [\"a.test\"], \"password\": %s}".formatted(origin, password);
    }

    @Test
    void inAnOverride() throws Exception {
        balancer.command("add", "site=" + origin + ",a.test");
        assertEnforcedAtOnce(password -> send("PATCH", "config/applications/site", "{\"password\": " + password + "}"));
    }

    @Test
    void inASharedApplication() throws Exception {
        assertEnforcedAtOnce(password -> send(
                "PUT",
                "config/static-backends/site",
                "{\"address\": [\"127.0.0.1:%d\"], \"domains\": [\"a.test\"], \"password\": %s}"
                        .formatted(origin, password)));
    }

    @Test
    void inAnApplicationFile() throws Exception {
        balancer.command("add", "site=" + origin + ",a.test");
        assertEnforcedAtOnce(
                password -> send("PUT", "local-applications/site", Json.text(Map.of("text", application(password)))));
    }

    @Test
    void inALease() throws Exception {
        assertEnforcedAtOnce(password -> send("PUT", "announcements/site", application(password)));
    }

    @Test
    void inTheConfigurationFile() throws Exception {
        assertEnforcedAtOnce(password -> {
            balancer.configure(application(password).replaceFirst("\\{", "{name: site, "));
            send("POST", "reload", "");
        });
    }
}
