package io.scrimplb.app.core.process.handover;

import io.netty.channel.unix.Socket;
import io.scrimplb.proxy.transport.SocketApi;
import io.scrimplb.seed.io.IoErrorText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd that this process has started, and that it is the main one of its unit (sd_notify(3)). Without the second,
 * systemd would take the end of a replaced process for the end of the service.
 */
public final class ServiceManager {
    private static final Logger log = LoggerFactory.getLogger(ServiceManager.class);

    private ServiceManager() {}

    /**
     * Says that this process is ready and is the main one.
     *
     * @param environment of this process. Without {@code NOTIFY_SOCKET}, nothing happens. If {@code PIDFILE} names a file, the id of
     *     the process is written there afterwards: the unit's reload waits for that
     */
    public static void ready(Map<String, String> environment) {
        String address = environment.getOrDefault("NOTIFY_SOCKET", "");
        if (address.isBlank()) {
            return;
        }
        long pid = ProcessHandle.current().pid();
        try {
            if (SocketApi.EPOLL.missing() == null) {
                send(address, "READY=1\nMAINPID=" + pid);
            } else {
                // Java itself has no datagrams on Unix sockets.
                new ProcessBuilder("systemd-notify", "--ready", "--pid=" + pid)
                        .inheritIO()
                        .start();
            }
            String file = environment.getOrDefault("PIDFILE", "");
            if (!file.isBlank()) {
                Files.writeString(Path.of(file), pid + "\n");
            }
        } catch (IOException e) {
            log.warn("cannot notify systemd at {} that this process is ready: {}", address, IoErrorText.text(e));
        }
    }

    private static void send(String address, String message) throws IOException {
        byte[] text = message.getBytes(StandardCharsets.UTF_8);
        byte[] path = address.getBytes(StandardCharsets.UTF_8);
        if (path[0] == '@') {
            // An abstract socket, which has no file.
            path[0] = 0;
        }
        Socket socket = Socket.newSocketDomainDgram();
        try {
            ByteBuffer bytes = ByteBuffer.allocateDirect(text.length).put(text).flip();
            socket.sendToDomainSocket(bytes, 0, text.length, path);
        } finally {
            socket.close();
        }
    }
}
