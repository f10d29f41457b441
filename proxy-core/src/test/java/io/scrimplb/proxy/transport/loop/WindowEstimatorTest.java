package io.scrimplb.proxy.transport.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.transport.SimulatedLine;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WindowEstimatorTest {
    private static final int INITIAL_BYTES = 64 * 1024;
    private static final int LENDABLE_BYTES = 13 << 20;

    private long usedBytes;
    private WindowLender lender = new WindowLender(LENDABLE_BYTES, () -> usedBytes);

    private final class Transfer {
        final WindowEstimator window;
        final SimulatedLine line = new SimulatedLine(INITIAL_BYTES, this::receive);
        int credit = INITIAL_BYTES;
        boolean reading = true;

        Transfer(long client) {
            window = new WindowEstimator(lender, client, INITIAL_BYTES);
        }

        private int receive(int bytes, long nowNanos) {
            credit -= bytes;
            window.received(bytes, credit, nowNanos);
            if (reading) {
                window.consumed(bytes, Long.MAX_VALUE);
            }
            int due = window.bytes() - window.waitingBytes() - credit;
            int granted = due >= window.updateBytes() ? due : 0;
            credit += granted;
            return granted;
        }

        Transfer accelerate() throws Exception {
            line.run(200, 100, 1);
            return this;
        }

        void stopReading() throws Exception {
            reading = false;
            line.run(200, 100, 1);
            window.sweep(line.now() + WindowEstimator.PAUSE_NANOS);
        }
    }

    @ParameterizedTest
    @CsvSource({"200, 1", "200, 20", "200, 100", "200, 200", "10, 100", "20, 600"})
    void fillsTheLineWithoutAnExcessiveWindow(int megabits, int millis) throws Exception {
        Transfer transfer = new Transfer(1);
        transfer.line.run(megabits, millis, 1 + millis / 100);

        assertThat(transfer.line.run(megabits, millis, 120)).isGreaterThan(0.8);
        assertThat(transfer.window.bytes()).isLessThan(3 * megabits * Math.max(2, millis) * 125 + INITIAL_BYTES);
    }

    @ParameterizedTest
    @CsvSource({"20, 100", "20, 50", "2, 100", "100, 20"})
    void followsAChangingDelay(int firstMillis, int laterMillis) throws Exception {
        Transfer transfer = new Transfer(1);
        transfer.line.run(200, firstMillis, 5);
        transfer.line.run(200, laterMillis, 1);

        assertThat(transfer.line.run(200, laterMillis, 2)).isGreaterThan(0.9);
    }

    @Test
    void shrinksWhenTheLineSlowsDown() throws Exception {
        Transfer transfer = new Transfer(1).accelerate();

        transfer.line.run(10, 100, 200);

        assertThat(transfer.window.bytes()).isLessThan(8 * INITIAL_BYTES);
    }

    @Test
    void aPeerGainsNothingByAnsweringLate() throws Exception {
        Transfer transfer = new Transfer(1);

        transfer.line.run(1000, 3000, 60);

        assertThat(transfer.window.bytes()).isEqualTo(INITIAL_BYTES);
    }

    @Test
    void aReaderThatNeverReadsBorrowsNothing() throws Exception {
        new Transfer(1).stopReading();

        assertThat(lender.lentBytes()).isZero();
    }

    @Test
    void aPausedSenderLosesItsLoan() throws Exception {
        Transfer transfer = new Transfer(1).accelerate();
        assertThat(transfer.window.bytes()).isEqualTo(WindowEstimator.MAX_BYTES);

        transfer.window.sweep(transfer.line.now() + 1_200 * SimulatedLine.MILLI);
        assertThat(lender.lentBytes()).isPositive();
        transfer.window.sweep(transfer.line.now() + 1_500 * SimulatedLine.MILLI);

        assertThat(lender.lentBytes()).isZero();
    }

    @Test
    void aTrickleOfDataDoesNotKeepALoan() throws Exception {
        Transfer transfer = new Transfer(1).accelerate();

        for (int second = 1; second <= 5; second++) {
            long nowNanos = transfer.line.now() + second * 1000 * SimulatedLine.MILLI;
            transfer.receive(1, nowNanos);
            transfer.window.sweep(nowNanos);
        }

        assertThat(lender.lentBytes()).isLessThan(INITIAL_BYTES);
    }

    @Test
    void theCreditOfAnActiveSenderStaysCoveredWhenMemoryBecomesScarce() throws Exception {
        Transfer transfer = new Transfer(1).accelerate();
        usedBytes = LENDABLE_BYTES;

        transfer.receive(1000, transfer.line.now());

        assertThat(INITIAL_BYTES + lender.lentBytes()).isGreaterThanOrEqualTo(transfer.credit);
    }

    @Test
    void aPausedReaderRepaysAsItsDataDrains() throws Exception {
        Transfer transfer = new Transfer(1).accelerate();
        transfer.stopReading();
        assertThat(transfer.window.bytes()).isEqualTo(INITIAL_BYTES);
        assertThat(lender.lentBytes()).isEqualTo(transfer.window.waitingBytes() - INITIAL_BYTES);

        transfer.window.consumed(transfer.window.waitingBytes(), Long.MAX_VALUE);

        assertThat(lender.lentBytes()).isLessThanOrEqualTo(4 * INITIAL_BYTES);
    }

    @Test
    void thePausedDownloadsOfOneClientLeaveEnoughForAnother() throws Exception {
        for (int i = 0; i < 50; i++) {
            new Transfer(1).accelerate().stopReading();
        }

        assertThat(new Transfer(2).accelerate().line.run(200, 100, 5)).isGreaterThan(0.8);
    }

    /** A process with 40 MB of buffers, the minimum outside the small mode, can lend 20 MB. */
    @Test
    void fourPausedDownloadsLeaveEnoughForTheSameClient() throws Exception {
        lender = new WindowLender(20 << 20, () -> usedBytes);
        for (int paused = 0; paused < 50; paused++) {
            Transfer transfer = new Transfer(1).accelerate();
            if (paused == 4) {
                assertThat(transfer.line.run(200, 100, 5)).isGreaterThan(0.8);
            }
            transfer.stopReading();
        }

        assertThat(new Transfer(2).accelerate().line.run(200, 100, 5)).isGreaterThan(0.8);
    }

    @Test
    void allClientsTogetherStayWithinTheLimit() throws Exception {
        for (int client = 0; client < 100; client++) {
            new Transfer(client).accelerate().stopReading();
        }

        assertThat(lender.lentBytes()).isLessThanOrEqualTo(LENDABLE_BYTES);
    }

    /** Two galleries. While the clients' sockets still take the data, no memory is occupied. */
    @Test
    void theWholeWindowsOfManyStreamsFitIfAllReadersStopAtOnce() {
        lender = new WindowLender(20 << 20, () -> usedBytes);
        List<WindowEstimator> windows = IntStream.range(0, 200)
                .mapToObj(stream -> new WindowEstimator(lender, stream % 2, INITIAL_BYTES))
                .toList();
        for (int frame = 0; frame < 20; frame++) {
            for (WindowEstimator window : windows) {
                window.received(16_384, window.bytes() - 16_384, 0);
                window.consumed(16_384, Long.MAX_VALUE);
            }
        }

        assertThat(windows.stream().mapToLong(WindowEstimator::bytes).sum()).isBetween(16L << 20, 20L << 20);

        windows.forEach(WindowEstimator::close);
        assertThat(lender.renew(1, 0, 8 << 20, 0)).as("afterwards").isEqualTo(8 << 20);
    }

    @Test
    void activeTransfersConvergeOnEqualShares() throws Exception {
        List<Transfer> transfers =
                Stream.generate(() -> new Transfer(1)).limit(6).toList();
        for (int second = 0; second < 20; second++) {
            for (Transfer transfer : transfers) {
                transfer.accelerate();
            }
        }

        assertThat(transfers).allMatch(transfer -> transfer.window.borrowedBytes() > LENDABLE_BYTES / 12);
    }

    @Test
    void occupiedMemoryIsNotLent() throws Exception {
        Transfer transfer = new Transfer(1).accelerate();
        usedBytes = LENDABLE_BYTES;

        assertThat(transfer.accelerate().window.bytes()).isEqualTo(INITIAL_BYTES);
    }

    /** The last read of a stream may be reported after its end. */
    @Test
    void aClosedWindowRepaysItsLoanAndBorrowsNoMore() throws Exception {
        Transfer transfer = new Transfer(1).accelerate();
        transfer.window.setClient(2);

        transfer.window.close();
        transfer.window.close();
        transfer.accelerate();

        assertThat(lender.lentBytes()).isZero();
    }
}
