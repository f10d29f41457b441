package io.scrimplb.app.platform.process.handover;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.unix.FileDescriptor;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.WakeProgress;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.socket.SocketApi;
import io.scrimplb.testing.Part;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the running process does for a new one, however that one behaves, and the other way round. */
class HandoverTest {
    private static final ListenAddress ADDRESS =
            ListenAddress.tcp(new InetSocketAddress(InetAddress.getLoopbackAddress(), 443));
    private static final String LOCK = "cluster";

    @TempDir
    Path directory;

    private final Queue<String> calls = new ConcurrentLinkedQueue<>();
    private StateDirectory state;
    private FileDescriptor[] pipe;
    private HandoverServer server;
    private Optional<String> obstacle = Optional.empty();
    private final AtomicInteger questionsUntilRelease = new AtomicInteger();

    @BeforeEach
    void start() throws IOException {
        assumeTrue(SocketApi.EPOLL.missing() == null);
        pipe = FileDescriptor.pipe();
        state = new StateDirectory(directory);
        server = open(NEVER);
    }

    private HandoverServer open(Duration startLimit) {
        return HandoverServer.open(state, "1", new Recorded(), startLimit);
    }

    @AfterEach
    void end() throws IOException {
        server.close();
        pipe[0].close();
        pipe[1].close();
    }

    /** Offers one end of a pipe as a listening socket. */
    private final class Recorded implements ReplaceableProcess {
        @Override
        public Optional<String> obstacle() {
            return obstacle;
        }

        @Override
        public boolean isStopping() {
            return false;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public Set<String> held() {
            return questionsUntilRelease.getAndDecrement() > 0 ? Set.of("blog") : Set.of();
        }

        @Override
        public HandoverState offer() {
            return new HandoverState(
                    Map.of(ADDRESS, List.of(pipe[0].intValue())), List.of(new byte[] {1, 2}), 7, 3, Set.of("10.8.0.1"));
        }

        @Override
        public Optional<WakeProgress> wake(String member, String application) {
            return member.equals("web1")
                    ? Optional.of(new WakeProgress(false, Map.of(ADDRESS.address(), application)))
                    : Optional.empty();
        }

        @Override
        public void keep() {
            calls.add("keep");
        }

        @Override
        public void release() {
            calls.add("release");
        }

        @Override
        public DatagramHandover handOver(Set<ListenAddress> served) {
            return DatagramHandover.NONE;
        }

        @Override
        public void replaced(Set<ListenAddress> served) {
            calls.add(served.equals(Set.of(ADDRESS)) ? "replaced" : "replaced at " + served);
        }

        @Override
        public void resume() {
            calls.add("resume");
        }
    }

    private RunningProcess find() throws HandoverException {
        return RunningProcess.find(state, LOCK, "2").orElseThrow();
    }

    /** A new process that does not keep to the protocol. */
    private HandoverConnection stranger() throws IOException {
        return new HandoverConnection(SocketChannel.open(UnixDomainSocketAddress.of(
                state.below(HandoverServer.DIRECTORY).path().resolve(HandoverServer.SOCKET))));
    }

    private void awaitCalls(String... expected) {
        await().untilAsserted(() -> assertThat(calls).containsExactly(expected));
    }

    @Test
    void aReplacedProcessLearnsWhereAnApplicationHasWokenUp() {
        Successor successor = new SuccessorProcess(state);

        assertThat(successor.wake("web1", "blog")).contains(new WakeProgress(false, Map.of(ADDRESS.address(), "blog")));
        assertThat(successor.wake("web2", "blog")).isEmpty();
        server.close();
        assertThat(successor.wake("web1", "blog")).isEmpty();
    }

    @Test
    void theNewProcessGetsTheSocketsBeforeTheOldOneEnds() throws Exception {
        try (RunningProcess running = find()) {
            assertThat(running.wasReady()).isTrue();
            HandoverState inherited = running.takeOver();
            assertThat(inherited.sockets().keySet()).containsExactly(ADDRESS);
            assertThat(inherited.ticketKeys()).containsExactly(new byte[] {1, 2});

            assertThat(inherited.applications()).isEqualTo(7);
            assertThat(inherited.otherMembers()).isEqualTo(3);
            new FileDescriptor(inherited.sockets().get(ADDRESS).get(0)).close();
            awaitCalls("release");

            running.dismiss(Set.of(ADDRESS));
        }
        awaitCalls("release", "replaced");
        // The next one can listen at the same place.
        server.close();
        server = open(NEVER);
        find().close();
    }

    @Test
    void theNewProcessWaitsForAHoldButNotForEver() throws Exception {
        try (RunningProcess running = find()) {
            questionsUntilRelease.set(3);
            running.awaitHolds(NEVER, () -> false);
            assertThat(questionsUntilRelease.get()).isNegative();

            questionsUntilRelease.set(Integer.MAX_VALUE);
            running.awaitHolds(Duration.ofMillis(50), () -> false);
            assertThat(calls).isEmpty();

            new FileDescriptor(running.takeOver().sockets().get(ADDRESS).get(0)).close();
            running.dismiss(Set.of(ADDRESS));
        }
        awaitCalls("release", "replaced");
    }

    @Test
    void aNewProcessThatEndsBeforeItHasTheSocketsChangesNothing() throws Exception {
        find().close();

        awaitReplaceable();
        assertThat(calls).isEmpty();
    }

