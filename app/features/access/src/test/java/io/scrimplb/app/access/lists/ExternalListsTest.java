package io.scrimplb.app.access.lists;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.platform.peers.Peers;
import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IpLiteral;
import io.scrimplb.proxy.filter.ClientRates;
import io.scrimplb.proxy.filter.FilterChain;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.DenySpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.testing.Patience;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExternalListsTest {
    private static final Duration FILE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration SAVED_COPY_DELAY = Duration.ofSeconds(5);
    private static final long HEAP_BYTES = 1000;

    @TempDir
    Path directory;

    private ManualWorker timer;
    private final Map<String, String> dns = new ConcurrentHashMap<>();
    private final Set<String> asked = ConcurrentHashMap.newKeySet();
    private final Semaphore slowServer = new Semaphore(0);
    private final Queue<Thread> updates = new ConcurrentLinkedQueue<>();
    private volatile long reserved;
    private volatile boolean updatesHang;
    private volatile Runnable onChange = () -> {};
    private ExternalLists lists;
    private ProxySpec bound = ProxySpec.empty();

    @BeforeEach
    void open() {
        timer = new ManualWorker();
        lists = new ExternalLists(
                timer,
                this::start,
                this::resolve,
                new StateDirectory(directory.resolve("state")),
                () -> AllowedDirs.unrestricted(List.of(directory)),
                new ListExchange(new Peers(), timer),
                HEAP_BYTES,
                bytes -> {
                    reserved = bytes;
                    onChange.run();
                });
    }

    @AfterEach
    void close() throws InterruptedException {
        lists.close();
        slowServer.release(100);
        joinUpdates();
    }

    @Test
    void theLastGoodListsSurviveARestartUntilNoFilterNamesThem() throws Exception {
        dns.put("home.test", "10.0.0.2");
        var filter = new DenySpec(List.of(write("10.0.0.1"), "home.test"));
        bind(filter);
        close();
        dns.clear();
        write("");
        open();
        bind(filter);

        assertThat(admitted("10.0.0.1", "10.0.0.2", "10.0.0.3")).containsExactly("10.0.0.3");
        assertThat(lists.problems()).hasSize(2);
        bind();
        poll(30);
        assertThat(directory.resolve("state")).isEmptyDirectory();
    }

    @Test
    void aFileIsLoadedOnceAndBeforeItsFiltersTakeEffect() throws Exception {
        String file = write("\ufeff# comment\r\n\r\n 10.0.0.0/8 ; reason\r\nfd00::/8");
        bind(new AllowSpec(List.of(file)), new DenySpec(List.of(file)));

        assertThat(admitted("10.1.1.1", "fd00::1", "11.0.0.1")).containsExactly("10.1.1.1", "fd00::1");
        assertThat(reserved).isEqualTo(5 + 17);
        bind();
        assertThat(reserved).isZero();
    }

    @Test
    void aFileIsNotReadWhileItKeepsChanging() throws Exception {
        bind(new AllowSpec(List.of(write("10.0.0.1\n"))));
        for (int lines = 2; lines < 5; lines++) {
            write("10.0.0.2\n".repeat(lines));
            poll(1);
            assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
        }
        poll(1);
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
    }

    @ParameterizedTest
    @CsvSource({
        "emptied, is empty",
        "blank, is empty",
        "invalid, Line 2",
        "cut, middle of line 1",
        "deleted, cannot be read",
        "pipe, not a regular file",
        "huge, 64 MiB",
        "endless, Line 1",
        "many, raise limits.memory"
    })
    void theLastGoodListSurvivesABadFile(String damage, String reason) throws Exception {
        bind(new DenySpec(List.of(write("10.0.0.1\n"))));
        Path file = directory.resolve("list");
        Files.delete(file);
        switch (damage) {
            case "emptied" -> write("");
            case "blank" -> write("\n");
            case "invalid" -> write("10.0.0.3\nsecret\n");
            case "cut" -> write("10.0.0.0/2");
            case "endless" -> write("secret".repeat(1000));
            case "many" -> write("10.0.0.2\n".repeat(201));
            case "pipe" -> new ProcessBuilder("mkfifo", file.toString()).start().waitFor();
            case "huge" -> {
                try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
                    sparse.setLength(ListFile.MAX_BYTES + 1);
                }
            }
            default -> assertThat(file).doesNotExist();
        }
        poll(2);

        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
        assertThat(lists.problems().toString()).contains(reason, "stay in use").doesNotContain("secret");

        Files.deleteIfExists(file);
        write("# empty\n");
        poll(2);
        assertThat(admitted("10.0.0.1")).isNotEmpty();
        assertThat(lists.problems()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"emptied", "blank", "invalid", "deleted", "directory", "UTF-16", "many"})
    void anAddressThatIsNoLongerInTheFileIsNoLongerAllowed(String damage) throws Exception {
        var filter = new AllowSpec(List.of(write("10.0.0.1\n"), "10.0.0.9"));
        bind(filter);
        Path file = directory.resolve("list");
        Files.delete(file);
        switch (damage) {
            case "emptied" -> write("");
            case "blank" -> write(" \r\n");
            case "invalid" -> write("// 10.0.0.1\n");
            case "directory" -> Files.createDirectory(file);
            case "UTF-16" -> Files.writeString(file, "10.0.0.2\n", StandardCharsets.UTF_16);
            case "many" -> write("10.0.0.2\n".repeat(201));
            default -> assertThat(file).doesNotExist();
        }
        poll(2);
        assertThat(admitted("10.0.0.1", "10.0.0.9")).containsExactly("10.0.0.9");
        assertThat(lists.problems()).hasSize(1);

        close();
        open();
        bind(filter);
        assertThat(admitted("10.0.0.1", "10.0.0.9")).as("after a restart").containsExactly("10.0.0.9");

        Files.deleteIfExists(file);
        write("10.0.0.1\n");
        poll(2);
        assertThat(admitted("10.0.0.1")).isNotEmpty();
        assertThat(lists.problems()).isEmpty();
    }

    @Test
    void aMistakeInADenyListDiscardsNoOldAndNoNewAddress() throws Exception {
        bind(new DenySpec(List.of(write("10.0.0.1\n"))));

        write("10.0.0.2\n10.0.0.3,\n");
        poll(2);

        assertThat(admitted("10.0.0.1", "10.0.0.2", "10.0.0.4")).containsExactly("10.0.0.4");
    }

    @Test
    void aMistakeInAnAllowListLocksOutNobodyWhoIsStillListed() throws Exception {
        var filter = new AllowSpec(List.of(write("10.0.0.1\n10.0.0.2\n")));
        bind(filter);

        write("10.0.0.x\r10.0.0.1\r10.0.0.0/2");
        poll(2);
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
        assertThat(lists.problems().toString()).contains("Line 1");

        close();
        open();
        bind(filter);
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anAllowListThatIsBeingReplacedLocksOutNobody(boolean isDeletedFirst) throws Exception {
        bind(new AllowSpec(List.of(write("10.0.0.1\n"))));
        joinUpdates();

        write("");
        if (isDeletedFirst) {
            Files.delete(directory.resolve("list"));
        }
        poll(1);
        assertThat(admitted("10.0.0.1")).isNotEmpty();

        write("10.0.0.1\n10.0.0.2\n");
        poll(1);
        assertThat(admitted("10.0.0.1")).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "UTF-16, '10.0.0.1', UTF-16",
        "UTF-16LE, '# office;10.0.0.1', UTF-16",
        "UTF-8, '10.0.0.1;10.0.0.2\u00a0;', 'Line 2 is not an address or a network, and contains a no-break space'",
        "windows-1252, '# Büro;10.0.0.1–10.0.0.9', Line 2"
    })
    void theMessageAboutAFileNamesTheCause(String encoding, String lines, String cause) throws Exception {
        Path file = Files.writeString(directory.resolve("list"), lines.replace(';', '\r'), Charset.forName(encoding));
        bind(new DenySpec(List.of("file:" + file)));

        assertThat(admitted("10.0.0.1")).isEmpty();
        assertThat(lists.problems().toString()).contains(cause);
    }

    @Test
    void aFileHasALimitedNumberOfNetworks() throws Exception {
        write("1.1.1.1\n".repeat(ListFile.MAX_NETWORKS + 1));

        assertThatThrownBy(() -> ListFile.read(directory.resolve("list"), Long.MAX_VALUE))
                .hasMessageContaining("more than 500000");
    }

    @ParameterizedTest
    @ValueSource(strings = {"file:/no/such/list", "missing.test"})
    void withoutAGoodListBothFiltersFailClosed(String entry) {
        bind(new DenySpec(List.of(entry)));
        assertThat(admitted("10.0.0.1")).isEmpty();

        bind(new AllowSpec(List.of(entry, "10.0.0.1")));
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
        assertThat(lists.problems()).hasSize(1);
    }

    @Test
    void aHostNameFollowsItsAddressAndSurvivesAFailedLookup() throws Exception {
        dns.put("home.test", "10.0.0.1");
        bind(new AllowSpec(List.of("home.test")));
        dns.clear();
        poll(2);
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
        assertThat(lists.problems()).hasSize(1);

        dns.put("home.test", "10.0.0.2");
        poll(5);
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
        assertThat(lists.problems()).isEmpty();
    }

    @Test
    void aHostNameThatKeepsFailingAdmitsNobodyUntilItResolvesAgain() throws Exception {
        dns.put("home.test", "10.0.0.1");
        bind(new AllowSpec(List.of("home.test", "10.0.0.3")));
        dns.clear();
        poll(5);
        assertThat(admitted("10.0.0.1", "10.0.0.3")).containsExactly("10.0.0.3");

        dns.put("home.test", "10.0.0.1");
        poll(3);
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
        assertThat(lists.problems()).isEmpty();
    }

    @Test
    void aRestartDoesNotReadmitTheAddressOfADeletedHostName() throws Exception {
        dns.put("home.test", "10.0.0.1");
        bind(new AllowSpec(List.of("home.test")));
        close();
        dns.clear();
        open();
        bind(new AllowSpec(List.of("home.test")));

        assertThat(admitted("10.0.0.1")).isEmpty();
    }

    @Test
    void aHostNameThatKeepsFailingStaysDenied() throws Exception {
        dns.put("home.test", "10.0.0.1");
        bind(new DenySpec(List.of("home.test")));
        dns.clear();
        poll(5);

        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
    }

    @Test
    void aHostNameIsLookedUpEveryTenSeconds() throws Exception {
        dns.put("home.test", "10.0.0.1");
        bind(new AllowSpec(List.of("home.test")));
        joinUpdates();
        dns.put("home.test", "10.0.0.2");

        timer.advance(Duration.ofSeconds(9));
        joinUpdates();
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");

        timer.advance(Duration.ofSeconds(2));
        joinUpdates();
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
    }

    @Test
    void theSavedCopyIsTheListThatWasLoaded() throws Exception {
        var filter = new DenySpec(List.of(write("10.0.0.0/24\nfd00::1\n::1\n")));
        onChange = () -> directory.resolve("list").toFile().delete();
        bind(filter);
        close();
        open();
        bind(filter);

        assertThat(admitted("10.0.0.9", "10.0.1.0", "fd00::1", "fd00::2", "::1"))
                .containsExactly("10.0.1.0", "fd00::2");
    }

    @Test
    void aReplacedFileStaysInForceForRequestsThatHaveAlreadyBegun() throws Exception {
        bind(new AllowSpec(List.of(write("10.0.0.1"))));
        ProxySpec previous = bound;
        bindWithoutWaiting(new AllowSpec(List.of("slow.test")));
        timer.advance(Duration.ofSeconds(9));
        bound = previous;
        assertThat(admitted("10.0.0.1")).isNotEmpty();

        timer.advance(Duration.ofSeconds(1));
        assertThat(admitted("10.0.0.1")).isEmpty();
    }

    @Test
    void aSymbolicLinkMustStayWithinTheAllowedDirectories(@TempDir Path outside) throws Exception {
        write("10.0.0.1");
        Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("list"));
        bind(new AllowSpec(List.of("file:" + link)));
        Files.delete(link);
        Files.createSymbolicLink(link, Files.writeString(outside.resolve("private"), "10.0.0.2"));
        poll(2);

        assertThat(admitted("10.0.0.1", "10.0.0.2")).isEmpty();
        assertThat(lists.problems().toString()).contains("outside allowed-dirs");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lists", "lists/list"})
    void aSymbolicLinkThatAppearsAfterTheCheckIsNotFollowed(String replaced, @TempDir Path outside) throws Exception {
        for (Path root : List.of(directory, outside)) {
            Files.writeString(Files.createDirectory(root.resolve("lists")).resolve("list"), "10.0.0.1");
        }
        var checked = ListFile.check(directory.resolve("lists/list"), AllowedDirs.unrestricted(List.of(directory)));
        assertThat(checked.read(HEAP_BYTES).size()).isOne();
        Files.move(directory.resolve(replaced), directory.resolve("moved"));
        Files.createSymbolicLink(directory.resolve(replaced), outside.resolve(replaced));

        assertThatThrownBy(() -> checked.read(HEAP_BYTES)).isInstanceOf(IOException.class);
    }

    @Test
    void onlyClientsThatDependOnASlowListWaitAndTheyAreRefusedInTheEnd() {
        bindWithoutWaiting(new AllowSpec(List.of("slow.test", "10.0.0.1")));
        assertThat(waits("10.0.0.1")).isFalse();
        assertThat(waits("10.0.0.2")).isTrue();
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");

        timer.advance(Duration.ofSeconds(3));
        assertThat(waits("10.0.0.2")).isFalse();
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
    }

    @Test
    void allowedDirsMayNameTheFileItself() throws Exception {
        Path file = Files.writeString(directory.resolve("list"), "10.0.0.1");
        var checked = ListFile.check(file, AllowedDirs.unrestricted(List.of(file)));

        assertThat(checked.read(HEAP_BYTES).size()).isOne();
    }

    @Test
    void aFileThatHangsDoesNotDelayAnotherFile() throws Exception {
        var hanging = new DenySpec(List.of("file:/hanging"));
        updatesHang = true;
        bindWithoutWaiting(hanging);
        updatesHang = false;
        bindWithoutWaiting(new AllowSpec(List.of(write("10.0.0.1"))), hanging);
        joinUpdates();

        assertThat(admitted("10.0.0.1")).isNotEmpty();
    }

    @Test
    void aBlockedReadDelaysNeitherAnotherFileNorItsOwnSavedCopy() throws Exception {
        var blocked = new DenySpec(List.of(write("10.0.0.1")));
        var other = new AllowSpec(List.of("file:" + Files.writeString(directory.resolve("other"), "10.0.0.3")));
        bind(blocked);
        close();
        write("10.0.0.2");
        open();
        // Opening a file blocks while another process holds a lease on it.
        String holdLease = """
                import fcntl, signal, sys
                signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
                file = open('list')
                fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
                print('leased')
                signal.sigwait([signal.SIGIO])
                print('blocked')
                sys.stdin.read()
                """;
        Process holder = new ProcessBuilder("env", "python3", "-uc", holdLease)
                .directory(directory.toFile())
                .start();
        try {
            assumeTrue("leased".equals(holder.inputReader().readLine()), "needs Python and file leases");
            bindWithoutWaiting(blocked);
            assertThat(holder.inputReader().readLine()).isEqualTo("blocked");
            bindWithoutWaiting(other, blocked);
            await().atMost(Patience.PATIENCE).until(() -> !admitted("10.0.0.3").isEmpty());

            bindWithoutWaiting(blocked);
            timer.advance(SAVED_COPY_DELAY);
            await().atMost(Patience.PATIENCE).until(() -> !waits("10.0.0.1"));
            assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
        } finally {
            holder.destroy();
        }
        joinUpdates();
        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.1");
    }

    @Test
    void filesThatAreReadTogetherShareTheMemoryLimit() throws Exception {
        List<String> addresses =
                IntStream.range(0, 150).mapToObj(i -> "10.0.0." + i).toList();
        bind(new AllowSpec(List.of(
                "file:" + Files.write(directory.resolve("first"), addresses),
                "file:" + Files.write(directory.resolve("second"), addresses))));

        assertThat(reserved).isEqualTo(150 * 5);
        assertThat(lists.problems()).singleElement().asString().contains("raise limits.memory");
    }

    @Test
    void aFileThatNeverStopsChangingIsReported() throws Exception {
        bind(new DenySpec(List.of(write("10.0.0.1\n"))));
        for (int lines = 2; lines < 20; lines++) {
            write("10.0.0.2\n".repeat(lines));
            poll(1);
        }
        assertThat(lists.problems().toString()).contains("keeps changing");
        poll(2);
        assertThat(lists.problems()).isEmpty();
    }

    @Test
    void aCarriageReturnEndsAComment() throws Exception {
        bind(new DenySpec(List.of(write("# blocked\r10.0.0.1\r"))));

        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
    }

    @Test
    void theSavedCopySurvivesAShortAbsenceOfItsApplication() throws Exception {
        var filter = new DenySpec(List.of(write("10.0.0.1")));
        bind(filter);
        write("broken");
        poll(11);
        bind();
        poll(2);
        bind(filter);

        assertThat(admitted("10.0.0.1", "10.0.0.2")).containsExactly("10.0.0.2");
    }

    private String write(String text) throws IOException {
        return "file:" + Files.writeString(directory.resolve("list"), text);
    }

    private void bind(FilterSpec... filters) {
        bindWithoutWaiting(filters);
        await().atMost(Patience.PATIENCE)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> lists.pending().isEmpty());
    }

    private boolean waits(String client) {
        return FilterChain.compile(bound.upstreams().get(0).filters(), null, new ClientRates())
                .awaitsList(IpLiteral.parse(client).orElseThrow(), "");
    }

    /** Gives each filter to an application of its own. */
    private void bindWithoutWaiting(FilterSpec... filters) {
        bound = lists.bind(ProxySpec.of(
                List.of(),
                List.of(),
                IntStream.range(0, filters.length)
                        .mapToObj(i -> UpstreamSpec.local("app" + i, filters[i]))
                        .toList()));
    }

    /** Returns the clients that the first application admits. */
    private List<String> admitted(String... clients) {
        FilterChain chain = FilterChain.compile(bound.upstreams().get(0).filters(), null, new ClientRates());
        return Stream.of(clients)
                .filter(client -> chain.admits(IpLiteral.parse(client).orElseThrow(), ""))
                .toList();
    }

    private void poll(int times) throws InterruptedException {
        for (int i = 0; i < times; i++) {
            joinUpdates();
            timer.advance(FILE_INTERVAL);
        }
        joinUpdates();
    }

    private void joinUpdates() throws InterruptedException {
        while (!updates.isEmpty()) {
            updates.remove().join();
        }
    }

    private void start(Runnable update) {
        Thread thread = new Thread(updatesHang ? () -> {} : update);
        thread.start();
        updates.add(thread);
    }

    private InetAddress[] resolve(String host) throws UnknownHostException {
        asked.add(host);
        if (host.startsWith("slow")) {
            slowServer.acquireUninterruptibly();
        }
        return InetAddress.getAllByName(Optional.ofNullable(dns.get(host)).orElseThrow(UnknownHostException::new));
    }
}
