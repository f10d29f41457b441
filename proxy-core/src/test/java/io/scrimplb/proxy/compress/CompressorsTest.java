package io.scrimplb.proxy.compress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.github.luben.zstd.ZstdInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which coding a response gets, and how compression keeps within its memory and time. */
final class CompressorsTest {

    private static final List<ContentCoding> BOTH = List.of(ContentCoding.ZSTD, ContentCoding.GZIP);
    private static final long PLENTY = 1 << 30;
    private static final long AN_HOUR = Duration.ofHours(1).toNanos();
    private static final long MILLISECOND = 1_000_000;

    private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
    private final Consumer<ByteBuffer> out = data -> {
        while (data.hasRemaining()) {
            sent.write(data.get());
        }
    };

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            gzip, deflate, br, zstd      | zstd gzip
            GZIP ; Q=0.9, zstd;q=0.8     | gzip zstd
            zstd;q=0, x-gzip             | gzip
            gzip;q=0.000, br             | ''
            *                            | gzip zstd
            *, gzip;q=0                  | zstd
            *;q=0, gzip;q=0.1            | gzip
            identity, gzip;q=0.5         | ''
            gzip;q=NaN, zstd;q=2, ;, gzi | ''
            ''                           | ''
            """)
    void weightsDecideTheOrderOfCodings(String header, String expected) {
        assertThat(ContentCoding.accepted(header).stream()
                        .map(ContentCoding::token)
                        .collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"ZSTD, true", "ZSTD, false", "GZIP, false"})
    void whenTimeRunsOutTheRestOfAResponseIsValidButNotCompressed(ContentCoding coding, boolean lengthKnown)
            throws Exception {
        byte[] content = new byte[600_000];
        byte[] noise = new byte[100_000];
        new Random(1).nextBytes(noise);
        System.arraycopy(noise, 0, content, 0, noise.length);
        CompressionBudget budget = new CompressionBudget(() -> PLENTY, System.nanoTime());
        Compressors compressors = new Compressors(budget, () -> false);
        Compressor compressor =
                Objects.requireNonNull(compressors.open(List.of(coding), lengthKnown ? content.length : -1));

        compressor.transform(ByteBuffer.wrap(content, 0, 300_000), out);
        budget.spend(AN_HOUR, System.nanoTime());
        compressor.transform(ByteBuffer.wrap(content, 300_000, 300_000), out);
        assertThat(compressor.heldBytes()).isZero();
        compressor.flush(out);
        compressor.finish(out);
        compressor.close();

        assertThat(sent.size()).isBetween(360_000, 410_000);
        InputStream encoded = new ByteArrayInputStream(sent.toByteArray());
        try (InputStream in =
                coding == ContentCoding.ZSTD ? new ZstdInputStream(encoded) : new GZIPInputStream(encoded)) {
            assertThat(in.readAllBytes()).isEqualTo(content);
        }
        assertThat(compressors.open(BOTH, -1)).isNull();
    }

    @Test
    void withoutMemoryResponsesStayUncompressedUntilAnotherEnds() {
        long room = ContentCoding.ZSTD.stateBytes() + ContentCoding.GZIP.stateBytes();
        Compressors compressors = new Compressors(new CompressionBudget(() -> room, System.nanoTime()), () -> false);

        Compressor first = Objects.requireNonNull(compressors.open(BOTH, -1));
        assertThat(first.coding()).isEqualTo(ContentCoding.ZSTD);
        assertThat(compressors.open(BOTH, -1)).extracting(Compressor::coding).isEqualTo(ContentCoding.GZIP);
        assertThat(compressors.open(BOTH, -1)).isNull();
        first.close();

        assertThat(compressors.open(BOTH, -1)).extracting(Compressor::coding).isEqualTo(ContentCoding.ZSTD);
    }

    @Test
    void nothingIsCompressedWhileConnectionsNeedTheMemory() {
        assertThat(new Compressors(new CompressionBudget(() -> PLENTY, System.nanoTime()), () -> true).open(BOTH, -1))
                .isNull();
    }

    /** Each call takes the given time on the wall clock, and a percentage of that on the CPU. */
    @ParameterizedTest
    @CsvSource({"3, 10, true", "5000, 10, true", "3, 45, true", "3, 100, false"})
    void onlyCpuTimeUsesUpTheBudget(long callMillis, long cpuPercent, boolean lasts) {
        CompressionBudget budget = new CompressionBudget(() -> PLENTY, 0);
        AtomicLong now = new AtomicLong();
        for (int call = 0; call < 2_000 && budget.hasTime(now.get()); call++) {
            budget.charge(() -> now.addAndGet(callMillis * MILLISECOND), now::get, () -> now.get() * cpuPercent / 100);
        }
        assertThat(budget.hasTime(now.get())).isEqualTo(lasts);
    }

    @Test
    void theCpuClockIsNotReadWhileMostOfTheBudgetIsLeft() {
        new CompressionBudget(() -> PLENTY, 0).charge(() -> {}, () -> 0, () -> fail("this is a system call"));
    }

    /** Compresses whenever the budget allows, for some simulated time. Returns the milliseconds that it got. */
    private static int greedy(CompressionBudget budget, int millis) {
        int used = 0;
        for (long now = 0; now < millis * MILLISECOND; now += MILLISECOND) {
            if (budget.hasTime(now)) {
                budget.spend(MILLISECOND, now);
                used++;
            }
        }
        return used;
    }

    @Test
    void compressionTakesHalfOfTheTimeAndOneSavedSecond() {
        assertThat(greedy(new CompressionBudget(() -> PLENTY, 0), 80_000)).isBetween(40_990, 41_001);
    }
}
