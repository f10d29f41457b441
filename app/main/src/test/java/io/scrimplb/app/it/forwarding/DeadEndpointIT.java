package io.scrimplb.app.it.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Fabric;
import io.scrimplb.app.it.rig.Rig;
import io.scrimplb.app.it.rig.Waiting;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applications on two hosts pause in the middle of their responses. One host then vanishes without closing its
 * connections, as a container does when it is removed with unsent data.
 */
@Tag(Part.NETWORK)
class DeadEndpointIT {
    private static final String CONFIG = """
            load-balancer-config:
              static-backends:
                - {name: live-http, listen-port: 8080, address: '%1$s:80'}
                - {name: live-tcp, listen-port: 8081, address: '%1$s:80', protocol: tcp}
                - {name: dead-http, listen-port: 8082, address: '%2$s:80'}
                - {name: dead-tcp, listen-port: 8083, address: '%2$s:80', protocol: tcp}
                - {name: dead-h2c, listen-port: 8084, address: '%2$s:81', protocol: h2c}
            """;

    /** Sends the first half of each response at once, and the second half when its standard input is closed. */
    private static final String APPLICATION = """
            import socketserver, sys

            class Handler(socketserver.BaseRequestHandler):
                def handle(self):
                    if self.request.recv(65536):
                        self.request.sendall(b"HTTP/1.1 200 OK\\r\\nContent-Length: 12\\r\\n\\r\\nfirst ")
                        sys.stdin.read()
                        self.request.sendall(b"second")

            server = socketserver.ThreadingTCPServer(("", 80), Handler)
            print("listening", flush=True)
            server.serve_forever()
            """;

    /** Begins each response and never finishes it. */
    private static final String HTTP2_APPLICATION = """
            require("http2")
                .createServer((request, response) => response.write("first "))
                .listen(81, "0.0.0.0", () => console.log("listening"));
            """;

    @RegisterExtension
    final Rig rig = new Rig();

    @TempDir
    Path directory;

    private Fabric fabric;

    @Test
    void clientsOfADeadHostGetAnErrorWhileThoseOfASilentApplicationKeepWaiting() throws Exception {
        Rig.find("python3", "python3");
        Rig.find("curl", "curl");
        Rig.find("node", "nodejs");
        fabric = rig.closing(Fabric.createOrSkip());
        fabric.host("lb", 1);
        fabric.host("live", 2);
        fabric.host("dead", 3);
        Process silent = startAndAwaitOutput("live", "python3", "-c", APPLICATION);
        startAndAwaitOutput("dead", "python3", "-c", APPLICATION);
        startAndAwaitOutput("dead", "node", "-e", HTTP2_APPLICATION);
        Path config =
                Files.writeString(directory.resolve("lb.yaml"), CONFIG.formatted(fabric.address(2), fabric.address(3)));
        rig.scrimp("lb", "-c", config.toString()).under(fabric.on("lb")).start().awaitLog("load balancer ready");
        List<Process> live = List.of(download(8080), download(8081));
        List<Process> dead = List.of(download(8082), download(8083));
        Process deadHttp2 = download(8084);

        fabric.isolate("dead");

        Duration noticedWithHttp2 =
                Waiting.until("the HTTP/2 download ends", Duration.ofSeconds(75), () -> !deadHttp2.isAlive());
        assertThat(noticedWithHttp2).isGreaterThan(Duration.ofSeconds(30));
        assertThat(deadHttp2.exitValue()).isNotZero();

        Duration noticed = noticedWithHttp2.plus(Waiting.until(
                "another download ends",
                Duration.ofMinutes(3).minus(noticedWithHttp2),
                () -> !dead.stream().allMatch(Process::isAlive)));
        assertThat(noticed).as("a short outage is tolerated").isGreaterThan(Duration.ofMinutes(2));
        Waiting.until("both downloads end", () -> dead.stream().noneMatch(Process::isAlive));
        assertThat(dead).extracting(Process::exitValue).doesNotContain(0);

        silent.getOutputStream().close();
        for (Process download : live) {
            Waiting.until("the silent application's response ends", () -> !download.isAlive());
            assertThat(download.getInputStream()).hasContent("first second");
        }
    }

    private Process download(int port) throws IOException {
        Waiting.until(
                "the port is open",
                () -> !fabric.output("lb", "ss", "-Htln", "sport", ":" + port).isBlank());
        return startAndAwaitOutput("lb", "curl", "-sf", "--no-buffer", "--noproxy", "*", "http://127.0.0.1:" + port);
    }

    private Process startAndAwaitOutput(String host, String... program) throws IOException {
        List<String> command = new ArrayList<>(fabric.on(host));
        command.addAll(List.of(program));
        Process process = new ProcessBuilder(command).start();
        rig.closing((AutoCloseable) process::destroy);
        Waiting.until(
                program[0] + " prints something", () -> process.getInputStream().available() > 0);
        return process;
    }
}
