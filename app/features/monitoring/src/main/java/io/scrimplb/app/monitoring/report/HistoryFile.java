package io.scrimplb.app.monitoring.report;

import io.scrimplb.app.platform.process.state.SavedState;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A file that stores part of the history as a gzip-compressed, Base64-encoded list of entries. The gzip checksum
 * detects corruption and truncation. Not thread-safe.
 */
final class HistoryFile {
    /**
     * Maximum compressed size. Entries that do not fit are omitted. After Base64 encoding, the file must still be
     * within the 4 MB limit of {@link SavedState}.
     */
    static final int MAX_BYTES = 2_800_000;

    /** The average write budget, about 170 MB per day. Larger files are written less often to limit disk wear. */
    private static final int BYTES_PER_SECOND = 2_000;

    /** Larger files are saved less often to limit disk wear, but the interval never exceeds 15 minutes. */
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(15);

    private static final int FORMAT = 2;

    interface Writer {
        void write(Output out) throws IOException;
    }

    interface Reader {
        void read(Input in) throws IOException;
    }

    static final class Output extends DataOutputStream {
        private final ByteArrayOutputStream compressed;

        private Output(ByteArrayOutputStream compressed) throws IOException {
            super(new BufferedOutputStream(new GZIPOutputStream(compressed)));
            this.compressed = compressed;
        }

        /** Starts a new entry of up to 100 kB, or returns false if the file is full. */
        boolean beginEntry() throws IOException {
            if (compressed.size() >= MAX_BYTES) {
                return false;
            }
            writeBoolean(true);
            return true;
        }
    }

    static final class Input extends DataInputStream {
        private Input(byte[] compressed) throws IOException {
            super(new BufferedInputStream(new GZIPInputStream(new ByteArrayInputStream(compressed))));
        }

        boolean hasEntry() throws IOException {
            return readBoolean();
        }
    }

    private final SavedState file;
    private final Writer content;
    private final Duration shortestPause;
    private long dueNanos;

    /** @param firstNanos the earliest time for the first write, as a {@link System#nanoTime()} value */
    HistoryFile(SavedState file, Writer content, Duration shortestPause, long firstNanos) {
        this.file = file;
        this.content = content;
        this.shortestPause = shortestPause;
        this.dueNanos = firstNanos;
    }

    static String encode(Writer content) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (Output out = new Output(compressed)) {
            out.writeByte(FORMAT);
            content.write(out);
            out.writeBoolean(false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Base64.getEncoder().encodeToString(compressed.toByteArray());
    }

    /** Verifies the checksum of a file and decodes it. */
    static void decode(String text, Reader reader) throws IOException {
        byte[] compressed = Base64.getDecoder().decode(text);
        try (Input whole = new Input(compressed);
                Input in = new Input(compressed)) {
            whole.transferTo(OutputStream.nullOutputStream());
            if (in.readByte() != FORMAT) {
                throw new IOException("another format");
            }
            reader.read(in);
        }
    }

    /** Reads what an earlier run has saved. Blocks. */
    void load(Reader reader) {
        var unused = file.read(text -> {
            decode(text, reader);
            return true;
        });
        file.setContentSource(() -> encode(content));
    }

    boolean isDue(long nowNanos) {
        return nowNanos - dueNanos >= 0;
    }

    /** Saves the contents asynchronously and sets the time of the next save. */
    void save(long nowNanos) {
        String text = encode(content);
        long seconds = Math.min(LONGEST_PAUSE.toSeconds(), text.length() / BYTES_PER_SECOND);
        dueNanos = nowNanos + Math.max(shortestPause.toNanos(), TimeUnit.SECONDS.toNanos(seconds));
        var unused = file.save(() -> text).thenAccept(failure -> {
            if (failure.isEmpty()) {
                file.setContentSource(() -> encode(content));
            }
        });
    }
}
