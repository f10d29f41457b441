package io.scrimplb.app.acme.order;

import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;

/**
 * Thrown when an order does not produce a certificate. The {@link OrderLedger} uses it to schedule the next attempt.
 * Failures are expected, so the exception has no stack trace. Immutable.
 */
final class OrderFailure extends Exception {
    /**
     * Maximum length of a reason, because messages from the CA can be arbitrarily long. Let's Encrypt's message about a
     * paused host, with its link, has up to 1,000 characters, and may follow the result of our own check.
     */
    static final int MAX_REASON_CHARACTERS = 2_000;

    private static final long serialVersionUID = 1;

    /** Retry delay after a rate limit error if the CA does not specify one. */
    private static final Duration RATE_LIMITED = Duration.ofHours(1);

    private static final String INTERNAL_ERROR = "serverInternal";
    private static final String REJECTED_NAME = "rejectedIdentifier";
    private static final String INVALID_CONTACT = "invalidContact";
    private static final String UNSUPPORTED_CONTACT = "unsupportedContact";
    private static final String NO_ACCOUNT = "accountDoesNotExist";

    /**
     * Matches acme4j's exception message for a bare HTTP 429 or 5xx response, meaning one without ACME error details. A
     * proxy in front of the CA may send such a response.
     */
    private static final Pattern UNAVAILABLE = Pattern.compile("HTTP (429|5[0-9]{2})");

    /** The path of the page on which Let's Encrypt lets an operator unpause an account. */
    private static final String UNPAUSE_PAGE = "/unpause?";

    /** Matches a link at the end of a message. */
    private static final Pattern FINAL_LINK = Pattern.compile("(?<=\\s)https://\\S+[\\w/=-]$");

    enum Kind {
        /**
         * The CA rejected the order or could not validate the host. Such failures count towards the CA's per-host rate
         * limit.
         */
        AUTHORITY,
        /**
         * A failure that does not count toward the CA's rate limits. For example, the CA was unreachable, or our own
         * DNS check found that the host does not point to this cluster.
         */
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

    /**
     * Creates a failure that was detected on our side, such as a wrong DNS record, and so does not count toward the
     * CA's rate limits. The order can be resumed, and orders for other hosts are not delayed.
     */
    static OrderFailure local(String reason) {
        return new OrderFailure(Kind.LOCAL, excerpt(reason), null, false, true);
    }

    /**
     * Creates the failure for an order that the CA rejected. The order cannot be resumed. Orders for other hosts are
     * not delayed.
     */
    static OrderFailure authority(String reason) {
        return new OrderFailure(Kind.AUTHORITY, excerpt(reason), null, false, false);
    }

    /**
     * Converts the CA's refusal to create an account, which pauses all orders. Unless the CA is limiting or failing, the
     * cause is in our settings, and the attempt counts toward no limit.
     */
    static OrderFailure ofAccount(AcmeServerException refusal, Instant now) {
        OrderFailure failure = of(refusal, now);
        return failure.forAllHosts
                ? failure.resumable(true)
                : local(failure.reason).forAllHosts();
    }

