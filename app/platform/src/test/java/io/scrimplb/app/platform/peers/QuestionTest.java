package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.ManualWorker;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QuestionTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Question<String, String> ECHO = new Question<>("echo", Codec.TEXT, Codec.TEXT)
            .withMaxChars(3 * Chunk.CHARS)
            .withMaxInProgress(4);

    private final SimulatedNetwork network = new SimulatedNetwork();
    private final ManualWorker time = new ManualWorker();
    private final Peers own = network.join("own", new Peers());
    private final Peers other = network.join("other", new Peers());
    private final AtomicInteger handled = new AtomicInteger();

    @BeforeEach
    void answer() {
        network.join("silent", new Peers());
        other.answer(ECHO, time, (from, text) -> handled.incrementAndGet() + text);
    }

    private CompletableFuture<Map<String, String>> ask(String text, String... targets) {
        var answers = own.ask(ECHO, List.of(targets), text, TIMEOUT, time);
        time.runDue();
        return answers;
    }

    @Test
    void eachCallGetsItsOwnAnswerAndLeavesNoTimer() {
        var first = own.ask(ECHO, List.of("other"), "a", TIMEOUT, time);
        assertThat(ask("b", "other")).isCompletedWithValue(Map.of("other", "2b"));
        assertThat(first).isCompletedWithValue(Map.of("other", "1a"));
        assertThat(time.isIdleAfter(Duration.ZERO)).isTrue();
    }

    @Test
    void aSilentMemberIsAwaitedUntilTheTimeout() {
        var answers = ask("a", "other", "silent");
        time.advance(TIMEOUT.minusMillis(1));
        assertThat(answers).isNotDone();
        time.advance(Duration.ofMillis(1));
        assertThat(answers).isCompletedWithValue(Map.of("other", "1a"));
        assertThat(handled).hasValue(1);
    }

    @Test
    void aMemberThatLeavesOrIsUnknownIsNotAwaited() {
        var answers = ask("a", "silent", "unknown");
        network.leave("silent");
        time.runDue();
        assertThat(answers).isCompletedWithValue(Map.of());
    }

    @Test
    void aCancelledRequestIsNotResent() {
        ask("a", "silent").cancel(false);
        assertThat(time.isIdleAfter(Duration.ZERO)).isTrue();
    }

    @Test
    void onlyAMemberThatWasAskedCanAnswer() {
        var answers = ask("a", "silent");
        network.send(new SimulatedNetwork.Message("other", "own", "echo-answer", "1 0 0 1 forged"));
        time.advance(TIMEOUT);
        assertThat(answers).isCompletedWithValue(Map.of());
    }

    @Test
    void theChunksOfTwoIncompleteAnswersAreNotMixed() {
        String text = "x" + "\ud83d\ude00".repeat(Chunk.CHARS / 2 + 10);
        AtomicInteger chunks = new AtomicInteger();
        network.lose(message -> message.from().equals("other") && Set.of(2, 3).contains(chunks.incrementAndGet()));
        network.tap(message -> assertThat(message.text())
                .hasSizeLessThanOrEqualTo(Topic.MAX_CHARS)
                .matches(StandardCharsets.UTF_8.newEncoder()::canEncode));
        var answers = ask(text, "other");
        time.advance(TIMEOUT);
        assertThat(answers).isCompletedWithValue(Map.of("other", "3" + text));
    }

    @Test
    void anOversizedRequestIsNotHandled() {
        var unused = own.ask(
                ECHO.withMaxChars(Integer.MAX_VALUE), List.of("other"), "x".repeat(5 * Chunk.CHARS), TIMEOUT, time);
        time.advance(TIMEOUT);
        assertThat(handled).hasValue(0);
    }

    @ParameterizedTest
    @CsvSource({"2,2", "100,4"})
    void aBusyHandlerGetsEachResentRequestOnceAndNoMoreThanTheLimit(int calls, int expected) {
        ManualWorker busy = new ManualWorker();
        other.answer(ECHO, busy, (from, text) -> handled.incrementAndGet() + text);
        IntStream.range(0, calls).forEach(i -> ask("a", "other"));
        time.advance(TIMEOUT);
        busy.runDue();
        assertThat(handled).hasValue(expected);
    }

    @Test
    void aRequestThatIsDeclinedIsHandledAgainWhenItIsResent() {
        other.answerLater(
                ECHO,
                time,
                (from, text) ->
                        handled.incrementAndGet() < 7 ? Peers.noAnswer() : CompletableFuture.completedFuture(text));
        var answers = ask("a", "other");
        time.advance(TIMEOUT);
        assertThat(answers).isCompletedWithValue(Map.of("other", "a"));
    }
}
