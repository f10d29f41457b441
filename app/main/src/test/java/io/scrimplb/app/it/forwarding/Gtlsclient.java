package io.scrimplb.app.it.forwarding;

import static io.scrimplb.testing.Patience.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.it.rig.Rig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One request by Debian's gtlsclient, which speaks only HTTP/3, on a connection of its own. */
final class Gtlsclient implements AutoCloseable {
    private final Process process;
    private final Path log;
    private final Path body;

    /** Starts it. @param directory gets a directory with its log and the body */
    Gtlsclient(Path directory, String host, int port, String path, String... options) throws IOException {
        Path own = Files.createTempDirectory(directory, "gtlsclient");
        log = own.resolve("log");
        body = own.resolve(path.substring(path.lastIndexOf('/') + 1));
        List<String> command = new ArrayList<>(List.of(
                Rig.find("gtlsclient", "ngtcp2-client").toString(),
                "--exit-on-all-streams-close",
                "--no-quic-dump",
                "--no-http-dump",
                "--handshake-timeout=" + PATIENCE.toSeconds() + "s",
                "--timeout=" + PATIENCE.toSeconds() + "s",
                "--download=" + own));
        command.addAll(List.of(options));
        command.addAll(List.of("127.0.0.1", "" + port, "https://" + host + ":" + port + path));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    /** Waits for its end. Empty if no body came. */
    byte[] body() throws IOException, InterruptedException {
        assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                .as("gtlsclient has ended")
                .isTrue();
        return Files.exists(body) ? Files.readAllBytes(body) : new byte[0];
    }

    String text() throws IOException, InterruptedException {
        return new String(body(), StandardCharsets.UTF_8);
    }

    /** What it has written to its file so far, bytes. */
    long received() {
        return body.toFile().length();
    }

    /** All packets and headers so far. */
    String log() throws IOException {
        return Files.readString(log, StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
