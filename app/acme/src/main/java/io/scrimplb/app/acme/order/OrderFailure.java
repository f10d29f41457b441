package io.scrimplb.app.acme.order;

import io.scrimplb.seed.io.IoErrorText;
import io.scrimplb.seed.io.VisibleCharacters;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;

/**
 * Why an order did not lead to a certificate. An order throws it, and the {@link OrderLedger} derives the time of the
 * next attempt from it. Failures are expected, so it carries no stack trace. Immutable.
 */
final class OrderFailure extends Exception {
    /** Longest reason in characters; what an authority sends may be of any length. */
    static final int MAX_REASON_CHARACTERS = 400;

    private static final long serialVersionUID = 1;

    /** Pause after a rate limit if the authority does not say how long it lasts. */
    private static final Duration RATE_LIMITED = Duration.ofHours(1);

    private static final String INTERNAL_ERROR = "serverInternal";
    private static final String NO_ACCOUNT = "accountDoesNotExist";

    /** How acme4j reports an answer without a problem document, such as one from a proxy in front of the authority. */
    private static final Pattern UNAVAILABLE = Pattern.compile("HTTP (429|5[0-9]{2})");

    enum Kind {
        /** The authority refused, or its validation failed. It limits such failures for each host. */
        AUTHORITY,
        /** It failed before the authority counted anything: DNS points elsewhere, or the network is down. */
        LOCAL
    }

    private final Kind kind;
    private final String reason;
    private final @Nullable Instant notBefore;
    private final boolean forAllHosts;
    private final boolean resumable;

    private OrderFailure(
            Kind kind, String reason, @Nullable Instant notBefore, boolean forAllHosts, boolean resumable) {
        super(reason, null, false, false);
        this.kind = kind;
        this.reason = reason;
        this.notBefore = notBefore;
        this.forAllHosts = forAllHosts;
        this.resumable = resumable;
    }

    /** Fails one host. The order, if there is one, can be resumed. */
    static OrderFailure local(String reason) {
        return new OrderFailure(Kind.LOCAL, printable(reason), null, false, true);
    }

    /** Fails one host and ends its order. */
    static OrderFailure authority(String reason) {
        return new OrderFailure(Kind.AUTHORITY, printable(reason), null, false, false);
    }

    /** Translates an exception of acme4j or of the network. */
    static OrderFailure of(Exception fault, Instant now) {
        if (fault instanceof AcmeLazyLoadingException lazy && lazy.getCause() instanceof AcmeException cause) {
            return of(cause, now);
        }
        if (fault instanceof AcmeRateLimitedException limited) {
            return authority(text(limited.getProblem()))
                    .notBefore(limited.getRetryAfter().orElse(now.plus(RATE_LIMITED)))
                    .forAllHosts();
        }
        if (fault instanceof AcmeServerException refused) {
            OrderFailure failure = authority(text(refused.getProblem()));
            // An overloaded authority says this too (RFC 8555, 6.7).
            return isOf(refused, INTERNAL_ERROR) ? failure.forAllHosts() : failure;
        }
        if (fault instanceof AcmeNetworkException || fault instanceof IOException) {
            return local("the CA cannot be reached: " + IoErrorText.text(fault)).forAllHosts();
        }
        OrderFailure failure = local("the request to the CA failed: " + IoErrorText.text(fault));
        boolean unavailable = fault instanceof AcmeException
                && UNAVAILABLE.matcher(IoErrorText.text(fault)).find();
        return unavailable ? failure.forAllHosts() : failure;
    }

    /** The same, with the earliest time at which the authority accepts another attempt. */
    OrderFailure notBefore(Instant time) {
        return new OrderFailure(kind, reason, time, forAllHosts, resumable);
    }

    /** The same, for a failure that would have hit any other host too. */
    OrderFailure forAllHosts() {
        return new OrderFailure(kind, reason, notBefore, true, resumable);
    }

    /** The same, with or without an order at the authority that can be resumed. */
    OrderFailure resumable(boolean can) {
        return new OrderFailure(kind, reason, notBefore, forAllHosts, can);
    }

    Kind kind() {
        return kind;
    }

    /** One printable line without secrets. */
    String reason() {
        return reason;
    }

    Optional<Instant> notBefore() {
        return Optional.ofNullable(notBefore);
    }

    boolean isForAllHosts() {
        return forAllHosts;
    }

    boolean isResumable() {
        return resumable;
    }

    /** Whether the authority does not know the account, for example after it was set up anew. */
    static boolean accountUnknown(Exception fault) {
        return isOf(fault, NO_ACCOUNT);
    }

    /**
     * Whether an order that named its predecessor (RFC 9773, 5) and was refused should be repeated without naming it.
     * Authorities use different problem types for this: another order named it already, it belongs to another account,
     * or they have forgotten it. Only a rate limit or an unknown account would stop the second order too.
     */
    static boolean worthANewOrder(AcmeServerException fault) {
        return !(fault instanceof AcmeRateLimitedException) && !accountUnknown(fault);
    }

    private static boolean isOf(Exception fault, String type) {
        return fault instanceof AcmeServerException refused
                && refused.getProblem().getType().toString().endsWith(":" + type);
    }

    /** A problem document (RFC 7807) with the details for each host (RFC 8555, 6.7.1). */
    static String text(Problem problem) {
        String type = problem.getType().toString();
        StringBuilder text = new StringBuilder("the CA says ")
                .append(type.substring(type.lastIndexOf(':') + 1))
                .append(problem.getDetail().map(detail -> ": " + detail).orElse(""));
        for (Problem part : problem.getSubProblems()) {
            text.append("; ").append(part.getDetail().orElse(part.getType().toString()));
        }
        return text.toString();
    }

    /** Makes text from outside safe for a log line: visible characters, one line, limited length. */
    static String printable(String text) {
        StringBuilder clean = new StringBuilder();
        text.codePoints()
                .limit(MAX_REASON_CHARACTERS)
                .forEach(point -> clean.appendCodePoint(VisibleCharacters.contains(point) ? point : ' '));
        return clean.toString().strip();
    }
}
