package io.scrimplb.app.files.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Optional;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FileVersionsTest {
    @TempDir
    Path directory;

    /** Its clock is ahead, so that every checksum is remembered. */
    private final FileVersions versions = new FileVersions(() -> Instant.now().plusSeconds(60));

    @ParameterizedTest
    @ValueSource(longs = {1, FileVersions.CHECKSUM_BYTES})
    void copiesShareATagButReleasesWithAFixedTimeDoNot(long size) throws IOException {
        long position = size / 2;
        Validators first = validators(write("first", size, position, 1));

        assertThat(validators(write("copy", size, position, 1))).isEqualTo(first);
        assertThat(validators(write("second", size, position, 2)).etag()).isNotEqualTo(first.etag());
    }

    @Test
    void largeReleasesThatDifferOnlyBetweenTheSamplesHaveDifferentTags() throws IOException {
        long size = 5 * FileVersions.CHECKSUM_BYTES;
        DocumentRoot.Entry first = write("first", size, size / 2, 1);

        assertThat(validators(first).etag())
                .isEqualTo(validators(first).etag())
                .isNotEqualTo(validators(write("second", size, size / 2, 2)).etag());
    }

    @Test
    void trustsADateUntilTwoVersionsHaveHadIt() throws IOException {
        assertThat(validators(write("file", 1, 0, 1)).timeIsReliable()).isTrue();
        assertThat(validators(write("file", 1, 0, 1)).timeIsReliable()).isTrue();
        assertThat(validators(write("file", 2, 0, 1)).timeIsReliable()).isFalse();
        assertThat(validators(write("file", 1, 0, 1)).timeIsReliable())
                .as("after a rollback")
                .isFalse();
        assertThat(validators(write("other", 2, 0, 1)).timeIsReliable()).isTrue();
    }

    @Test
    void remembersALimitedNumberOfChecksums() throws IOException {
        DocumentRoot.Entry entry = write("first", 1, 0, 1);
        Validators first = validators(entry);
        FileChannel closed = FileChannel.open(entry.real());
        closed.close();
        assertThat(versions.of(entry, closed, 1, Optional.empty())).isEqualTo(first);

        for (int i = 0; i < FileVersions.MAX_CHECKSUMS; i++) {
            validators(write("other" + i, 1, 0, 1));
        }

        Assertions.assertThatIOException().isThrownBy(() -> versions.of(entry, closed, 1, Optional.empty()));
    }

    private DocumentRoot.Entry write(String name, long size, long position, int value) throws IOException {
        Path path = directory.resolve(name);
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(size);
            file.seek(position);
            file.write(value);
        }
        Files.setLastModifiedTime(path, FileTime.from(Instant.parse("2024-01-01T00:00:00Z")));
        return new DocumentRoot.Entry(
                "/" + name, path, Files.readAttributes(path, BasicFileAttributes.class), directory);
    }

    private Validators validators(DocumentRoot.Entry entry) throws IOException {
        try (FileChannel file = FileChannel.open(entry.real())) {
            return versions.of(entry, file, file.size(), Optional.empty());
        }
    }
}
