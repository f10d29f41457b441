package io.scrimplb.proxy.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.partners.ForeignServer;
import io.scrimplb.proxy.partners.RawClient;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.Prerequisite;
import io.scrimplb.testing.RefusingAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Real servers that answer a POST without reading its body. See also {@link ConnectionOwnerTest}. */
@Tag(Part.PROGRAMS)
class UnreadBodyTest {
    /** Answers with the method and the path. Reads three bytes of the body for {@code /partly}, and none otherwise. */
    private static final String PYTHON = """
            import http.server, sys
            class Handler(http.server.BaseHTTPRequestHandler):
                protocol_version = "HTTP/1.1"
                def do_GET(self):
                    self.rfile.read(3 if self.path == "/partly" else 0)
                    text = f"{self.command} {self.path}".encode()
                    self.send_response(200)
                    self.send_header("Content-Length", len(text))
                    self.end_headers()
                    self.wfile.write(text)
                do_POST = do_GET
            http.server.%s(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
            """;

    /** Answers with the port of the connection. Node discards a body that the handler does not read. */
    private static final String NODE = """
            require("http").createServer((request, response) => response.end(String(request.socket.remotePort)))
                .listen(process.argv[1], "127.0.0.1");
            """;

    @RegisterExtension
    final ProxyFixture proxy = new ProxyFixture().inRealTime();

    @TempDir
    Path directory;

    private void start(String program, String option, String script) throws IOException {
        Prerequisite.program(program);
        int port = RefusingAddress.portForLater();
        proxy.with(ForeignServer.start(directory.resolve("log"), new int[] {port}, program, option, script, "" + port));
        proxy.start(SpecBuilder.webTo(new InetSocketAddress(InetAddress.getLoopbackAddress(), port)));
    }

    private static String post(RawClient client, String path, String body) throws IOException {
        return client.send("POST " + path + " HTTP/1.1\r\nHost: a.test\r\nContent-Length: " + body.length() + "\r\n\r\n"
                        + body)
                .response()
                .text();
    }

    @Test
    void anUnreadBodyDoesNotBreakTheRequestsOfOtherClients() throws IOException {
        start("python3", "-c", PYTHON.formatted("ThreadingHTTPServer"));

        for (int round = 0; round < 3; round++) {
            assertThat(post(proxy.client(), "/", "a=1")).isEqualTo("POST /");

            assertThat(post(proxy.client(), "/order", "b=2")).isEqualTo("POST /order");
            assertThat(proxy.client().get("a.test", "/page").text()).isEqualTo("GET /page");
        }
    }

    @Test
    void theRestOfAPartlyReadBodyDoesNotReplaceTheRequestOfAnotherClient() throws IOException {
        start("python3", "-c", PYTHON.formatted("ThreadingHTTPServer"));

        post(proxy.client(), "/partly", "a=1GET /chosen HTTP/1.1\r\nX-Swallowed: ");

        assertThat(proxy.client().get("a.test", "/page").text()).isEqualTo("GET /page");
    }

    @Test
    void theClientsOfACorrectServerKeepTheirConnections() throws IOException {
        start("node", "-e", NODE);
        RawClient writer = proxy.client();
        String ofWriter = post(writer, "/", "a=1");
        String ofReaders = proxy.client().get("a.test", "/").text();

        for (int round = 0; round < 20; round++) {
            assertThat(post(writer, "/", "a=1")).isEqualTo(ofWriter);
            assertThat(proxy.client().get("a.test", "/").text()).isEqualTo(ofReaders);
        }
    }
}
