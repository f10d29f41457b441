package io.scrimplb.app.files.php;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.config.TestTimeouts;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.app.routing.local.RawHttp;
import io.scrimplb.app.routing.local.RawHttp.Reply;
import io.scrimplb.proxy.ProxyOptions;
import io.scrimplb.proxy.ProxyServer;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.filter.Responder;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HttpListenerSpec;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import io.scrimplb.proxy.spec.RouteSpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.CapturedLog;
import io.scrimplb.testing.Part;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests spooling, quotas and headers inside a proxy. The test plays php-fpm. */
final class PhpServerTest {
    private static final int MIB = 1 << 20;

    /** 24 MB, which is more than the sockets between the script and the client can hold. */
    private static final int PIECES = 400;

    @TempDir
    Path directory;

    private final ProxyServer proxy = ProxyServer.create(ProxyOptions.defaults());
    private final List<RawHttp> clients = new ArrayList<>();
    private final AtomicInteger started = new AtomicInteger();
    private PhpWorkers pool = new PhpWorkers(NEVER);
    private ServerSocket php;
    private TemporaryFiles temporary;
    private int port;

    private void start(long quotaBytes, FilterSpec... filters) throws IOException {
        php = new ServerSocket(0, 500, InetAddress.getLoopbackAddress());
        temporary = new TemporaryFiles(Optional.of(directory), quotaBytes, NEVER);
        PhpServer server = new PhpServer(
                "site",
                php.getLocalSocketAddress(),
                AllowedDirs.ANY,
                () -> false,
                new DiskQueue("site", NEVER),
                temporary,
                pool);
        Responder responder = given -> {
            LoopCall call = (LoopCall) given;
            String name = call.request().path().startsWith("/blog/") ? "/blog/index.php" : "/index.php";
            server.run(
                    call,
                    new PhpScript("/srv", name, ""),
                    (target, kept) -> call.reply(LocalReply.of(200, "text/plain", target + " " + kept)));
        };
        assertThat(proxy.apply(new ProxySpec(
                        1,
                        List.of(new HttpListenerSpec("web", new InetSocketAddress("127.0.0.1", 0))),
                        List.of(new RouteSpec("web", "*", "/", "site")),
                        List.of(UpstreamSpec.local("site", filters).with(responder)),
                        LimitSpec.defaults(),
                        TestTimeouts.SPEC,
                        List.of("127.0.0.1"))))
                .isEmpty();
        port = proxy.boundListeners().get("web").getPort();
    }

    @AfterEach
    void everyTemporaryFileIsReleased() throws IOException {
        try {
            for (RawHttp client : clients) {
                client.close();
            }
            await().until(() -> temporary.usedBytes() == 0);
        } finally {
            proxy.close();
            php.close();
        }
    }

    private RawHttp begin(String request, String... headers) throws IOException {
        RawHttp client = new RawHttp(port);
        client.begin(request, headers);
        return client;
    }

    private Reply answer(String output) throws IOException {
        try (RawHttp client = begin("GET /");
                ScriptRun run = new ScriptRun(php)) {
            run.finish(output);
            return client.reply();
        }
    }

    private static String piece(int number) {
        return "%05d,".formatted(number).repeat(10_000);
    }

    /** Prints a large response, and completes when the proxy has closed the connection to the script. */
    private static CompletableFuture<?> printLargeResponse(ScriptRun run) {
        return Worker.callOnce("script", () -> {
            run.print("Content-Length: " + PIECES * piece(0).length() + "\r\n\r\n");
            for (int i = 0; i < PIECES; i++) {
                run.print(piece(i));
            }
            run.finish("");
            return run.socket.getInputStream().read();
        });
    }

