package io.scrimplb.app.monitoring.accesslog;

import static io.scrimplb.testing.Patience.PATIENCE;
import static io.scrimplb.testing.Patience.PATIENCE_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.scrimplb.app.monitoring.config.AccessLogConfig;
import io.scrimplb.testing.Part;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class QueuedAccessLogTest {
    @TempDir
    Path directory;

    /** A target that can fail, like a full disk, or block, like a slow reader. */
    private static final class FakeTarget implements LogTarget {
        final ByteArrayOutputStream written = new ByteArrayOutputStream();
        final CountDownLatch stalled = new CountDownLatch(1);
        CountDownLatch gate = new CountDownLatch(0);
        volatile boolean full;

        @Override
        public String name() {
            return "the test's target";
        }

        @Override
        public OutputStream open() {
            return new OutputStream() {
                @Override
                public void write(int octet) throws IOException {
                    write(new byte[] {(byte) octet}, 0, 1);
                }

                @Override
                public void write(byte[] octets, int offset, int length) throws IOException {
                    stalled.countDown();
                    try {
                        gate.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    if (full) {
                        written.write(octets, offset, Math.min(3, length));
                        throw new IOException("No space left on device");
                    }
                    written.write(octets, offset, length);
                }
            };
        }

        String text() {
            return written.toString(StandardCharsets.UTF_8);
        }
    }

    private static LineWriter writer(LogTarget target, AtomicLong nanos) {
        return new LineWriter(target, nanos::get, LoggerFactory.getLogger(QueuedAccessLogTest.class));
    }

    private static void write(LineWriter writer, String text) {
        byte[] line = (text + "\n").getBytes(StandardCharsets.UTF_8);
        writer.write(line, 0, line.length);
    }

    private static QueuedAccessLog start(AccessLogConfig.Format format, Path file) {
        return QueuedAccessLog.of(
                        new AccessLogConfig(format, Optional.ofNullable(file), 0, 1), UnaryOperator.identity())
                .orElseThrow()
                .start();
    }

    @Test
    void aFullFileMakesRoomForANewOneAndTheOldestIsReplaced() throws IOException {
        Path file = directory.resolve("access.log");
        LineWriter writer = writer(new RotatedFile(file, 10, 2), new AtomicLong());
        for (int i = 1; i <= 4; i++) {
            write(writer, "line number " + i);
        }
        write(writer, "short");
        writer.close();

        assertThat(file).hasContent("short");
        assertThat(directory.resolve("access.log.1")).hasContent("line number 4");
        assertThat(directory.resolve("access.log.2")).hasContent("line number 3");
        assertThat(directory.resolve("access.log.3")).doesNotExist();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-r-----");
    }

    @Test
    void aFileThatCannotBeRenamedGrowsOn() throws IOException {
        Path file = directory.resolve("access.log");
        // A directory with content cannot be replaced.
        Files.createDirectories(directory.resolve("access.log.1").resolve("taken"));
        LineWriter writer = writer(new RotatedFile(file, 10, 1), new AtomicLong());
        for (int i = 1; i <= 3; i++) {
            write(writer, "line number " + i);
        }
        writer.close();

        assertThat(Files.readAllLines(file)).hasSize(3);
        assertThat(writer.lost()).isZero();
    }

    @Test
    void linesAreWrittenWithoutAFlush() {
        Path file = directory.resolve("access.log");
        try (QueuedAccessLog log = start(AccessLogConfig.Format.JSON, file)) {
            log.write(Records.full("/a", "x"));
            await().until(() -> Files.readAllLines(file).size() == 1);
        }
    }

    @Test
    void aNewFileIsPrivateAndAnExistingOneKeepsItsPermissions() throws IOException {
        Path file = directory.resolve("access.log");
        start(AccessLogConfig.Format.JSON, file).close(PATIENCE);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-r-----");

        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
        start(AccessLogConfig.Format.JSON, file).close(PATIENCE);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-rw-r--");
    }

    @Test
    void closeWritesTheQueue() throws IOException {
        Path file = directory.resolve("access.log");
        QueuedAccessLog log = start(AccessLogConfig.Format.COMBINED, file);
        for (int i = 0; i < 1_000; i++) {
            log.write(Records.full("/" + i, "x"));
        }
        log.close(PATIENCE);
        log.close(PATIENCE);
        assertThat(Files.readAllLines(file)).hasSize(1_000);
        assertThat(log.dropped()).isZero();
        log.write(Records.full("/late", "x"));
        assertThat(log.dropped()).isEqualTo(1);
    }

    @Test
    void aNewFileIsOpenedAfterRotation() throws IOException {
        Path file = directory.resolve("access.log");
        Path rotated = directory.resolve("access.log.1");
        try (QueuedAccessLog log = start(AccessLogConfig.Format.JSON, file)) {
            log.write(Records.full("/old", "x"));
            await().until(() -> Files.size(file) > 0);
            Files.move(file, rotated);
            log.reopen();
            await().until(() -> Files.exists(file));
            log.write(Records.full("/new", "x"));
            await().until(() -> Files.size(file) > 0);
        }
        assertThat(rotated).content().contains("/old").doesNotContain("/new");
        assertThat(file).content().contains("/new").doesNotContain("/old");
    }

    @Test
    void aFileThatCannotBeOpenedIsTriedAgain() throws IOException {
        Path missing = directory.resolve("missing");
        Path file = missing.resolve("access.log");
        try (QueuedAccessLog log = start(AccessLogConfig.Format.JSON, file)) {
            log.write(Records.full("/lost", "x"));
            await().until(() -> log.dropped() == 1);
            Files.createDirectory(missing);
            log.reopen();
            await().until(() -> Files.exists(file));
            log.write(Records.full("/kept", "x"));
            await().until(() -> Files.size(file) > 0);
        }
        assertThat(file).content().contains("/kept").doesNotContain("/lost");
    }

    @Test
    @Tag(Part.SLOW)
    void aSlowReaderCausesDroppedRecordsAndNeverBlocks() throws InterruptedException {
        FakeTarget target = new FakeTarget();
        target.gate = new CountDownLatch(1);
        QueuedAccessLog log = new QueuedAccessLog(
                        () -> new JsonLineFormat(address -> address), writer(target, new AtomicLong()))
                .start();
        log.write(Records.full("/first", "x"));
        assertThat(target.stalled.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        int records = 40_000;
        for (int i = 1; i < records; i++) {
            log.write(Records.full("/" + i, "x"));
        }
        long dropped = log.dropped();
        assertThat(dropped).isBetween(1L, records / 2L);
        target.gate.countDown();
        log.close(PATIENCE);
        assertThat(target.text().lines()).hasSize((int) (records - dropped));
        assertThat(log.dropped()).isEqualTo(dropped);
    }

    @Test
    @Tag(Part.SLOW)
    void longTextsDoNotFillTheMemory() throws InterruptedException {
        FakeTarget target = new FakeTarget();
        target.gate = new CountDownLatch(1);
        QueuedAccessLog log = new QueuedAccessLog(
                        () -> new JsonLineFormat(address -> address), writer(target, new AtomicLong()))
                .start();
        log.write(Records.full("/first", "x"));
        assertThat(target.stalled.await(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
        String agent = "a".repeat(100_000);
        for (int i = 0; i < 1_000; i++) {
            log.write(Records.full("/", agent));
        }
        long fit = QueuedAccessLog.MAX_WAITING_BYTES / 100_000;
        assertThat(log.dropped()).isBetween(1_000 - fit - 2, 1_000 - fit + 2);
        target.gate.countDown();
        log.close(PATIENCE);
    }

    @Test
    @Tag(Part.SLOW)
    void linesOfSeveralThreadsAreCompleteAndInOrder() throws InterruptedException {
        int threads = 3;
        int perThread = 10_000;
        FakeTarget target = new FakeTarget();
        QueuedAccessLog log = new QueuedAccessLog(CombinedLineFormat::new, writer(target, new AtomicLong())).start();
        List<Thread> loops = new ArrayList<>();
        for (int t = 0; t < threads; t++) {
            String method = "T" + t;
            Thread loop = new Thread(() -> {
                for (int i = 0; i < perThread; i++) {
                    // Some lines are longer than a chunk.
                    String agent = i % 2_500 == 0 ? "a".repeat(LineQueue.CHUNK_BYTES) : "a";
                    log.write(Records.by(method, "/" + i, agent));
                }
            });
            loops.add(loop);
            loop.start();
        }
        for (Thread loop : loops) {
            loop.join();
        }
        log.close(PATIENCE);

        assertThat(log.dropped()).isZero();
        for (int t = 0; t < threads; t++) {
            String method = "\"T" + t + " ";
            assertThat(target.text().lines().filter(line -> line.contains(method)))
                    .extracting(line -> line.substring(line.indexOf(method), line.indexOf(" HTTP/1.1\" 200 4567 ")))
                    .containsExactlyElementsOf(IntStream.range(0, perThread)
                            .mapToObj(i -> method + "/" + i)
                            .toList());
        }
    }

    @Test
    void afterAFullDiskTheNextLineIsComplete() {
        FakeTarget target = new FakeTarget();
        AtomicLong nanos = new AtomicLong();
        LineWriter writer = writer(target, nanos);
        write(writer, "one");
        assertThat(writer.lost()).isZero();
        target.full = true;
        write(writer, "two-lost\ntwo-lost-too");
        assertThat(writer.lost()).isEqualTo(2);
        target.full = false;
        write(writer, "three-too-early");
        assertThat(writer.lost()).isEqualTo(3);
        nanos.addAndGet(LineWriter.RETRY.toNanos());
        write(writer, "four");
        assertThat(writer.lost()).isEqualTo(3);
        assertThat(target.text().lines().toList()).isEqualTo(List.of("one", "two", "four"));
    }
}
