package io.scrimplb.app.main.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.admin.TestAdminServer;
import io.scrimplb.testing.RefusingAddress;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** What {@code scrimp doctor} prints and returns. */
class DoctorCommandTest {
    private static final String TOKEN = "a-token-that-nobody-guesses";

    private final Map<String, String> environment = new HashMap<>(Map.of("SCRIMP_ADMIN_TOKEN", TOKEN));
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void printsALineForEachCheckAndFailsOnlyForAFault() throws Exception {
        String good = "{\"check\":\"dns\",\"level\":\"ok\",\"message\":\"fine\"},"
                + "{\"check\":\"memory\",\"level\":\"warning\",\"message\":\"little left\"},"
                + "{\"check\":\"new\",\"level\":\"later-version\",\"message\":\"odd\"}";
        assertThat(ask(good)).isZero();
        assertThat(out.toString().lines())
                .containsExactly("ok       dns     fine", "warning  memory  little left", "?        new     odd");

        assertThat(ask(good + ",{\"check\":\"ports\",\"level\":\"fault\",\"message\":\"closed\"}"))
                .isEqualTo(1);
        assertThat(out.toString()).contains("FAULT    ports   closed");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void withoutAProcessItSaysSoAndNamesTheProgramThatHoldsAPort() throws Exception {
        int free = RefusingAddress.portForLater();
        try (ServerSocket other = new ServerSocket(0)) {
            environment.put("SCRIMP_PORT", String.valueOf(other.getLocalPort()));

            assertThat(run(free)).isEqualTo(1);

            assertThat(out.toString())
                    .contains("No process answers at 127.0.0.1:" + free, "Start it with 'scrimp lb'")
                    .contains(
                            "Port " + other.getLocalPort() + " is not available",
                            "for members, but is in use by java (process "
                                    + ProcessHandle.current().pid() + ")");
        }
    }

    /** @param checks what the process found, as JSON */
    private int ask(String checks) throws Exception {
        byte[] answer = ("{\"role\":\"lb\",\"checks\":[" + checks + "]}").getBytes(StandardCharsets.UTF_8);
        try (AdminServer server = TestAdminServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TOKEN,
                List::of,
                new AdminSources(
                        List::of,
                        page -> {},
                        out -> {
                            throw new AssertionError("nobody asks for the status");
                        },
                        List.of(new Resource("GET", "/api/v1/doctor", Access.READ, request -> Reply.json(200, answer))),
                        (change, author) -> {}))) {
            return run(server.address().getPort());
        }
    }

    private int run(int adminPort) {
        return new ScrimpProgram(
                        new DefaultRoleRunner(new PrintWriter(out)),
                        environment,
                        List.of(),
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        () -> false)
                .run("doctor", "--admin-address", "127.0.0.1:" + adminPort);
    }
}
