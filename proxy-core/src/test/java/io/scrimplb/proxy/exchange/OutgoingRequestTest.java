package io.scrimplb.proxy.exchange;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.http.MalformedBodyException;
import io.scrimplb.proxy.http.RequestHead;
import io.scrimplb.proxy.spec.LimitSpec;
import org.junit.jupiter.api.Test;

/** One instance sends many requests, whichever clients they belong to. */
final class OutgoingRequestTest {
    @Test
    void aBodyIsForwardedAfterOneThatWasDiscarded() throws MalformedBodyException {
        RequestHead head = new RequestHead();
        byte[] bytes = "POST / HTTP/1.1\r\nHost: a.test\r\nContent-Length: 2\r\n\r\n".getBytes(US_ASCII);
        assertThat(head.parse(bytes, bytes.length, LimitSpec.defaults())).isNull();
        OutgoingRequest request = new OutgoingRequest();
        request.begin(head, true);
        request.startDiscarding();
        request.drop();

        request.begin(head, true);

        ByteBuf body = Unpooled.wrappedBuffer("hi".getBytes(US_ASCII));
        assertThat(request.nextPart(body, ByteBufAllocator.DEFAULT, 0))
                .extracting(part -> part.toString(US_ASCII))
                .isEqualTo("hi");
    }
}
