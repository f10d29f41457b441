package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.platform.process.state.StateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The directory of the request log. Each process writes one file an hour, which consists of {@link Block}s at multiples
 * of {@link Block#BYTES}. All methods block. Any thread may read, but only one may write.
 */
final class RequestFiles {
    /** Nothing is written while less than this is free, so that certificates and settings can still be saved. */
    static final long RESERVE_BYTES = 50_000_000;

    private static final long HOUR_MILLIS = TimeUnit.HOURS.toMillis(1);
    private static final Pattern NAME = Pattern.compile("([0-9]{1,18})\\.requests");
    private static final String UNFINISHED = ".new";

    /**
     * The time that a file covers: from its first request to the end of that hour. The start is also the file's name.
     */
    record Span(long startMillis) {
        /** A sample that was held back may be a little older than the first request of its file. */
        private static final long EARLY_MILLIS = TimeUnit.MINUTES.toMillis(1);

        long endMillis() {
            return (Math.floorDiv(startMillis, HOUR_MILLIS) + 1) * HOUR_MILLIS;
        }

        boolean contains(long millis) {
            return overlaps(millis, millis + 1);
        }

        boolean overlaps(long fromMillis, long toMillis) {
            return fromMillis < endMillis() && toMillis > startMillis - EARLY_MILLIS;
        }
    }

    /** Receives the blocks of a file, which are valid only during the call. */
    interface BlockReader {
        /** Returns whether it wants the next block. */
        boolean read(Block block) throws IOException;
    }

    /** Receives the blocks of a new file. */
    interface BlockSink {
        void write(BlockWriter block) throws IOException;
    }

    interface Rewrite {
        void writeTo(BlockSink sink) throws IOException;
    }

    private final StateDirectory directory;
    private final ToLongFunction<Path> freeBytes;

    /** Where the block that was written last begins in its file. */
    private long blockStart;

    RequestFiles(Path directory, ToLongFunction<Path> freeBytes) {
        this.directory = new StateDirectory(directory);
        this.freeBytes = freeBytes;
    }

    Path directory() {
        return directory.path();
    }

    private Path path(Span file) {
        return directory().resolve(file.startMillis + ".requests");
    }

    /** Returns the files, oldest first. */
    List<Span> list() {
        return names().map(NAME::matcher)
                .filter(Matcher::matches)
                .map(name -> new Span(Long.parseLong(name.group(1))))
                .sorted(Comparator.comparingLong(Span::startMillis))
                .toList();
    }

    private Stream<String> names() {
        return Stream.ofNullable(directory().toFile().list()).flatMap(Stream::of);
    }

    /** Returns the size of a file, or 0 if it is gone. */
    long size(Span file) {
        return path(file).toFile().length();
    }

    /** Writes the part of a block that is not on disk yet. */
    void append(RecentBlocks.Content content) throws IOException {
        directory.hold();
        if (freeBytes.applyAsLong(directory()) < RESERVE_BYTES) {
            throw new IOException("less than " + RESERVE_BYTES / 1_000_000 + " MB are free");
        }
        try (FileChannel file = open(path(new Span(content.fileMillis())))) {
            long size = file.size();
            // Somebody may have deleted the file since the first part was written.
            boolean continues = content.written() > 0
                    && size >= blockStart + content.written()
                    && size <= blockStart + content.length();
            int from = continues ? content.written() : 0;
            if (!continues) {
                blockStart = (long) blocks(size) * Block.BYTES;
            }
            try {
                write(file, ByteBuffer.wrap(content.block().bytes(), from, content.length() - from), blockStart + from);
            } catch (IOException e) {
                // The next attempt would store the same requests again.
                file.truncate(size);
                throw e;
            }
        }
    }

    private static int blocks(long bytes) {
        return (int) ((bytes + Block.BYTES - 1) / Block.BYTES);
    }

    private static FileChannel open(Path path) throws IOException {
        return FileChannel.open(
                path,
                Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                StateDirectory.permissions(path, "rw-------"));
    }

    private static void write(FileChannel file, ByteBuffer bytes, long position) throws IOException {
        file.position(position);
        while (bytes.hasRemaining()) {
            file.write(bytes);
        }
    }

    /**
     * Reads the blocks of a file, unless it has just been deleted. Damaged blocks are skipped.
     *
     * @param bytes a buffer of {@link Block#BYTES}
     */
    void read(Span span, boolean newestFirst, byte[] bytes, BlockReader reader) throws IOException {
        try (FileChannel file = FileChannel.open(path(span))) {
            int count = blocks(file.size());
            for (int i = 0; i < count; i++) {
                file.position((long) (newestFirst ? count - 1 - i : i) * Block.BYTES);
                Optional<Block> block =
                        Block.of(bytes, Channels.newInputStream(file).readNBytes(bytes, 0, bytes.length));
                if (block.isPresent() && !reader.read(block.get())) {
                    return;
                }
            }
        } catch (NoSuchFileException deleted) {
            // Its requests have expired.
        }
    }

    /** Replaces a file atomically. */
    void replace(Span span, Rewrite content) throws IOException {
        Path unfinished = directory().resolve(span.startMillis + UNFINISHED);
        try {
            try (FileChannel file = open(unfinished)) {
                file.truncate(0);
                content.writeTo(block -> write(
                        file,
                        ByteBuffer.wrap(block.bytes(), 0, block.length()),
                        (long) blocks(file.size()) * Block.BYTES));
                file.force(false);
            }
            Files.move(unfinished, path(span), StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    void delete(Span file) throws IOException {
        Files.deleteIfExists(path(file));
    }

    /** Deletes what a crash during {@link #replace} has left. */
    void deleteUnfinished() throws IOException {
        for (String name : names().filter(name -> name.endsWith(UNFINISHED)).toList()) {
            Files.deleteIfExists(directory().resolve(name));
        }
    }
}
