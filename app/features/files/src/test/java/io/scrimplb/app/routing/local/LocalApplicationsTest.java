package io.scrimplb.app.routing.local;

import static io.scrimplb.app.routing.local.RawHttp.ask;
import static io.scrimplb.testing.Patience.NEVER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.Application;
import io.scrimplb.app.model.application.LocalTarget;
import io.scrimplb.app.model.application.SiteRules;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.testing.CapturedLog;
import io.scrimplb.testing.Part;
import java.io.EOFException;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LocalApplicationsTest {

    @TempDir
    Path directory;

    private volatile LocalApplications.Admission admission = (from, to) -> true;

    private final LocalApplications local = new LocalApplications(
            Optional.of((from, to) -> admission.admits(from, to)), Optional.empty(), TestSite::servers, NEVER);

    @AfterEach
    void close() {
        local.close();
    }

    private LocalTarget files(String name) throws IOException {
        Path root = Files.createDirectories(directory.resolve(name));
        Files.writeString(root.resolve("index.html"), name);
        return new LocalTarget.Directory(
                root,
                List.of("index.html"),
                Optional.empty(),
                false,
                Optional.empty(),
                AllowedDirs.ANY,
                SiteRules.NONE);
    }

    @Test
    void aBuildWithoutThisModuleSaysWhyItServesNoDirectory() throws IOException {
        var reduced = new LocalApplications(Optional.empty(), Optional.empty(), state -> DirectoryServers.NONE);
        try {
            TestSite.serve(reduced, Map.of("site", files("site")));

            await().untilAsserted(() -> assertThat(reduced.problems())
                    .extracting(Problem::message)
                    .singleElement()
                    .asString()
                    .contains("built without the 'files' module"));
        } finally {
            reduced.close();
        }
    }

    private LocalTarget socket() {
        return new LocalTarget.UnixSocket(directory.resolve("s"), AllowedDirs.ANY);
    }

    private ServerSocketChannel listen() throws IOException {
        return ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(directory.resolve("s")));
    }

    @Test
    void aPortStaysWithItsTargetAndTheOldOneServesForAWhile() throws IOException {
        int first = TestSite.serve(local, Map.of("a", files("one"))).get("a");
        assertThat(TestSite.serve(local, Map.of("a", files("one"), "b", files("other"))))
                .containsEntry("a", first);

        int second = TestSite.serve(local, Map.of("a", files("two"))).get("a");

        assertThat(ask(second, "GET /").body()).isEqualTo("two");
        assertThat(second).isNotEqualTo(first);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag(Part.SLOW)
    void aMissingSocketIsNoProblemUntilTheHoldEnds(boolean php) throws IOException {
        Files.writeString(directory.resolve("index.php"), "");
        LocalTarget target = php
                ? new LocalTarget.Directory(
                        directory,
                        List.of("index.php"),
                        Optional.empty(),
                        false,
                        Optional.of(LocalTarget.Php.at(UnixDomainSocketAddress.of(directory.resolve("s")))),
                        AllowedDirs.ANY,
                        SiteRules.NONE)
                : socket();
        try (CapturedLog log = new CapturedLog()) {
            local.hold(Set.of("held"));
            int port = TestSite.serve(local, Map.of("held", target)).get("held");
            if (php) {
                assertThat(ask(port, "GET /").status()).isEqualTo(502);
                assertThat(local.failing()).isEmpty();
            } else {
                await().untilAsserted(() -> assertThatThrownBy(() -> new Socket("127.0.0.1", port).close())
                        .isInstanceOf(ConnectException.class));
            }
            assertThat(local.problems()).isEmpty();
            assertThat(log.lines("application held")).isEmpty();

            local.hold(Set.of());

            await().until(() -> !log.lines("application held").isEmpty());
            assertThat(local.problems()).hasSize(1);
        }
    }

    @Test
    void aConnectionIsServedOnlyOnceItIsAdmitted() throws IOException {
        int port = TestSite.serve(local, Map.of("a", files("one"))).get("a");
        AtomicInteger questions = new AtomicInteger();
        admission = (from, to) -> questions.incrementAndGet() > 3;
        assertThat(ask(port, "GET /").body()).isEqualTo("one");

        admission = (from, to) -> false;

        assertThatThrownBy(() -> ask(port, "GET /")).isInstanceOfAny(EOFException.class, SocketException.class);
    }

    @Test
    void aSocketGetsAllBytesAndEitherSideMayEndFirst() throws Exception {
        byte[] data = new byte[5 << 20];
        new Random(1).nextBytes(data);
        try (ServerSocketChannel application = listen();
                Socket client = new Socket(
                        "127.0.0.1",
                        TestSite.serve(local, Map.of("a", socket())).get("a"));
                SocketChannel accepted = application.accept()) {
            CompletableFuture<?> echo = Worker.callOnce("echo", () -> {
                Channels.newOutputStream(accepted)
                        .write(Channels.newInputStream(accepted).readAllBytes());
                return accepted.shutdownOutput();
            });

            client.getOutputStream().write(data);
            client.shutdownOutput();

            assertThat(client.getInputStream().readAllBytes()).isEqualTo(data);
            echo.get();
        }
    }

    @Test
    void thePortOfASocketRefusesConnectionsWhileNothingListensThere() throws IOException {
        int port = TestSite.serve(local, Map.of("a", socket())).get("a");

        await().until(() -> refuses(port));
        assertThat(local.problems())
                .singleElement()
                .extracting(Problem::message)
                .asString()
                .contains("unix:" + directory.resolve("s"));

        try (ServerSocketChannel application = listen()) {
            await().until(() -> !refuses(port) && local.problems().isEmpty());
        }
        // The file of the socket is still there.
        await().until(() -> refuses(port));
    }

    @Test
    void nobodyCanTakeThePortWhileItsApplicationHasStopped() throws IOException {
        int port = TestSite.serve(local, Map.of("a", socket())).get("a");
        await().until(() -> refuses(port));

        try (ServerSocket thief = new ServerSocket()) {
            thief.setReuseAddress(true);
            assertThatThrownBy(() -> thief.bind(new InetSocketAddress("127.0.0.1", port)))
                    .isInstanceOf(BindException.class);
        }
    }

    @Test
    @Tag(Part.SLOW)
    void anApplicationFailsWhileItsDirectoryOrSocketIsMissing() throws IOException {
        LocalTarget site = files("site");
        Path moved = Files.move(directory.resolve("site"), directory.resolve("moved"));
        TestSite.serve(local, Map.of("site", site, "api", socket(), "fine", files("fine")));

        await().until(() -> local.failing().stream()
                .map(Application::nameIn)
                .sorted()
                .toList()
                .equals(List.of("api", "site")));

        Files.move(moved, directory.resolve("site"));
        try (ServerSocketChannel application = listen()) {
            await().until(() -> local.failing().isEmpty());
        }
    }

    @Test
    void aBackendWithTunnelsAdmitsLoadBalancersOnlyAtPrivateAddresses() throws IOException {
        InetAddress balancer = InetAddress.getByName("192.0.2.101");
        InetAddress open = InetAddress.getByName("192.0.2.7");
        LoadBalancerAddresses balancers = new LoadBalancerAddresses(Instant::now);
        balancers.follow(Set.of(balancer));

        assertThat(balancers.admits(balancer, open, false)).isTrue();
        assertThat(balancers.admits(balancer, open, true)).isFalse();
        assertThat(balancers.admits(balancer, InetAddress.getByName("10.0.0.7"), true))
                .isTrue();
    }

    private static boolean refuses(int port) throws IOException {
        try (Socket client = new Socket("127.0.0.1", port)) {
            return false;
        } catch (SocketException refusedOrReset) {
            return refusedOrReset instanceof ConnectException;
        }
    }

    @Test
    void aLinkToASocketOutsideTheAllowedDirectoriesIsNotFollowed() throws IOException {
        Path allowed = Files.createDirectory(directory.resolve("allowed"));
        Path link = Files.createSymbolicLink(allowed.resolve("s"), directory.resolve("s"));
        try (ServerSocketChannel foreign = listen()) {
            int port = TestSite.serve(
                            local, Map.of("a", new LocalTarget.UnixSocket(link, AllowedDirs.of(List.of(allowed)))))
                    .get("a");

            await().until(() -> refuses(port));
            foreign.configureBlocking(false);
            assertThat(foreign.accept()).isNull();
        }
    }

    @Test
    void aDeploymentBesideAnAllowedSocketLosesNoConnection() throws IOException {
        Path run = Files.createDirectory(directory.resolve("run"));
        try (ServerSocketChannel application = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            application.bind(UnixDomainSocketAddress.of(run.resolve("s")), 1_000);
            var unused = Worker.callOnce("application", () -> greet(application));
            int port = TestSite.serve(
                            local,
                            Map.of(
                                    "a",
                                    new LocalTarget.UnixSocket(run.resolve("s"), AllowedDirs.of(List.of(directory)))))
                    .get("a");

            for (int i = 0; i < 3; i++) {
                Files.createFile(run.resolve("file" + i));
                Files.createFile(directory.resolve("file" + i));
                try (RawHttp client = new RawHttp(port)) {
                    assertThat(client.bytes(5)).isEqualTo("hello");
                }
            }
        }
    }

    private static boolean greet(ServerSocketChannel application) {
        while (application.isOpen()) {
            try (SocketChannel accepted = application.accept()) {
                accepted.write(ISO_8859_1.encode("hello"));
            } catch (IOException ignored) {
                // The relay has closed a connection that it did not trust.
            }
        }
        return true;
    }

    private static List<Channel> connections(int count) {
        return Stream.<Channel>generate(() -> new EmbeddedChannel() {
                    @Override
                    protected SocketAddress remoteAddress0() {
                        return new InetSocketAddress("192.0.2.1", 1);
                    }

                    @Override
                    protected SocketAddress localAddress0() {
                        return new InetSocketAddress("192.0.2.2", 1);
                    }
                })
                .limit(count)
                .toList();
    }

    @Test
    void anApplicationThatIsFloodedLeavesConnectionsToTheOthers() {
        Gate gate = new Gate((from, to) -> true, 100);
        List<String> served = new ArrayList<>();

        connections(200).forEach(connection -> gate.enter("flooded", connection, () -> served.add("flooded")));
        connections(10).forEach(connection -> gate.enter("other", connection, () -> served.add("other")));

        assertThat(served).filteredOn("other"::equals).hasSize(10);
    }

    @Test
    void connectionsBeyondTheLimitAreClosedUntilOneEnds() {
        Gate gate = new Gate((from, to) -> true, 1);
        List<Channel> served = new ArrayList<>();
        List<Channel> all = connections(3);
        IntConsumer enter = i -> gate.enter("a", all.get(i), () -> served.add(all.get(i)));

        enter.accept(0);
        enter.accept(1);
        var unused = all.get(0).close();
        enter.accept(2);

        assertThat(served).containsExactly(all.get(0), all.get(2));
        assertThat(all.get(1).isOpen()).isFalse();
        assertThat(gate.problem()).isPresent();
    }

    @Test
    void aLoadBalancerIsAdmittedForAWhileAfterItHasLeftAndThisMachineOnlyIfOneRunsOnIt() throws IOException {
        InetAddress first = InetAddress.getByName("192.0.2.101");
        InetAddress other = InetAddress.getByName("192.0.2.102");
        InetAddress own = InetAddress.getByName("127.0.0.1");
        AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
        LoadBalancerAddresses balancers = new LoadBalancerAddresses(now::get);
        Supplier<List<InetAddress>> admitted = () -> Stream.of(first, other, own)
                .filter(from -> balancers.admits(from, own, false))
                .toList();

        balancers.follow(Set.of(first));
        assertThat(admitted.get()).containsExactly(first);
        balancers.follow(Set.of(other));
        assertThat(admitted.get()).containsExactly(first, other);
        balancers.follow(Set.of());
        now.set(Instant.EPOCH.plusSeconds(600));
        assertThat(admitted.get()).containsExactly(first, other);
        now.set(Instant.EPOCH.plusSeconds(601));
        assertThat(admitted.get()).containsExactly(other);
        balancers.follow(Set.of(InetAddress.getByName("127.0.0.5")));
        assertThat(admitted.get()).containsExactly(other, own);
    }
}
