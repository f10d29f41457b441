package io.scrimplb.app.core.peers;

import java.time.Duration;

/**
 * A kind of request that one load balancer sends to others with {@link Peers#ask}, and that they handle with {@link
 * Peers#answer}.
 *
 * @param name matches {@code [a-z-]{1,25}}. It is also the topic of the requests, for {@link Peers#onDemand}
 * @param resendInterval how long to wait for an answer before the request is resent; zero to send it only once
 * @param maxChars maximum length of an encoded request or answer. A text that exceeds one message is sent in chunks
 * @param maxInProgress maximum number of received requests that are queued or being handled. Further requests are dropped
 */
public record Question<Q, A>(
        String name, Codec<Q> requests, Codec<A> answers, Duration resendInterval, int maxChars, int maxInProgress) {
    private static final Duration DEFAULT_RESEND_INTERVAL = Duration.ofMillis(500);
    private static final String ANSWER_SUFFIX = "-answer";

    public Question {
        Peers.checkTopic(name + ANSWER_SUFFIX);
    }

    /** Creates a question whose requests are resent every 500 ms, and whose queue is limited only by its size in memory. */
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
