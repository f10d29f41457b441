package io.scrimplb.app.platform.process.handover;

import io.netty.channel.unix.Socket;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.transport.socket.SocketApi;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd that this process is ready and is now the main process of its unit (sd_notify(3)). Otherwise systemd
 * would treat the exit of the replaced process as the end of the service.
 */
public final class ServiceManager {
    private static final Logger log = LoggerFactory.getLogger(ServiceManager.class);

    private ServiceManager() {}

    /**
     * Tells systemd that this process is ready, and then writes the process ID to the file named by {@code PIDFILE}, if
     * any. {@code systemctl reload} waits for that file. Both steps are skipped if {@code NOTIFY_SOCKET} is not set.
     *
     * @param environment the environment variables of this process
     */
    public static void notifyReady(Map<String, String> environment) {
        String address = environment.getOrDefault("NOTIFY_SOCKET", "");
        if (address.isBlank()) {
            return;
        }
        long pid = ProcessHandle.current().pid();
        try {
            if (SocketApi.EPOLL.missing() == null) {
                send(address, "READY=1\nMAINPID=" + pid);
            } else {
                // Fall back to the systemd-notify command. Without Netty's native library, Java cannot write to
                // systemd's Unix datagram socket.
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

    /**
     * Records that a replacement has failed for a reason that a restart would overcome. The script {@code run-role}
     * looks for this marker beside the PID file, because {@code systemctl reload} does not return an exit code.
     *
     * @param environment the environment variables of this process
     */
    public static void recommendRestart(Map<String, String> environment) {
        String pidFile = environment.getOrDefault("PIDFILE", "");
        if (pidFile.isBlank()) {
            return;
        }
        Path marker = Path.of(pidFile + ".needs-restart");
        try {
            Files.writeString(marker, "");
        } catch (IOException e) {
            log.warn("cannot create {}: {}", marker, IoErrorText.text(e));
        }
    }

    private static void send(String address, String message) throws IOException {
        byte[] text = message.getBytes(StandardCharsets.UTF_8);
        byte[] path = address.getBytes(StandardCharsets.UTF_8);
        if (path[0] == '@') {
            // A leading '@' denotes an abstract socket, whose real address starts with a zero byte.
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
