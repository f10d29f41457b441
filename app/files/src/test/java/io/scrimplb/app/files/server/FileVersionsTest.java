package io.scrimplb.app.files.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.filter.RequestInfo;
import io.scrimplb.proxy.http.HttpHeader;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FileVersionsTest {
    private static final long LARGE = FileVersions.CHECKSUM_BYTES + 1;

    private final Queue<Runnable> steps = new ArrayDeque<>();
    private final BackgroundChecksums background = new BackgroundChecksums(steps::add);
    private InetAddress client = InetAddress.getLoopbackAddress();
    private Instant fileTime = Instant.parse("2024-01-01T00:00:00Z");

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
        assertThat(versions.of(entry, closed, 1, Optional.empty(), background, client))
                .isEqualTo(first);

        for (int i = 0; i < FileVersions.MAX_CHECKSUMS; i++) {
            validators(write("other" + i, 1, 0, 1));
        }

        Assertions.assertThatIOException()
                .isThrownBy(() -> versions.of(entry, closed, 1, Optional.empty(), background, client));
    }

    @Test
    void aRealTimeIdentifiesALargeFileImmediately() throws IOException {
        fileTime = fileTime.plusMillis(1);
        Validators first = validators(writeLarge("first", 1));
        assertThat(validators(writeLarge("copy", 1))).isEqualTo(first);

        fileTime = fileTime.plusMillis(1);
        assertThat(validators(writeLarge("second", 2)).etag()).isNotEqualTo(first.etag());
        assertThat(steps).isEmpty();
    }

    @Test
    void largeCopiesShareATagOnceTheyHaveBeenRead() throws IOException {
        assertThat(afterReading(writeLarge("first", 1)).etag())
                .isEqualTo(afterReading(writeLarge("copy", 1)).etag())
                .isNotEqualTo(afterReading(writeLarge("second", 2)).etag());
        assertThat(steps).isEmpty();
    }

    @Test
    void theProvisionalTagAndTheDateRemainValid() throws IOException {
        DocumentRoot.Entry entry = writeLarge("video", 1);
        String provisional = validators(entry).etag();
        Validators complete = afterReading(entry);

        assertThat(complete.etag()).isNotEqualTo(provisional);
        assertThat(complete.timeIsReliable()).isTrue();
        for (String tag : List.of(provisional, complete.etag())) {
            assertThat(complete.allowsRange(request("If-Range", tag))).isTrue();
            assertThat(complete.failsPrecondition(request("If-Match", tag))).isFalse();
            assertThat(complete.isUnchanged(request("If-None-Match", "W/" + tag)))
                    .isTrue();
            List<HttpHeader> response = new ArrayList<>();
            complete.addTo(response, request("If-Range", tag));
            assertThat(HttpHeader.first(response, "ETag")).contains(tag);
        }
    }

    @Test
    void aLongValueThatIsNoDateMatchesNothing() throws IOException {
        Validators validators = afterReading(writeLarge("video", 1));
        String foreignTag = '"' + "0123456789abcdef".repeat(4) + '"';

        assertThat(validators.allowsRange(request("If-Range", foreignTag))).isFalse();
        assertThat(validators.isUnchanged(request("If-Modified-Since", foreignTag)))
                .isFalse();
        assertThat(validators.failsPrecondition(request("If-Unmodified-Since", foreignTag)))
                .isFalse();
    }

    @Test
    void stopsReadingWhenTheFileIsReplacedOrTheSiteCloses() throws IOException {
        DocumentRoot.Entry old = writeLarge("video", 1);
        validators(old);
        steps.remove().run();
        Files.move(old.real(), directory.resolve("old"));
        DocumentRoot.Entry replacement = writeLarge("video", 2);
        steps.remove().run();
        assertThat(steps).isEmpty();

        assertThat(validators(replacement).isProvisional()).isTrue();
        background.close();
        steps.remove().run();
        assertThat(steps).isEmpty();
    }

    @Test
    void limitsTheSizeAndNumberOfFilesToRead() throws IOException {
        validators(write("huge", BackgroundChecksums.MAX_FILE_BYTES + 1, 0, 1));
        assertThat(steps).isEmpty();

        for (int i = 0; i < BackgroundChecksums.MAX_PENDING; i++) {
            client = InetAddress.getByName("192.0.2." + i);
            validators(writeLarge("video" + i, 1));
        }
        assertThat(steps).hasSize(1);
        DocumentRoot.Entry extra = writeLarge("extra", 1);
        assertThat(afterReading(extra).isProvisional()).isTrue();
        assertThat(afterReading(extra).isProvisional()).isFalse();
    }

    @Test
    void aNetworkThatFillsItsShareLeavesRoomForOthers() throws IOException {
        List<DocumentRoot.Entry> flood = new ArrayList<>();
        for (int i = 0; i < BackgroundChecksums.MAX_PENDING; i++) {
            client = InetAddress.getByName("2001:db8::" + i);
            flood.add(writeLarge("video" + i, 1));
            validators(flood.get(i));
        }
        client = InetAddress.getByName("192.0.2.1");

        assertThat(afterReading(writeLarge("other", 1)).isProvisional()).isFalse();
        for (int i = 0; i < flood.size(); i++) {
            assertThat(validators(flood.get(i)).isProvisional())
                    .isEqualTo(i >= BackgroundChecksums.MAX_PENDING_PER_CLIENT);
        }
    }

    @Test
    void aHugeFileDoesNotHoldUpAnotherClient() throws IOException {
        validators(write("huge", BackgroundChecksums.MAX_FILE_BYTES, 0, 1));
        client = InetAddress.getByName("192.0.2.1");
        DocumentRoot.Entry other = writeLarge("other", 1);
        validators(other);

        // The smaller file needs 17 steps, and gets every second turn.
        for (int i = 0; i < 2 * 17; i++) {
            steps.remove().run();
        }

        assertThat(validators(other).isProvisional()).isFalse();
    }

    private Validators afterReading(DocumentRoot.Entry entry) throws IOException {
        validators(entry);
        while (!steps.isEmpty()) {
            steps.remove().run();
        }
        return validators(entry);
    }

    private static RequestInfo request(String header, String value) {
        return new RequestInfo(
                "GET",
                "site.test",
                "/",
                "/",
                List.of(new HttpHeader(header, value)),
                InetAddress.getLoopbackAddress(),
                false);
    }

    /** Writes a file in which {@code value} lies between the samples. */
    private DocumentRoot.Entry writeLarge(String name, int value) throws IOException {
        return write(name, LARGE, LARGE / 2, value);
    }

    private DocumentRoot.Entry write(String name, long size, long position, int value) throws IOException {
        Path path = directory.resolve(name);
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(size);
            file.seek(position);
            file.write(value);
        }
        Files.setLastModifiedTime(path, FileTime.from(fileTime));
        return new DocumentRoot.Entry(
                "/" + name, path, Files.readAttributes(path, BasicFileAttributes.class), directory);
    }

    private Validators validators(DocumentRoot.Entry entry) throws IOException {
        try (FileChannel file = FileChannel.open(entry.real())) {
            return versions.of(entry, file, file.size(), Optional.empty(), background, client);
        }
    }
}
