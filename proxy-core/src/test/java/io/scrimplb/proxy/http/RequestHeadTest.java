package io.scrimplb.proxy.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.spec.LimitSpec;
import java.util.List;
import org.junit.jupiter.api.Test;

/** One instance reads all requests of an event loop, in every version of HTTP. */
final class RequestHeadTest {
    @Test
    void aRequestOfHttp1IsFramedByItsOwnHeaderAfterOneOfHttp2() {
        RequestHead head = new RequestHead();
        head.http2 = true;
        byte[] bytes = "POST / HTTP/1.1\r\nHost: a.test\r\n\r\n".getBytes(US_ASCII);

        assertThat(head.parse(bytes, bytes.length, LimitSpec.defaults())).isNull();

        assertThat(head.hasBody()).isFalse();
    }

    /** The scheme of such a URL would be compared with that of the next client's connection. */
    @Test
    void aPathIsNotTakenForAWholeUrlAfterARequestThatHadOne() {
        RequestHead head = new RequestHead();
        for (String target : List.of("http://a.test/", "/")) {
            byte[] bytes = ("GET " + target + " HTTP/1.1\r\nHost: a.test\r\n\r\n").getBytes(US_ASCII);
            assertThat(head.parse(bytes, bytes.length, LimitSpec.defaults())).isNull();
        }

        assertThat(head.absoluteTarget).isFalse();
    }
}
