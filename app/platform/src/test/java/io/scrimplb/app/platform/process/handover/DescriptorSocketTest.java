package io.scrimplb.app.platform.process.handover;

import static io.scrimplb.testing.Patience.NEVER;
import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.unix.FileDescriptor;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.proxy.transport.port.ListenAddress;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Open files and sockets on their way to another process. */
class DescriptorSocketTest {

    @TempDir
    Path directory;

    @BeforeEach
    void needsEpoll() {
        assumeTrue(SocketApi.EPOLL.missing() == null);
    }

    @Test
    void descriptorsArriveInTheirOrder() throws Exception {
        FileDescriptor[] pipe = FileDescriptor.pipe();
        Path to = directory.resolve("to");
        try (DescriptorSocket receiver = DescriptorSocket.listen(to)) {
            CompletableFuture<List<Integer>> receiving = CompletableFuture.supplyAsync(() -> receive(receiver, 2));
            DescriptorSocket.send(to, List.of(pipe[0].intValue(), pipe[1].intValue()), PATIENCE);

            List<Integer> received = receiving.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            ByteBuffer word = ByteBuffer.allocateDirect(1).put((byte) 7).flip();
            new FileDescriptor(received.get(1)).write(word, 0, 1);
            ByteBuffer read = ByteBuffer.allocateDirect(1);
            assertThat(new FileDescriptor(received.get(0)).read(read, 0, 1)).isEqualTo(1);
            assertThat(read.get(0)).isEqualTo((byte) 7);
            for (int descriptor : received) {
                new FileDescriptor(descriptor).close();
            }
        }
        pipe[0].close();
        pipe[1].close();
        assertThat(to).doesNotExist();
    }

    private static List<Integer> receive(DescriptorSocket from, int count) {
        try {
            return from.receive(count, PATIENCE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void aSenderThatEndsTooEarlyIsNoticed() throws Exception {
        Path to = directory.resolve("to");
        try (DescriptorSocket receiver = DescriptorSocket.listen(to)) {
            DescriptorSocket.send(to, List.of(), PATIENCE);

            assertThatThrownBy(() -> receiver.receive(1, NEVER)).hasMessageContaining("only 0 of 1");
        }
    }

    @Test
    void aProcessCopiesMoreDescriptorsThanTheKernelBuffers() throws Exception {
        FileDescriptor[] pipe = FileDescriptor.pipe();
        StateDirectory state = new StateDirectory(directory);
        state.below(HandoverServer.DIRECTORY).hold();
        ListenAddress address = ListenAddress.tcp(new InetSocketAddress(InetAddress.getLoopbackAddress(), 80));
        List<Integer> many = Collections.nCopies(500, pipe[0].intValue());

        HandoverState copy = new HandoverState(Map.of(address, many), List.of(), 0, 0, Set.of()).copy(state);

        assertThat(copy.sockets().get(address)).hasSize(500).doesNotHaveDuplicates();
        for (int descriptor : copy.sockets().get(address)) {
            new FileDescriptor(descriptor).close();
        }
        pipe[0].close();
        pipe[1].close();
    }
}