    private static void readLargeResponse(RawHttp client) throws IOException {
        assertThat(client.head().status()).isEqualTo(200);
        for (int i = 0; i < PIECES; i++) {
            assertThat(client.bytes(piece(i).length()).equals(piece(i)))
                    .as("piece %d", i)
                    .isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag(Part.SLOW)
    void aScriptFinishesBeforeItsClientReadsOrLeaves(boolean reads) throws Exception {
        start(Long.MAX_VALUE);
        try (RawHttp client = begin("GET /");
                ScriptRun run = new ScriptRun(php)) {
            assertThat(printLargeResponse(run)).succeedsWithin(PATIENCE);
            assertThat(temporary.usedBytes()).isPositive();
            if (reads) {
                readLargeResponse(client);
            }
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aScriptWaitsOnceTheSpaceIsUsedUpAndUploadsStillWork() throws Exception {
        start(6 * MIB);
        try (RawHttp client = begin("GET /");
                ScriptRun run = new ScriptRun(php)) {
            CompletableFuture<?> script = printLargeResponse(run);
            await().until(() -> temporary.usedBytes() > 4 * MIB);
            assertUploadArrives("127.0.0.1", MIB / 2);
            assertThat(script).isNotDone();
            await().until(() -> temporary.usedBytes() <= 9 * MIB / 2);

            readLargeResponse(client);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aResponseNeedsNoDisk() throws Exception {
        start(0);
        try (RawHttp client = begin("GET /");
                ScriptRun run = new ScriptRun(php)) {
            CompletableFuture<?> script = printLargeResponse(run);

            readLargeResponse(client);
            assertThat(script).succeedsWithin(PATIENCE);
        }
    }

    @Test
    void endlessOutputAfterTheResponseToHeadIsStopped() throws Exception {
        start(0);
        try (RawHttp client = begin("HEAD /");
                ScriptRun run = new ScriptRun(php)) {
            CompletableFuture<?> script = printLargeResponse(run);

            assertThat(client.head().header("content-length")).isEqualTo("24000000");
            await().until(script::isCompletedExceptionally);
        }
    }

    private RawHttp upload(String address, int declared, int sent) throws IOException {
        RawHttp client = begin("POST /", "X-Forwarded-For: " + address, "Content-Length: " + declared);
        client.send("x".repeat(sent));
        return client;
    }

    private void assertUploadArrives(String address, int bytes) throws IOException {
        try (RawHttp client = upload(address, bytes, bytes);
                ScriptRun run = new ScriptRun(php)) {
            assertThat(run.body.length()).isEqualTo(bytes);
            assertThat(run.variables).containsEntry("REMOTE_ADDR", address).containsEntry("CONTENT_LENGTH", "" + bytes);
            run.finish("\r\n");
            assertThat(client.reply().status()).isEqualTo(200);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void transfersMoveToTheDiskEarlyWhileOthersUseTheSpareMemory() throws Exception {
        start(Long.MAX_VALUE);
        temporary.countMemory(TemporaryFiles.SPARE_MEMORY_BYTES);
        try (RawHttp first = upload("192.0.2.1", MIB, 100)) {
            await().until(temporary::isMemoryScarce);
            first.send("x".repeat(Spool.SCARCE_BYTES));
            await().until(() -> temporary.usedBytes() > Spool.SCARCE_BYTES);
            assertUploadArrives("192.0.2.2", MIB);
            try (RawHttp client = begin("GET /");
                    ScriptRun run = new ScriptRun(php)) {
                assertThat(printLargeResponse(run)).succeedsWithin(PATIENCE);
                readLargeResponse(client);
            }
        }
        await().until(() -> !temporary.isMemoryScarce());
    }

    @Test
    void anUploadThatIsStoredInLargePiecesArrivesInOrder() throws IOException {
        start(Long.MAX_VALUE);
        String body = IntStream.range(0, 40).mapToObj(PhpServerTest::piece).collect(Collectors.joining());
        try (RawHttp client = begin("POST /", "Content-Length: " + body.length())) {
            client.send(body);
            try (ScriptRun run = new ScriptRun(php)) {
                assertThat(body.contentEquals(run.body)).isTrue();
            }
        }
    }

    @Test
    void smallUploadsNeedNoDisk() throws IOException {
        start(0);
        assertUploadArrives("192.0.2.1", 0);
        assertUploadArrives("192.0.2.1", Spool.MEMORY_BYTES);
    }

    @Test
    void oneNetworkMayUseAllTheSpaceUntilAnotherNeedsIt() throws IOException {
        start(6 * MIB);
        // Without spare memory, almost every byte goes to the disk at once.
        temporary.countMemory(TemporaryFiles.SPARE_MEMORY_BYTES);
        try (RawHttp unfinished = upload("2001:db8:1::1", 8 * MIB, 6 * MIB)) {
            await().until(() -> temporary.usedBytes() >= 6 * MIB - Spool.MEMORY_BYTES);
            try (RawHttp neighbour = upload("2001:db8:1::2", MIB, Spool.MEMORY_BYTES + 1)) {
                assertThat(neighbour.reply().status()).isEqualTo(507);
            }

            assertUploadArrives("2001:db8:2::1", MIB / 2);

            assertThat(unfinished.reply().status()).isEqualTo(503);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void fiveScriptsOfOneSlowClientFinishWhileThereIsSpace() throws Exception {
        start(200 * MIB);
        for (int i = 0; i < 5; i++) {
            clients.add(begin("GET /"));
            try (ScriptRun run = new ScriptRun(php)) {
                assertThat(printLargeResponse(run)).succeedsWithin(PATIENCE);
            }
        }
    }

    @Test
    void manyUnfinishedUploadsWithLongHeadersDoNotKeepOthersOut() throws IOException {
        start(0);
        List<RawHttp> waiting = new ArrayList<>();
        try {
            for (int i = 0; i < 100; i++) {
                waiting.add(
                        begin("POST /", "Content-Length: 9", "Expect: 100-continue", "Cookie: " + "c".repeat(5_000)));
                assertThat(waiting.get(i).head().status()).isEqualTo(100);
            }
            assertUploadArrives("192.0.2.1", 10);
        } finally {
            for (RawHttp client : waiting) {
                client.close();
            }
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aChunkedBodyBeyondTheDefaultSizeGets413() throws IOException {
        start(Long.MAX_VALUE);
        try (RawHttp client = begin("POST /", "Transfer-Encoding: chunked")) {
            String chunk = "100000\r\n" + "x".repeat(MIB) + "\r\n";
            for (long sent = 0; sent < PhpServer.DEFAULT_BODY_BYTES; sent += MIB) {
                client.send(chunk);
            }
            client.send("1\r\nx\r\n");

            assertThat(client.reply().status()).isEqualTo(413);
        }
    }

    @Test
    void anInternalRedirectKeepsOnlyTheHeadersThatApplyToTheFile() throws IOException {
        start(0);
        assertThat(answer(
                                "x-accel-redirect: /private/a\nContent-Length: 99\nContent-Encoding: gzip\nSet-Cookie: a=1\n\nignored")
                        .body())
                .isEqualTo("/private/a [Set-Cookie: a=1]");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "X-Accel-Expires",
                "x-accel-buffering",
                "X-SENDFILE",
                "X-LIGHTTPD-send-file",
                "Keep-Alive",
                "X-Scrimp-Error"
            })
    void headersForTheServerDoNotReachTheClient(String name) throws IOException {
        start(0);
        Reply reply = answer(name + ": internal\n\nbody");

        assertThat(reply.body()).isEqualTo("body");
        assertThat(reply.headers()).doesNotContainValue("internal");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Type", "Content-Length", "Status", "charset=utf-8", "application/json"})
    void aStrayWordAmongTheHeadersIsIgnored(String word) throws IOException {
        start(0);
        Reply reply = answer(word + "\r\nX-Next: kept\r\n\r\nbody");

        assertThat(reply.status()).isEqualTo(200);
        assertThat(reply.headers()).containsValue("kept");
        assertThat(reply.body()).isEqualTo("body");
    }

    @ParameterizedTest
    @CsvSource({
        "X-Sendfile: /a, 502",
        "not a header, 502",
        "Status: 204, 204",
        "Status: 205, 205",
        "Status: 304, 304",
        "Status: 99, 502",
        "Status: 600, 600",
        "Status: 999 Request denied, 999",
        "Status: 1000, 502",
        "Bad Name: a, 502",
        "Location: /a, 302"
    })
    void aHeadWithoutABodyDeterminesTheStatus(String line, int status) throws IOException {
        start(0);
        assertThat(answer(line + "\n\n").status()).isEqualTo(status);
    }

    @ParameterizedTest
    @CsvSource({
        "/shop, false, /,          /shop/a%20b?q, /shop/a%20b?q, /shop/index.php",
        "/news, false, /blog,      /news/a,       /news/a,       /news/index.php",
        "/,     false, /blog,      /a,            /a,            /index.php",
        "/,     true,  /index.php, /a?q,          /a?q,          /index.php",
        "/,     false, /public,    /admin,        /public/admin, /index.php",
        "/,     true,  /status,    /admin,        /status,       /index.php"
    })
    void aScriptSeesThePublicPathUnlessARewriteSelectsItsRoute(
            String from, boolean whole, String to, String target, String uri, String name) throws IOException {
        start(0, new RewriteSpec(List.of(from), whole, to, ""));
        try (RawHttp client = begin("GET " + target, "X-Forwarded-Prefix: /forged");
                ScriptRun run = new ScriptRun(php)) {
            assertThat(run.variables)
                    .containsEntry("REQUEST_URI", uri)
                    .containsEntry("SCRIPT_NAME", name)
                    .doesNotContainKeys("HTTP_X_FORWARDED_PREFIX", "HTTP_SCRIMP_CGI");
            run.finish("Location: " + uri + "\n\n");
            assertThat(client.reply().status()).isEqualTo(302);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void aSteadyDownloadStaysSmallInMemoryWhileTheStorageIsFull() throws Exception {
        start(16 * MIB);
        temporary.countMemory(TemporaryFiles.SPARE_MEMORY_BYTES - MIB);
        try (RawHttp client = begin("GET /");
                ScriptRun run = new ScriptRun(php)) {
            var unused = printLargeResponse(run);
            await().until(() -> temporary.usedBytes() > 11 * MIB);

            assertThat(client.head().status()).isEqualTo(200);
            for (int i = 0; i < PIECES; i++) {
                assertThat(client.bytes(piece(i).length()).equals(piece(i))).isTrue();
                assertThat(temporary.isMemoryScarce()).as("at piece %d", i).isFalse();
            }
        }
    }

    /** Plays a pool whose workers take connections in order. The query is the number of pieces to print, or "slow". */
    private void startWorkers(int count) {
        for (int i = 0; i < count; i++) {
            Thread worker = new Thread(
                    () -> {
                        while (!php.isClosed()) {
                            try (ScriptRun run = new ScriptRun(php)) {
                                runScript(run);
                            } catch (IOException | InterruptedException e) {
                                // The client has gone, or the connection was empty.
                            }
                        }
                    },
                    "worker");
            worker.start();
        }
    }

    private void runScript(ScriptRun run) throws IOException, InterruptedException {
        started.incrementAndGet();
        String query = run.variables.get("QUERY_STRING");
        if (query.equals("slow")) {
            // The script is slower than the search for a free worker.
            Thread.sleep(3_000);
        }
        int pieces = query.equals("slow") ? 0 : Integer.parseInt(query);
        run.print("Content-Length: " + (long) pieces * piece(0).length() + "\r\n\r\n");
        for (int i = 0; i < pieces; i++) {
            run.print(piece(i));
        }
        run.finish("");
    }

    private RawHttp download(String address, int pieces) throws IOException {
        RawHttp client = begin("GET /?" + pieces, "X-Forwarded-For: " + address);
        clients.add(client);
        return client;
    }

    /** The last row fits into the storage. */
    @ParameterizedTest
    @CsvSource({"0, 400, 5", "20, 400, 5", "20, 40000, 50", "400, 4000, 5", "400, 400, 5"})
    @Tag(Part.TIMING)
    void slowDownloadsOfOneClientCannotKeepAnotherFromAWorker(long mebibytes, int pieces, int downloads)
            throws Exception {
        start(mebibytes * MIB);
        int workers = Math.min(5, downloads);
        startWorkers(workers);
        for (int i = 0; i < downloads; i++) {
            RawHttp client = download("192.0.2.1", pieces);
            assertThat(i >= workers || client.head().status() == 200).isTrue();
        }

        assertThat(download("192.0.2.2", 1).reply().body()).isEqualTo(piece(0));
    }

    @Test
    @Tag(Part.SLOW)
    void onlyTheLargestHolderLosesItsResponsesToAWaitingClient() throws Exception {
        try (CapturedLog log = new CapturedLog()) {
            // Once responses have ended, the worker that they occupied may take any time to become free.
            pool = new PhpWorkers(NEVER, (call, endProbe) -> {
                if (call.request().client().getHostAddress().equals("192.0.2.3")
                        && log.lines("all workers are busy").isEmpty()) {
                    var unused = call.eventLoop().schedule(endProbe, 100, TimeUnit.MILLISECONDS);
                }
            });
            start(8 * MIB);
            startWorkers(2);
            RawHttp largest = download("192.0.2.1", PIECES);
            await().until(() -> temporary.usedBytes() > 5 * MIB);
            RawHttp smaller = download("192.0.2.2", PIECES);
            await().until(() -> started.get() == 2);

            assertThat(download("192.0.2.3", 1).reply().body()).isEqualTo(piece(0));
            readLargeResponse(smaller);
            assertThatThrownBy(() -> readLargeResponse(largest))
                    .isInstanceOfAny(EOFException.class, SocketException.class, AssertionError.class);
        }
    }

    @Test
    @Tag(Part.TIMING)
    void theLargestHolderStillGetsTheAnswerOfARunningScript() throws Exception {
        start(8 * MIB);
        startWorkers(2);
        download("192.0.2.1", PIECES);
        await().until(() -> temporary.usedBytes() > 5 * MIB);

        try (RawHttp running = begin("GET /?slow", "X-Forwarded-For: 192.0.2.1")) {
            await().until(() -> started.get() == 2);
            assertThat(download("192.0.2.2", 1).reply().body()).isEqualTo(piece(0));

            assertThat(running.reply().status()).isEqualTo(200);
        }
    }

    @Test
    @Tag(Part.TIMING)
    void aSlowScriptEndsNoDownloadWhileAWorkerIsFree() throws Exception {
        start(0);
        startWorkers(3);
        RawHttp download = download("192.0.2.1", PIECES);

        try (RawHttp slow = begin("GET /?slow", "X-Forwarded-For: 192.0.2.2")) {
            assertThat(slow.reply().status()).isEqualTo(200);
        }

        readLargeResponse(download);
    }
}
