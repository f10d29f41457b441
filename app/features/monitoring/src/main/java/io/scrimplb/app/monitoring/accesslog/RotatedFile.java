package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An access log file with size-based rotation. A full file is renamed to {@code NAME.1}, the previous {@code NAME.1} to
 * {@code NAME.2} and so on, and the oldest file is overwritten. Files are accessible only to their owner and group,
 * because they contain personal data. Not thread-safe.
 */
final class RotatedFile implements LogTarget {
    private static final Logger log = LoggerFactory.getLogger(RotatedFile.class);

    private final Path file;
    private final long maxBytes;
    private final int keep;
    private @Nullable SeekableByteChannel channel;

    /**
     * The file size that triggers the next rotation, normally {@code maxBytes}. A failed rotation raises it by another
     * {@code maxBytes}, so that we do not retry on every write.
     */
    private long limit;

    /**
     * @param maxBytes the size at which the file is rotated; 0 for no limit
     * @param keep the number of rotated files to keep; at least 1
     */
    RotatedFile(Path file, long maxBytes, int keep) {
        this.file = file;
        this.maxBytes = maxBytes;
        this.keep = keep;
        this.limit = maxBytes;
    }

    @Override
    public String name() {
        return file.toString();
    }

    @Override
    public OutputStream open() throws IOException {
        if (maxBytes > 0 && Files.isRegularFile(file) && Files.size(file) >= limit) {
            rotate();
        }
        SeekableByteChannel opened = Files.newByteChannel(
                file,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND),
                StateDirectory.permissions(file, "rw-r-----"));
        channel = opened;
        return Channels.newOutputStream(opened);
    }

    @Override
    public boolean isFull() {
        SeekableByteChannel open = channel;
        try {
            return maxBytes > 0 && open != null && open.isOpen() && open.size() >= limit;
        } catch (IOException e) {
            log.debug("the size of {} is not known", file, e);
            return false;
        }
    }

    private void rotate() {
        try {
            for (int number = keep; number > 1; number--) {
                Path newer = numbered(number - 1);
                if (Files.exists(newer)) {
                    Files.move(newer, numbered(number), StandardCopyOption.REPLACE_EXISTING);
                }
            }
            Files.move(file, numbered(1), StandardCopyOption.REPLACE_EXISTING);
            limit = maxBytes;
        } catch (IOException e) {
            limit += maxBytes;
            log.warn(
                    "access log: {} cannot be renamed for rotation ({}), so it will keep growing",
                    file,
                    IoErrorText.text(e));
        }
    }

    private Path numbered(int number) {
        return file.resolveSibling(file.getFileName() + "." + number);
    }
}
