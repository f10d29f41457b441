package io.scrimplb.app.platform.config.file;

import static io.scrimplb.testing.Patience.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.scrimplb.testing.Part;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TimeLimitedReaderTest {
    /** Long enough that a pipe almost always replaces the file at the wrong moment. */
    private static final Duration SWAPPING = Duration.ofSeconds(3);

    @TempDir
    Path directory;

    private Path pipe() throws IOException, InterruptedException {
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        return pipe;
    }

    @Test
    void givesUpOnAPipeWithoutAWriter() throws Exception {
        Path pipe = pipe();
        TimeLimitedReader files = new TimeLimitedReader(Duration.ofMillis(100), 1);
        assertThatIOException()
                .isThrownBy(() -> files.read(() -> Files.readString(pipe)))
                .withMessageContaining("is it a pipe");
        assertThatIOException()
                .isThrownBy(() -> files.read(() -> "never read"))
                .withMessageContaining("too many other file reads are blocked");

        // A writer frees the thread.
        try (OutputStream out = Files.newOutputStream(pipe)) {
            out.write('x');
        }
        Awaitility.await().ignoreExceptions().until(() -> files.read(() -> true));
    }

    @Test
    void startsNoThreadForEachRead() throws Exception {
        TimeLimitedReader files = new TimeLimitedReader(NEVER, 16);
        Set<Thread> threads = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            threads.add(files.read(Thread::currentThread));
        }
        // A pause of the machine may let an idle thread end.
        assertThat(threads).hasSizeLessThan(10);
    }

    @Test
    void passesOnExceptions() {
        assertThatIOException()
                .isThrownBy(
                        () -> new TimeLimitedReader(NEVER, 1).read(() -> Files.readString(directory.resolve("none"))))
                .isInstanceOf(NoSuchFileException.class);
    }

    /** A file and a pipe replace each other, so that the one that was checked is often not the one that is opened. */
    @Test
    @Tag(Part.SLOW)
    void givesUpOnAPipeThatReplacesAFile() throws Exception {
        Path pipe = pipe();
        Path other = directory.resolve("other.pipe");
        Path file = directory.resolve("shop.scrimp.json");
        Files.writeString(file, "{}");
        AtomicBoolean over = new AtomicBoolean();
        Thread swapping = new Thread(() -> {
            try {
                while (!over.get()) {
                    Files.createLink(other, pipe);
                    Files.move(other, file, StandardCopyOption.REPLACE_EXISTING);
                    Files.writeString(other, "{}");
                    Files.move(other, file, StandardCopyOption.REPLACE_EXISTING);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        swapping.start();
        TimeLimitedReader files = new TimeLimitedReader(Duration.ofMillis(100), 2);
        long start = System.nanoTime();
        boolean held = false;
        while (!held && System.nanoTime() - start < SWAPPING.toNanos()) {
            try {
                ContainedFile.open(directory, file, 100, files).close();
            } catch (IOException refused) {
                held = String.valueOf(refused.getMessage()).contains("is it a pipe");
            }
        }
        over.set(true);
        swapping.join();

        // A busy machine may take longer than the limit for one attempt.
        Awaitility.await()
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(ContainedFile.open(directory, file, 100, files))
                        .hasContent("{}"));
    }
}
