package io.scrimplb.proxy.strict;

import io.scrimplb.testing.Part;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The connection closes when a client pauses at a point where a careless server would already respond (pause-based desync, Kettle
 * 2022).
 */
@Tag(Part.TIMING)
class PauseTest {
    @RegisterExtension
    static final StrictProxy PROXY = StrictProxy.withClientIdle(Duration.ofMillis(300));

    private static Case late(String name, String request, String arrived) {
        ErrorReply timeout = new ErrorReply(
                "408 Request Timeout", "client-timeout", "timed out waiting for the request body", "close");
        return Case.passes(name, "pause-based desync, Kettle 2022", request, arrived)
                .seenThenClosed(timeout.text())
                .notReused();
    }

    static Stream<Case> cases() {
        ErrorReply timeout = new ErrorReply(
                "408 Request Timeout", "header-timeout", "timed out waiting for the request header", "close");
        // A body that has not arrived, or that looks like a request, must not be followed by another request.
        String head = Wire.arrived("POST / HTTP/1.1", "Connection: close", "Host: a.test", "Content-Length: 100");
        return Stream.of(
                Case.refused(
                        "inside a head",
                        "pause-based desync, Kettle 2022",
                        "GET / HTTP/1.1\r\nHost: a.test\r\n",
                        timeout),
                late("before a body", Wire.post("Content-Length: 100"), head),
                late("inside a body", Wire.post("Content-Length: 100") + Wire.SMUGGLED, head + Wire.SMUGGLED),
                late("before the last chunk", Wire.chunked("5\r\nhello\r\n"), Wire.chunkedArrived("5\r\nhello\r\n")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void endsInsteadOfBeingGuessed(Case played) throws Exception {
        PROXY.verify(played);
    }
}
