package io.scrimplb.app.platform.process.handover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What systemd hears. */
class ServiceManagerTest {
    @TempDir
    Path directory;

    @Test
    void theServiceManagerLearnsTheMainProcess() throws Exception {
        assumeTrue(SocketApi.EPOLL.missing() == null);
        String path = directory.resolve("notify").toString();
        Socket manager = Socket.newSocketDomainDgram();
        manager.bind(new DomainSocketAddress(path));

        Path pidFile = directory.resolve("pid");
        ServiceManager.notifyReady(Map.of("NOTIFY_SOCKET", path, "PIDFILE", pidFile.toString()));

        ByteBuffer read = ByteBuffer.allocateDirect(100);
        int count = manager.recvFromDomainSocket(read, 0, read.capacity()).receivedAmount();
        manager.close();
        byte[] text = new byte[count];
        read.get(0, text);
        assertThat(new String(text, StandardCharsets.UTF_8))
                .isEqualTo("READY=1\nMAINPID=" + ProcessHandle.current().pid());
        assertThat(pidFile).hasContent("" + ProcessHandle.current().pid());
    }

    @Test
    void withoutAServiceManagerNothingIsSaid() {
        Path pidFile = directory.resolve("pid");

        ServiceManager.notifyReady(Map.of("PIDFILE", pidFile.toString()));
        ServiceManager.notifyReady(
                Map.of("NOTIFY_SOCKET", directory.resolve("nobody").toString()));

        assertThat(pidFile).doesNotExist();
    }
}
