package io.scrimplb.proxy.strict;

import io.scrimplb.proxy.http.ResponseHead;
import io.scrimplb.proxy.spec.LimitSpec;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Limits for a head, tested to the byte and to the line, and the status code of each. */
class HeadLimitTest {
    @RegisterExtension
    static final StrictProxy PROXY = StrictProxy.withLimits(4096, 10);

    /** As the proxy in these tests has them. */
    private static final int HEAD_BYTES = 4096;

    private static final int HEADER_COUNT = 10;

    private static final int WIDE_HEAD_BYTES = LimitSpec.defaults().headerBytes();

    @RegisterExtension
    static final StrictProxy WIDE = StrictProxy.withDefaults();

    private static final ErrorReply TOO_LARGE = new ErrorReply(
            "431 Request Header Fields Too Large", "head-too-large", "the request header is too large", "close");
    private static final ErrorReply TOO_LONG =
            new ErrorReply("414 URI Too Long", "target-too-long", "the request target is too long", "close");

    /** A line that brings the head to this size, together with two more lines. */
    private static String filler(int headBytes) {
        return "X-Fill: " + "x".repeat(headBytes - Wire.get("X-Fill: ").length());
    }

    private static String[] lines(int count) {
        String[] lines = new String[count];
        java.util.Arrays.fill(lines, "X-A: 1");
        return lines;
    }

    static Stream<Case> cases() {
        String full = filler(HEAD_BYTES);
        String answer = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nX-Fill: \r\n\r\n";
        String fullAnswer = answer.replace("X-Fill: ", "X-Fill: " + "x".repeat(HEAD_BYTES - answer.length())) + "ok";
        return Stream.of(
                Case.passes(
                        "a head of just as many bytes as may be",
                        "header-bytes",
                        Wire.get(full),
                        Wire.getArrived(full)),
                Case.refused("a head of one byte more", "header-bytes", Wire.get(full + "x"), TOO_LARGE),
                Case.refused(
                        "a head of one byte more whose end is all that is missing",
                        "header-bytes",
                        Wire.get(full).substring(0, HEAD_BYTES - 1) + "x",
                        TOO_LARGE),
                Case.refused(
                        "a head that never ends",
                        "header-bytes",
                        "GET / HTTP/1.1\r\nHost: a.test\r\nX-A: " + "x".repeat(3 * HEAD_BYTES),
                        TOO_LARGE),
                Case.refused(
                        "a request line that never ends",
                        "header-bytes",
                        "GET /" + "x".repeat(3 * HEAD_BYTES),
                        TOO_LONG),
                Case.refused("a method that never ends", "header-bytes", "A".repeat(3 * HEAD_BYTES), TOO_LONG),
                Case.passes(
                        "as many lines as may be",
                        "header-count",
                        Wire.get(lines(HEADER_COUNT - 1)),
                        Wire.getArrived(lines(HEADER_COUNT - 1))),
                Case.refused("one line more", "header-count", Wire.get(lines(HEADER_COUNT)), TOO_LARGE),
                Case.refused(
                        "one line more, which is Content-Length",
                        "header-count",
                        Wire.get(lines(HEADER_COUNT - 1)).replace("\r\n\r\n", "\r\nContent-Length: 5\r\n\r\n")
                                + "hello",
                        TOO_LARGE),
                reusedAnswer(
                        Case.answer("a response head of just as many bytes as may be", "header-bytes", fullAnswer),
                        fullAnswer),
                Case.badAnswer(
                        "a response head of one byte more",
                        "header-bytes",
                        fullAnswer.replace("X-Fill: ", "X-Fill: x")),
                Case.badAnswer(
                        "a response head that never ends",
                        "header-bytes",
                        "HTTP/1.1 200 OK\r\nX-A: " + "x".repeat(3 * HEAD_BYTES)));
    }

    /** The proxy writes Content-Length at the end of the head. */
    private static Case reusedAnswer(Case played, String answer) {
        String length = "Content-Length: 2\r\n";
        return played.seen(answer.replace(length, "").replace("\r\n\r\n", "\r\n" + length + "\r\n"));
    }

    private static String[] answerLines(int count) {
        String[] lines = lines(count);
        lines[0] = "Content-Length: 2";
        return lines;
    }

    private static String[] rotated(String[] lines) {
        String[] result = lines.clone();
        System.arraycopy(lines, 1, result, 0, lines.length - 1);
        result[lines.length - 1] = lines[0];
        return result;
    }

    static Stream<Case> wide() {
        String rest = Wire.head("GET / HTTP/1.1", "Host: a.test");
        String full = "/" + "x".repeat(WIDE_HEAD_BYTES - rest.length());
        return Stream.of(
                Case.passes(
                        "a target that fills the head",
                        "header-bytes",
                        Wire.head("GET " + full + " HTTP/1.1", "Host: a.test"),
                        Wire.arrived("GET " + full + " HTTP/1.1", "Host: a.test")),
                Case.refused(
                        "a target of one byte more",
                        "header-bytes",
                        Wire.head("GET " + full + "x HTTP/1.1", "Host: a.test"),
                        TOO_LARGE),
                Case.refused("a target that never ends", "header-bytes", "GET " + full.repeat(2), TOO_LONG),
                Case.answer(
                                "a response with as many lines as may be",
                                "MAX_LINES",
                                Wire.ok(answerLines(ResponseHead.MAX_LINES)) + "ok")
                        .seen(Wire.ok(rotated(answerLines(ResponseHead.MAX_LINES))) + "ok"),
                Case.badAnswer(
                        "a response with one line more",
                        "MAX_LINES",
                        Wire.ok(answerLines(ResponseHead.MAX_LINES + 1)) + "ok"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("wide")
    void isBoundedByTheDefaults(Case played) throws Exception {
        WIDE.verify(played);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void isBoundedToTheByte(Case played) throws Exception {
        PROXY.verify(played);
    }
}