    /**
     * Converts an acme4j or network exception.
     *
     * @param now the CA's time; see {@link #withTimes}
     */
    static OrderFailure of(Exception fault, Instant now) {
        if (fault instanceof AcmeLazyLoadingException lazy && lazy.getCause() instanceof AcmeException cause) {
            return of(cause, now);
        }
        if (fault instanceof AcmeRateLimitedException limited) {
            String text = text(limited.getProblem());
            if (text.contains(UNPAUSE_PAGE)) {
                // This limit concerns only one host, and ends when the operator opens the link, not at a certain time.
                return authority(text);
            }
            return authority(text)
                    .notBefore(limited.getRetryAfter().orElse(now.plus(RATE_LIMITED)))
                    .forAllHosts();
        }
        if (fault instanceof AcmeServerException refused) {
            String meaning = switch (typeOf(refused.getProblem())) {
                case REJECTED_NAME -> "the CA does not accept this name, so check the spelling; ";
                case INVALID_CONTACT, UNSUPPORTED_CONTACT -> "set acme.email to an address that the CA accepts; ";
                default -> "";
            };
            OrderFailure failure = authority(meaning + text(refused.getProblem()));
            // After a serverInternal error (RFC 8555, 6.7), pause the orders for all hosts, because the CA may be
            // overloaded.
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

    /** Returns a copy of this failure that forbids a retry before {@code time}. */
    OrderFailure notBefore(Instant time) {
        return new OrderFailure(kind, reason, time, forAllHosts, resumable);
    }

    /** Returns a copy whose time is converted, from the CA's clock to ours. */
    OrderFailure withTimes(UnaryOperator<Instant> conversion) {
        return notBefore == null ? this : notBefore(conversion.apply(notBefore));
    }

    /** Returns a copy of this failure that pauses all certificate orders. Use it when the CA is down. */
    OrderFailure forAllHosts() {
        return new OrderFailure(kind, reason, notBefore, true, resumable);
    }

    OrderFailure withReason(String text) {
        return new OrderFailure(kind, excerpt(text), notBefore, forAllHosts, resumable);
    }

    /** Returns a copy that specifies whether the order can be resumed. */
    OrderFailure resumable(boolean can) {
        return new OrderFailure(kind, reason, notBefore, forAllHosts, can);
    }

    Kind kind() {
        return kind;
    }

    /** Returns the reason as a single printable line that contains no secrets. */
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

    /**
     * Returns whether the error means that the CA does not know the account, for example because the CA was
     * reinstalled.
     */
    static boolean accountUnknown(Exception fault) {
        return isOf(fault, NO_ACCOUNT);
    }

    static boolean contactRefused(Exception fault) {
        return isOf(fault, INVALID_CONTACT) || isOf(fault, UNSUPPORTED_CONTACT);
    }

    /**
     * Returns whether to retry a rejected renewal as a new order.
     *
     * <p>A renewal refers to the old certificate in its {@code replaces} field (RFC 9773, 5). The CA may reject that
     * reference, for example if the certificate belongs to another account. The error type varies between CAs, so we
     * retry after any error except "rate limited" and "unknown account".
     */
    static boolean worthANewOrder(AcmeServerException fault) {
        return !(fault instanceof AcmeRateLimitedException) && !accountUnknown(fault);
    }

    private static boolean isOf(Exception fault, String type) {
        return fault instanceof AcmeServerException refused
                && typeOf(refused.getProblem()).equals(type);
    }

    /** Formats a problem document (RFC 7807), including its per-host subproblems (RFC 8555, 6.7.1). */
    static String text(Problem problem) {
        StringBuilder text = new StringBuilder("the CA says ")
                .append(typeOf(problem))
                .append(problem.getDetail()
                        .map(detail -> ": " + withClosedLink(detail))
                        .orElse(""));
        for (Problem part : problem.getSubProblems()) {
            text.append("; ").append(part.getDetail().orElse(part.getType().toString()));
        }
        return text.toString();
    }

    /** Puts a final link in angle brackets, so that the punctuation that follows it is not copied with it. */
    private static String withClosedLink(String detail) {
        return FINAL_LINK.matcher(excerpt(detail)).replaceFirst("<$0>");
    }

    /** Like {@link #text}, but first says in plain words why the CA could not reach us at a name (RFC 8555, 6.7). */
    static String textOfFailedVisit(Problem problem) {
        String meaning = switch (typeOf(problem)) {
            case "dns" -> "the CA finds no address for this name, so check the spelling and the DNS record; ";
            case "connection" ->
                "the CA cannot connect, so check the spelling of the name, its DNS record, and that ports 80 and 443 are open; ";
            case "unauthorized", "incorrectResponse" ->
                "the CA may have reached another server, so check the spelling of the name and its DNS record; ";
            default -> "";
        };
        return meaning + text(problem);
    }

    private static String typeOf(Problem problem) {
        String type = problem.getType().toString();
        return type.substring(type.lastIndexOf(':') + 1);
    }

    /** Returns untrusted text as one line that fits into a reason. */
    static String excerpt(String text) {
        return UntrustedText.shorten(UntrustedText.oneLine(text), MAX_REASON_CHARACTERS);
    }

    /** Returns a copy whose reason ends with {@code advice}, even if the rest has to be shortened. */
    OrderFailure withAdvice(String advice) {
        String shortened = UntrustedText.shorten(reason(), MAX_REASON_CHARACTERS - advice.length());
        return new OrderFailure(kind, shortened + advice, notBefore, forAllHosts, resumable);
    }
}