    @Test
    void theOldProcessKeepsItsSocketsForItselfIfTheNewOneDiesWithThem() throws Exception {
        try (HandoverConnection connection = stranger();
                DescriptorSocket receiver = DescriptorSocket.listen(
                        state.below(HandoverServer.DIRECTORY).path().resolve("to"))) {
            connection.send("hello", Json.object().put("protocol", 1));
            connection.receive("welcome", PATIENCE);
            connection.send("sockets", Json.object().put("to", "to"));
            HandoverState inherited = HandoverState.receive(
                    connection.receive("sockets", HandoverMessages.Sockets.class, PATIENCE), receiver);
            new FileDescriptor(inherited.sockets().get(ADDRESS).get(0)).close();
        }
        awaitCalls("keep");
    }

    @Test
    void anOldProcessThatStallsIsReplacedWhenItGoesOn() throws Exception {
        try (RunningProcess running = find()) {
            HandoverState inherited = running.takeOver();
            new FileDescriptor(inherited.sockets().get(ADDRESS).get(0)).close();
            assertThat(running.hasEnded()).isFalse();
            // While another thread has this lock, the server cannot answer.
            synchronized (server) {
                running.dismiss(Set.of(ADDRESS), Duration.ofMillis(50));
            }
        }
        awaitCalls("release", "replaced");
    }

    @Test
    @Tag(Part.SLOW)
    void aProcessCanBeReplacedAsSoonAsTheOneBeforeItHasEnded() {
        HandoverServer hanging = server;
        server = open(NEVER);

        hanging.close();

        awaitReplaceable();
    }

    @Test
    void theNewProcessNoticesThatTheOldOneDies() throws Exception {
        try (ServerSocketChannel old = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.close();
            Path socket = state.below(HandoverServer.DIRECTORY).path().resolve(HandoverServer.SOCKET);
            old.bind(UnixDomainSocketAddress.of(socket));
            try (HandoverConnection connection = stranger();
                    SocketChannel accepted = old.accept()) {
                assertThat(connection.isOpen()).isTrue();
                accepted.write(ByteBuffer.wrap("{\"type\":\"released\"}\n".getBytes(StandardCharsets.UTF_8)));
                assertThat(connection.isOpen()).isTrue();
                connection.receive("released", PATIENCE);
                accepted.close();
                await().until(() -> !connection.isOpen());
            }
        }
    }

    @Test
    void ifTheNewProcessDiesAfterTheReleaseTheOldOneTakesEverythingBack() throws Exception {
        try (RunningProcess running = find()) {
            running.takeOver();
        }
        awaitCalls("release", "resume");
        awaitReplaceable();
    }

    /** The running process needs a moment to notice the end of the last new one. */
    private void awaitReplaceable() {
        await().ignoreExceptions().until(() -> {
            find().close();
            return true;
        });
    }

    @Test
    void aNewProcessThatHangsWithThePortsIsEnded() throws Exception {
        server.close();
        server = open(Duration.ofMillis(100));
        Process hanging = new ProcessBuilder("sleep", String.valueOf(PATIENCE.toSeconds())).start();
        try (HandoverConnection connection = stranger();
                DescriptorSocket receiver = DescriptorSocket.listen(
                        state.below(HandoverServer.DIRECTORY).path().resolve("to"))) {
            connection.send(
                    "hello",
                    Json.object().put("protocol", 1).put("version", "2").put("pid", hanging.pid()));
            connection.receive("welcome", PATIENCE);
            connection.send("sockets", Json.object().put("to", "to"));
            HandoverState.receive(connection.receive("sockets", HandoverMessages.Sockets.class, PATIENCE), receiver);
            connection.send("release", Json.object());
            connection.receive("released", PATIENCE);

            assertThatThrownBy(() -> connection.receive("goodbye", PATIENCE))
                    .hasMessage("the running process continues to serve");
        }
        awaitCalls("release", "resume");
        assertThat(hanging.waitFor()).isNotZero();
    }

    @Test
    void onlyOneNewProcessAtATimeIsServed() throws Exception {
        try (RunningProcess first = find()) {
            assertThatThrownBy(this::find).hasMessage("another process is about to replace the running process");
            first.abort("enough");
        }
    }

    @Test
    void aProcessThatCannotBeReplacedSaysWhy() {
        obstacle = Optional.of("it is stopping");

        assertThatThrownBy(this::find).hasMessage("it is stopping");
    }

    @Test
    void aNewProcessWithAnotherProtocolIsRefused() throws Exception {
        try (HandoverConnection connection = stranger()) {
            connection.send("hello", Json.object().put("protocol", 2).put("a field", "of the future"));

            assertThatThrownBy(() -> connection.receive("welcome", PATIENCE))
                    .hasMessage("version 1 cannot be replaced by the new version without a restart");
        }
        assertThat(calls).isEmpty();
    }

    @Test
    void aProcessThatKnowsNoHandoverIsFoundByItsLock() throws Exception {
        server.close();
        assertThat(RunningProcess.find(state, LOCK, "2")).isEmpty();
        StateDirectory locked = state.below(LOCK).forThisProcessAlone();
        locked.hold();

        assertThatThrownBy(() -> RunningProcess.find(state, LOCK, "2", Duration.ofMillis(50)))
                .hasMessageContaining("does not accept replacement requests");
        locked.close();
    }

    @Test
    void aProcessOfAnotherUserIsRefused() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can give a file to another user");
        Path socket = state.below(HandoverServer.DIRECTORY).path().resolve(HandoverServer.SOCKET);
        // The owner of the socket is the user of the running process.
        Files.setOwner(
                socket, socket.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody"));

        assertThatThrownBy(this::find)
                .hasMessage("the running process belongs to another user; run the new process as that user");
        assertThat(calls).isEmpty();
    }

    @Test
    void theDirectoryIsClosedToOtherUsers() throws Exception {
        Path place = state.below(HandoverServer.DIRECTORY).path();

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(place)))
                .isEqualTo("rwx------");
    }
}
