package io.scrimplb.app.hosting.api;

import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.admin.AdminServer;
import io.scrimplb.app.platform.admin.AdminSources;
import io.scrimplb.app.platform.admin.TestAdminServer;
import io.scrimplb.app.platform.process.StartException;
import io.scrimplb.app.routing.api.DescribedApi;
import io.scrimplb.app.routing.condition.ConditionReports;
import io.scrimplb.app.routing.condition.DrainControl;
import io.scrimplb.app.routing.condition.DrainTracker;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who can take applications out of service through the admin address. */
class DrainResourcesTest {
    private static final String TOKEN = "sesame";
    private static final String BEARER = "Authorization: Bearer " + TOKEN;
    private static final String HOST = "Host: 127.0.0.1:9495\r\n" + BEARER;

    private final DrainTracker tracker = new DrainTracker();
    private final ConditionReports reports = new ConditionReports(condition -> tracker.setRequest(condition.drain()));
    private AdminServer server;

    @BeforeEach
    void start() throws Exception {
        reports.setAnnounced(List.of("blog"));
        server = start(TOKEN);
    }

    private AdminServer start(String token) throws StartException {
        return TestAdminServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                token,
                List::of,
                new AdminSources(
                        List::of,
                        out -> {},
                        out -> {
                            throw new AssertionError("nobody asks for the status");
                        },
                        new DrainResources(() -> Optional.of(new DrainControl(reports, tracker))).resources(),
                        (change, author) -> {}));
    }

    @AfterEach
    void close() {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                HOST,
                HOST + "\r\nOrigin: http://127.0.0.1:9495",
                HOST + "\r\nSec-Fetch-Site: same-origin\r\nOrigin: http://127.0.0.1:9495",
                BEARER,
            })
    void programsAndOwnPagesMayDrain(String headers) throws Exception {
        assertThat(ask("POST", "/api/v1/drain", headers))
                .startsWith("HTTP/1.1 200")
                .contains("\"draining\":[\"blog\"]");
        assertThat(reports.draining()).containsExactly("blog");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                HOST + "\r\nOrigin: http://evil.example",
                HOST + "\r\nOrigin: null",
                HOST + "\r\nSec-Fetch-Site: cross-site",
                HOST + "\r\nSec-Fetch-Site: same-site\r\nOrigin: http://127.0.0.1:9495",
                // DNS rebinding: the page's own name leads to this machine.
                "Host: evil.example\r\nOrigin: http://evil.example\r\nSec-Fetch-Site: same-origin",
            })
    void webPagesOfOthersMayNotDrain(String headers) throws Exception {
        assertThat(ask("POST", "/api/v1/drain", headers)).startsWith("HTTP/1.1 403");
        assertThat(reports.draining()).isEmpty();
    }

    @Test
    void readingChangesNothing() throws Exception {
        assertThat(ask("GET", "/api/v1/drain", HOST)).startsWith("HTTP/1.1 200").contains("\"draining\":[]");
        assertThat(ask("GET", "/api/v1/undrain", HOST)).startsWith("HTTP/1.1 405");
        assertThat(ask("PUT", "/api/v1/drain", HOST)).startsWith("HTTP/1.1 405");

        assertThat(reports.draining()).isEmpty();
    }

    @Test
    @Tag(Part.SLOW)
    void answersAreAsDescribed() throws Exception {
        DescribedApi api = new DescribedApi(
                URI.create("http://127.0.0.1:" + server.address().getPort()), TOKEN);
        List<String> differences = new ArrayList<>();
        for (DescribedApi.Operation operation : api.operations()) {
            if (operation.path().endsWith("drain")) {
                differences.add(api.difference(operation));
            }
        }
        assertThat(differences).containsExactly("", "", "");
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = TOKEN)
    void nobodyDrainsWithoutAToken(String configured) throws Exception {
        server.close();
        server = start(configured);

        assertThat(ask("POST", "/api/v1/drain", "Host: 127.0.0.1")).startsWith("HTTP/1.1 401");
        assertThat(reports.draining()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"?app=blog&app=blog", "?application=blog", "?app=blog&force=1"})
    void aParameterThatIsNotUnderstoodIsAnErrorAndDrainsNothing(String query) throws Exception {
        assertThat(ask("POST", "/api/v1/drain" + query, HOST)).startsWith("HTTP/1.1 400");
        assertThat(reports.draining()).isEmpty();
    }

    private String ask(String method, String path, String headers) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), server.address().getPort())) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.getOutputStream()
                    .write((method + " " + path + " HTTP/1.1\r\nConnection: close\r\n" + headers + "\r\n\r\n")
                            .getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
