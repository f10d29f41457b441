package io.scrimplb.app.platform.peers;

import java.time.Duration;

/**
 * A type of request between load balancers. Send requests with {@link Peers#ask}, and register a handler with {@link
 * Peers#answer}.
 *
 * @param name the message topic, which must match {@code [a-z-]{1,25}}; see also {@link Peers#onDemand}
 * @param resendInterval how long to wait for an answer before resending; zero to never resend
 * @param maxChars maximum length of an encoded request or answer. Long texts are split across messages
 * @param maxInProgress maximum number of incoming requests in progress. Further requests are dropped
 */
public record Question<Q, A>(
        String name, Codec<Q> requests, Codec<A> answers, Duration resendInterval, int maxChars, int maxInProgress) {
    private static final Duration DEFAULT_RESEND_INTERVAL = Duration.ofMillis(500);
    private static final String ANSWER_SUFFIX = "-answer";

    public Question {
        Peers.checkTopic(name + ANSWER_SUFFIX);
    }

    /**
     * Creates a question with default settings. Requests are resent every 500 ms. Queued requests are limited by memory
     * use, not by number.
     */
    public Question(String name, Codec<Q> requests, Codec<A> answers) {
        this(name, requests, answers, DEFAULT_RESEND_INTERVAL, Topic.MAX_CHARS, Integer.MAX_VALUE);
    }

    public Question<Q, A> withResendInterval(Duration interval) {
        return new Question<>(name, requests, answers, interval, maxChars, maxInProgress);
    }

    public Question<Q, A> withMaxChars(int chars) {
        return new Question<>(name, requests, answers, resendInterval, chars, maxInProgress);
    }

    public Question<Q, A> withMaxInProgress(int count) {
        return new Question<>(name, requests, answers, resendInterval, maxChars, count);
    }

    String answerTopic() {
        return name + ANSWER_SUFFIX;
    }
}
