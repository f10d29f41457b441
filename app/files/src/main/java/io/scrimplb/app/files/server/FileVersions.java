package io.scrimplb.app.files.server;

import io.scrimplb.app.files.server.DocumentRoot.Entry;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Computes the ETag and other {@link Validators} of files. Thread-safe.
 *
 * <p>The ETag contains a checksum of the content. The modification time is unreliable, because reproducible builds give
 * every release the same timestamp.
 *
 * <p>A file over 8 MiB takes too long to read during a request. Its ETag is based on a few sample blocks plus file
 * metadata. If that metadata is specific to this machine, {@link BackgroundChecksums} supplies a full checksum later.
 */
final class FileVersions {

    /**
     * Maximum size of a file that is read in full during a request to compute its checksum. For a larger file, the
     * request computes a checksum of a few sample blocks instead.
     */
    static final long CHECKSUM_BYTES = 8 << 20;

    /**
     * Maximum number of entries in each of the two caches, {@code checksums} and {@code tagsByDate}. An entry takes
     * about 150 bytes.
     */
    static final int MAX_CHECKSUMS = 4096;

    private static final int BLOCK_BYTES = 16 * 1024;
    private static final int SAMPLES = 8;

    /** Two writes within this period can get the same timestamp, because some file systems round to two seconds. */
    private static final Duration TIMESTAMP_PRECISION = Duration.ofMillis(2_100);

    /**
     * Identifies one version of a file on this machine.
     *
     * @param changed the inode's change time (ctime). Unlike the modification time, it cannot be set by programs
     */
    record Stamp(@Nullable Object inode, Instant changed) {
        static Stamp of(Entry entry) throws IOException {
            Map<String, Object> current = Files.readAttributes(entry.real(), "unix:ctime,fileKey");
            return new Stamp(
                    current.get("fileKey"), ((FileTime) Objects.requireNonNull(current.get("ctime"))).toInstant());
        }
    }

    /**
     * A request path with its Last-Modified date. Only a hash of the path is stored, so that clients cannot use up
     * memory by sending very long paths.
     */
    private record DatedPath(int pathHash, long modified) {}

    /** Stored in {@code tagsByDate} instead of an ETag when two versions of a file have the same Last-Modified date. */
    private static final String AMBIGUOUS = "";

    private final InstantSource clock;

    // Guarded by this. The lock is never held during disk I/O.
    private final Map<Stamp, Long> checksums = new LinkedHashMap<>(16, 0.75f, true);
    private final Map<DatedPath, String> tagsByDate = new LinkedHashMap<>(16, 0.75f, true);

    FileVersions(InstantSource clock) {
        this.clock = clock;
    }

    /**
     * Returns the validators of an open file. Blocks.
     *
     * @param encoding the encoding of a precompressed file. The ETag gets a suffix such as {@code .gzip}, distinct from
     *     the {@code -gzip} used for on-the-fly compression
     */
    Validators of(
            Entry entry,
            FileChannel file,
            long size,
            Optional<String> encoding,
            BackgroundChecksums background,
            InetAddress client)
            throws IOException {
        Stamp stamp = Stamp.of(entry);
        boolean settled = Objects.equals(stamp.inode(), entry.attributes().fileKey())
                && stamp.changed().plus(TIMESTAMP_PRECISION).isBefore(clock.instant());

        boolean sampled = size > CHECKSUM_BYTES;
        Long checksum = settled ? remembered(stamp) : null;
        if (checksum == null) {
            checksum = checksum(file, size, sampled);
            if (settled) {
                synchronized (this) {
                    remember(checksums, stamp, checksum);
                }
            }
        }

        Instant time = entry.attributes().lastModifiedTime().toInstant();
        boolean provisional = sampled && time.getNano() == 0;
        String tag = tag(size, checksum);
        if (provisional) {
            // The checksum covers only samples of the file, so add the change time and inode to tell versions apart.
            // XOR the two, because security scanners warn about ETags that reveal an inode number.
            tag += "-"
                    + Long.toHexString(nanos(stamp.changed())
                            ^ Objects.hashCode(entry.attributes().fileKey()));
        } else if (sampled) {
            tag += "-" + Long.toHexString(nanos(time));
        }
        long modified = time.getEpochSecond();
        // Distrust the modification time if the ETag has changed while the time has not. Compare the preliminary ETag
        // here, because a large file's final ETag arrives later and looks like a change.
        boolean timeIsReliable = !Validators.isPlaceholder(modified)
                && noteVersion(new DatedPath(entry.path().hashCode(), modified), tag);
        Long complete = provisional && settled ? background.request(entry, stamp, size, client) : null;
        return new Validators(
                quote(complete == null ? tag : tag(size, complete), encoding),
                provisional ? Optional.of(quote(tag, encoding)) : Optional.empty(),
                modified,
                timeIsReliable);
    }

    private static String tag(long size, long checksum) {
        return Long.toHexString(size) + "-" + Long.toHexString(checksum);
    }

    private static String quote(String tag, Optional<String> encoding) {
        return '"' + tag + encoding.map("."::concat).orElse("") + '"';
    }

    private static long nanos(Instant time) {
        return time.getEpochSecond() * 1_000_000_000L + time.getNano();
    }

    /**
     * Records a file's ETag, and returns whether its modification date can be trusted. It cannot if we have seen
     * different content with the same date, as happens with reproducible builds.
     */
    private synchronized boolean noteVersion(DatedPath date, String tag) {
        String known = tagsByDate.get(date);
        boolean unique = known == null || known.equals(tag);
        remember(tagsByDate, date, unique ? tag : AMBIGUOUS);
        return unique;
    }

    private synchronized @Nullable Long remembered(Stamp stamp) {
        return checksums.get(stamp);
    }

    /** Adds an entry, and drops the least recently used one if the map is full. */
    static <K, V> void remember(Map<K, V> map, K key, V value) {
        map.put(key, value);
        if (map.size() > MAX_CHECKSUMS) {
            map.remove(map.keySet().iterator().next());
        }
    }

    private static long checksum(FileChannel file, long size, boolean sampled) throws IOException {
        Checksum checksum = new Checksum();
        if (sampled) {
            for (int i = 0; i < SAMPLES; i++) {
                long start = (size - BLOCK_BYTES) * i / (SAMPLES - 1);
                checksum.add(file, start, start + BLOCK_BYTES);
            }
        } else {
            checksum.add(file, 0, size);
        }
        return checksum.value();
    }

    /** Combines two CRCs into 64 bits. Processors compute them much faster than a cryptographic hash. */
    static final class Checksum {
        private final CRC32 high = new CRC32();
        private final CRC32C low = new CRC32C();

        void add(FileChannel file, long start, long end) throws IOException {
            ByteBuffer block = ByteBuffer.allocate((int) Math.min(end - start, BLOCK_BYTES));
            for (long position = start; position < end; position += BLOCK_BYTES) {
                file.read(block.clear(), position);
                high.update(block.flip());
                low.update(block.rewind());
            }
        }

        long value() {
            return (high.getValue() << Integer.SIZE) | low.getValue();
        }
    }
}
