package io.scrimplb.app.files.php;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.app.routing.local.TestSite;
import io.scrimplb.proxy.http.ScriptContext;
import io.scrimplb.testing.Part;
import io.scrimplb.testing.RefusingAddress;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The test plays php-fpm, so that it decides when each byte comes. The real one is in PhpIT. */
final class FastCgiTest {

    @TempDir
    Path directory;

    private TestSite site;
    private ServerSocket php;
    private int port;

    @BeforeEach
    void start() throws IOException {
        site = new TestSite(directory);
        site.write("index.php", TestSite.SECRET);
        php = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        port = site.serve(site.settings(
                Optional.of("/index.php"),
                false,
                Optional.of(InetSocketAddress.createUnresolved("127.0.0.1", php.getLocalPort()))));
    }

    @AfterEach
    void close() throws IOException {
        site.close();
        php.close();
    }

    private Map<String, String> variables(String request, String... headers) throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            client.begin(request, headers);
            try (ScriptRun run = new ScriptRun(php)) {
                return run.variables;
            }
        }
    }

    @Test
    void aScriptLearnsTheClientFromTheLoadBalancerAndCannotBeFooledByOtherSpellings() throws IOException {
        Map<String, String> variables = variables(
                "GET /config.php/a%20b/.c?x=%20",
                "Host: blog.test:8443",
                "X-Real-IP: 203.0.113.9",
                "X-Forwarded-Proto: https",
                "X-Forwarded-Port: 8443",
                "X_Real_IP: 6.6.6.6",
                "X.Real.IP: 6.6.6.6",
                "Remote_User: 6.6.6.6",
                "Proxy: 6.6.6.6",
                "Cookie: a=1",
                "Cookie: b=2",
                "X-One: " + "1".repeat(40_000),
                "X-Two: " + "2".repeat(40_000));

        assertThat(variables)
                .containsEntry("REMOTE_ADDR", "203.0.113.9")
                .containsEntry("HTTPS", "on")
                .containsEntry("SERVER_NAME", "blog.test")
                .containsEntry("SERVER_PORT", "8443")
                .containsEntry("HTTP_HOST", "blog.test:8443")
                .containsEntry("SCRIPT_FILENAME", site.root().toRealPath() + "/config.php")
                .containsEntry("SCRIPT_NAME", "/config.php")
                .containsEntry("PATH_INFO", "/a b/.c")
                .containsEntry("QUERY_STRING", "x=%20")
                .containsEntry("HTTP_COOKIE", "a=1; b=2")
                .containsEntry("HTTP_X_TWO", "2".repeat(40_000));
        assertThat(variables.values()).noneMatch(value -> value.contains("6.6.6.6"));
    }

    @Test
    void theFrontControllerAndTheIndexRunButMissingScriptsDoNot() throws IOException {
        assertThat(variables("PUT /2030/hello/?p=1"))
                .containsEntry("SCRIPT_NAME", "/index.php")
                .containsEntry("REQUEST_URI", "/2030/hello/?p=1")
                .containsEntry("PATH_INFO", "")
                .doesNotContainKey("HTTPS");
        assertThat(variables("GET /")).containsEntry("SCRIPT_NAME", "/index.php");
        assertThat(variables("GET /missing.php")).containsEntry("SCRIPT_NAME", "/index.php");
        assertThat(variables("GET /a.txt/x.php"))
                .containsEntry("SCRIPT_NAME", "/index.php")
                .containsEntry("PATH_INFO", "");
        site.write("sub/.git/hook.php", "");
        site.link("foreign.php", "../outside.txt");
        for (String path : List.of("/sub/.git/hook.php", "/foreign.php", "/OLD.PHP", "/source.txt")) {
            assertThat(ask(port, "GET " + path).status()).as(path).isEqualTo(404);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/sub/b.txt, 200",
        "/a.txt, 502",
        "/docs/../sub/b.txt, 404",
        "/docs/%2e%2e/sub/b.txt, 404",
        "sub/b.txt, 404"
    })
    void aScriptSendsOnlyFilesOfInternalDirectoriesAndNoPathLeadsFromOneToAnother(String target, int status)
            throws IOException {
        List<SiteRules.Internal> internal = List.of(
                new SiteRules.Internal("/sub", Optional.empty()), new SiteRules.Internal("/docs", Optional.empty()));
        port = site.serve(new LocalTarget.Directory(
                site.root(),
                List.of("index.php"),
                Optional.empty(),
                false,
                Optional.of(LocalTarget.Php.at(InetSocketAddress.createUnresolved("127.0.0.1", php.getLocalPort()))),
                AllowedDirs.ANY,
                new SiteRules(List.of(), List.of(), internal)));

        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /");
            try (ScriptRun run = new ScriptRun(php)) {
                run.finish("X-Accel-Redirect: " + target + "\r\n\r\n");
                assertThat(client.reply().status()).isEqualTo(status);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"Basic, anna", "Certificate, ''"})
    void theUserOfAScriptComesFromALoginAndNeverFromACertificate(String scheme, String user) throws IOException {
        var context = new ScriptContext(
                "HTTP/1.1", "1", "::1", false, new ScriptContext.User(scheme, "anna"), ScriptContext.Mount.ROOT);

        assertThat(variables("GET /", ScriptContext.HEADER + ": " + context.format()))
                .containsEntry("REMOTE_USER", user);
    }

    @Test
    void aChunkedUploadArrivesWholeWithItsLengthAndAnAbandonedOneNever() throws IOException {
        try (RawHttp abandoned = new RawHttp(port)) {
            abandoned.begin("POST /abandoned", "Content-Length: 10", "Expect: 100-continue");
            assertThat(abandoned.head().status()).isEqualTo(100);
            abandoned.send("half");
        }
        String large = "0123456789".repeat(100_000);
        try (RawHttp client = new RawHttp(port)) {
            client.begin("POST /upload", "Transfer-Encoding: chunked", "Cookie: " + "c".repeat(5_000));
            client.send(Integer.toHexString(large.length()) + "\r\n" + large + "\r\n3\r\nend\r\n0\r\n\r\n");
            try (ScriptRun run = new ScriptRun(php)) {
                assertThat(run.variables)
                        .containsEntry("REQUEST_URI", "/upload")
                        .containsEntry("CONTENT_LENGTH", "1000003");
                assertThat(run.body.toString()).isEqualTo(large + "end");
                run.finish("Location: /done\nSet-Cookie: a=1\nSet-Cookie: b=2\n\n");
            }
            Reply reply = client.reply();
            assertThat(reply.status() + " " + reply.header("set-cookie")).isEqualTo("302 a=1|b=2");
            assertThat(client.ask("GET /inside").body()).isEqualTo("b");
        }
    }

    @Test
    @Tag(Part.SLOW)
    void unbufferedOutputIsPassedOnAtOnceAndOnlyAsFastAsTheClientReads() throws Exception {
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /");
            try (ScriptRun run = new ScriptRun(php)) {
                run.print("Status: 201 Cre");
                run.print("ated\r\nX-Accel-Buffering: no\r\n\r\nfirst");
                assertThat(client.head().status()).isEqualTo(201);
                assertThat(client.chunk()).isEqualTo("first");

                int pieces = 1_000;
                AtomicInteger written = new AtomicInteger();
                CompletableFuture<?> script = Worker.callOnce("script", () -> {
                    for (; written.get() < pieces; written.incrementAndGet()) {
                        run.print("x".repeat(60_000));
                    }
                    run.finish("");
                    return true;
                });
                long read = 0;
                for (String chunk = client.chunk(); !chunk.isEmpty(); chunk = client.chunk()) {
                    read += chunk.length();
                    assertThat(written.get() * 60_000L - read)
                            .as("bytes on their way")
                            .isLessThan(45_000_000);
                    if (read == chunk.length()) {
                        AtomicInteger before = new AtomicInteger(-1);
                        await().until(() -> before.getAndSet(written.get()) == written.get());
                    }
                }
                script.get();
                assertThat(read).isEqualTo(pieces * 60_000L);
            }
        }
    }

    @Test
    void aResponseEndsAtItsLengthWhileTheScriptGoesOn() throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /");
            try (ScriptRun run = new ScriptRun(php)) {
                run.print("Content-Length: 2\r\n\r\nokHTTP/1.1 200 OK\r\n\r\n");
                assertThat(client.reply().body()).isEqualTo("ok");
                assertThat(client.ask("GET /inside").body()).isEqualTo("b");
            }
        }
    }

    @Test
    void aScriptThatDiesGives502OrACutResponseAndIsNotRunAgain() throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /silent");
            new ScriptRun(php).close();
            assertThat(client.reply().status()).isEqualTo(502);

            client.begin("GET /garbage");
            try (ScriptRun run = new ScriptRun(php)) {
                assertThat(run.variables).containsEntry("REQUEST_URI", "/garbage");
                run.print("no header\r\n\r\n");
                assertThat(client.reply().status()).isEqualTo(502);
            }

            client.begin("GET /half");
            try (ScriptRun run = new ScriptRun(php)) {
                assertThat(run.variables).containsEntry("REQUEST_URI", "/half");
                run.print("Content-Type: text/plain\r\n\r\nhalf");
            }
            assertThatThrownBy(client::reply).isInstanceOf(EOFException.class);
        }
        assertThat(variables("GET /next")).containsEntry("REQUEST_URI", "/next");
    }

    @Test
    void aResponseHeadThatIsTooLongGives502AndNothingOfItIsSent() throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /");
            try (ScriptRun run = new ScriptRun(php)) {
                run.print("Set-Cookie: a=1\r\nX-Long: " + "x".repeat(60_000));
                run.print("x".repeat(6_000) + "\r\n\r\nbody");

                Reply reply = client.reply();
                assertThat(reply.status()).isEqualTo(502);
                assertThat(reply.headers()).containsEntry("x-scrimp-error", "bad-response");
                assertThat(reply.headers()).doesNotContainKeys("set-cookie", "x-long");
            }
            assertThat(client.ask("GET /inside").body()).isEqualTo("b");
        }
    }

    @ParameterizedTest
    @CsvSource({"not a chunk, false", "not a chunk, true", "0, false", "0, true"})
    void nothingAfterAnUnwantedBodyIsTakenForARequest(String chunk, boolean halfCloses) throws IOException {
        int size = 8 << 20;
        site.write("big.txt", "x".repeat(size));
        Socket socket = new Socket();
        try (RawHttp client = new RawHttp(socket, port)) {
            client.begin("GET /big.txt", "Transfer-Encoding: chunked");
            client.head();
            client.send(chunk + "\r\n\r\n");
            client.begin("GET /a.txt");
            if (halfCloses) {
                socket.shutdownOutput();
            }

            assertThat(client.bytes(size).length()).isEqualTo(size);
            assertThatThrownBy(client::head).isInstanceOf(EOFException.class);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void anUnwantedBodyIsReadOnlyUpToALimit() throws IOException {
        site.write("big.txt", "x".repeat(8 << 20));
        String mebibyte = "x".repeat(1 << 20);
        AtomicInteger sent = new AtomicInteger();
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /big.txt", "Transfer-Encoding: chunked");
            client.head();
            FutureTask<Integer> upload = new FutureTask<>(() -> {
                while (sent.incrementAndGet() < 100) {
                    client.send(mebibyte);
                }
                return sent.get();
            });
            new Thread(upload).start();

            await().until(() -> sent.get() >= 32);
            assertThat(upload).failsWithin(Duration.ofSeconds(1)).withThrowableOfType(TimeoutException.class);
        }
    }

    @Test
    void aBodyThatNoScriptWantsIsDiscardedWithoutParsing() throws IOException {
        int size = 8 << 20;
        site.write("big.txt", "x".repeat(size));
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /big.txt", "Transfer-Encoding: chunked", "Cookie: " + "c".repeat(100_000));
            assertThat(client.head().header("connection")).isEqualTo("close");

            client.send("not a chunk\r\n");

            assertThat(client.bytes(size).length()).isEqualTo(size);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aPhpFpmThatHasLeftItsSocketBehindFailsUntilItIsBackAlsoWithoutRequests() throws IOException {
        UnixDomainSocketAddress socket = UnixDomainSocketAddress.of(directory.resolve("fpm"));
        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(socket).close();
        port = site.serve(site.settings(Optional.empty(), false, Optional.of(socket)));

        assertThat(ask(port, "GET /config.php").status()).isEqualTo(502);
        await().until(site::isFailing);

        try (ServerSocketChannel back = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            Files.delete(socket.getPath());
            back.bind(socket);
            await().until(() -> !site.isFailing() && site.problems().isEmpty());
        }
    }

    @Test
    void phpInAContainerGetsThePathsThatItSees() throws IOException {
        var address = InetSocketAddress.createUnresolved("127.0.0.1", php.getLocalPort());
        port = site.serve(new LocalTarget.Directory(
                site.root(),
                List.of("index.php"),
                Optional.empty(),
                false,
                Optional.of(new LocalTarget.Php(address, Optional.of(Path.of("/var/www/html")))),
                AllowedDirs.ANY,
                SiteRules.NONE));

        assertThat(variables("GET /config.php/more"))
                .containsEntry("DOCUMENT_ROOT", "/var/www/html")
                .containsEntry("SCRIPT_FILENAME", "/var/www/html/config.php")
                .containsEntry("SCRIPT_NAME", "/config.php");
    }

    private void answerOneRequest(String output) throws IOException {
        try (RawHttp client = new RawHttp(port)) {
            client.begin("GET /");
            try (ScriptRun run = new ScriptRun(php)) {
                run.finish(output);
                run.socket.setSoTimeout(PATIENCE_MILLIS);
                assertThat(run.socket.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"File not found.", "No input file specified."})
    void aScriptThatPhpCannotFindIsAProblemUntilOneRuns(String ownWords) throws IOException {
        String notFound = "Status: 404 Not Found\r\nContent-type: text/html; charset=UTF-8\r\n\r\n";
        answerOneRequest(notFound + "No such article.\n");
        assertThat(site.problems()).isEmpty();

        answerOneRequest(notFound + ownWords + "\n");
        assertThat(site.problems())
                .singleElement()
                .asString()
                .contains(site.root().toRealPath().toString(), "files.php-root");
        assertThat(site.isFailing()).as("its files are still served").isFalse();

        answerOneRequest("Content-type: text/html\r\n\r\nHello");
        assertThat(site.problems()).isEmpty();
    }

    @Test
    void aClientThatLeavesFreesItsScript() throws IOException {
        RawHttp client = new RawHttp(port);
        client.begin("GET /");
        try (ScriptRun run = new ScriptRun(php)) {
            client.close();
            run.socket.setSoTimeout(PATIENCE_MILLIS);

            assertThat(run.socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void withoutPhpFpmScriptsGive502AndAProblemWhileFilesAreServed() throws IOException {
        try (RefusingAddress nobody = RefusingAddress.open()) {
            port = site.serve(site.settings(
                    Optional.empty(), false, Optional.of(new InetSocketAddress("127.0.0.1", nobody.port()))));

            assertThat(ask(port, "GET /config.php"))
                    .extracting(Reply::status, reply -> reply.headers().get("x-scrimp-error"))
                    .containsExactly(502, "connect-failed");
            assertThat(site.problems())
                    .singleElement()
                    .asString()
                    .contains("cannot reach php-fpm at 127.0.0.1:" + nobody.port(), "Start php-fpm");
            assertThat(ask(port, "GET /inside").body()).isEqualTo("b");
        }
    }
}
