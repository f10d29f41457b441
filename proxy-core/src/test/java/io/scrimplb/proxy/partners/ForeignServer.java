package io.scrimplb.proxy.partners;

import static io.scrimplb.testing.Patience.PATIENCE;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Another server, such as nginx, which runs as a separate process until this is closed. */
public final class ForeignServer implements AutoCloseable {
    private final Process process;

    private ForeignServer(Process process) {
        this.process = process;
    }

    /**
     * Starts a program and waits until it listens.
     *
     * @param log file for its output
     * @param ports loopback ports on which it must listen
     */
    public static ForeignServer start(Path log, int[] ports, String... command) throws IOException {
        Process started = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        ForeignServer server = new ForeignServer(started);
        for (int port : ports) {
            server.awaitPort(port, log);
        }
        return server;
    }

    private void awaitPort(int port, Path log) throws IOException {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            try (Socket socket = new Socket()) {
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1_000);
                return;
            } catch (IOException notYet) {
                if (!process.isAlive() || System.nanoTime() - deadline > 0) {
                    close();
                    throw new IOException("does not listen on " + port + ", see " + log, notYet);
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
            }
        }
    }

    @Override
    public void close() {
        process.destroy();
        try {
            if (!process.waitFor(10, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
