package io.scrimplb.proxy.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

/** One instance reads many messages, whichever clients they belong to. */
final class MessageBodyTest {
    private final MessageBody body = new MessageBody();

    private String trailersOf(String chunks) throws MalformedBodyException {
        body.expectChunked(false, true, true);
        ByteBuf in = Unpooled.wrappedBuffer(chunks.getBytes(US_ASCII));
        assertThat(body.take(in, ByteBufAllocator.DEFAULT)).isNull();
        return new String(body.trailers(), US_ASCII);
    }

    @Test
    void theTrailerOfAResponseIsNotAddedToTheNextOne() throws MalformedBodyException {
        assertThat(trailersOf("0\r\nX-Note: private\r\n\r\n")).isEqualTo("X-Note: private\r\n");

        assertThat(trailersOf("0\r\n\r\n")).isEmpty();
    }

    @Test
    void theTrailerOfAStreamIsNotAddedToTheNextMessage() {
        body.expectUntilEnd(false, true);
        assertThat(body.end("x-note: private\r\n".getBytes(US_ASCII), ByteBufAllocator.DEFAULT))
                .isNull();
        assertThat(body.trailers()).isNotEmpty();

        body.expectLength(2);

        assertThat(body.trailers()).isEmpty();
    }

    /** The head is reused too, for all responses of an event loop. */
    @Test
    void aResponseHasItsBodyAfterOneThatEndedItsStreamWithTheHead() {
        ResponseHead head = new ResponseHead();
        head.endsStream = true;
        byte[] bytes = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n".getBytes(US_ASCII);
        assertThat(head.parse(bytes, bytes.length)).isNull();

        body.expectContentOf(head, false);

        assertThat(body.remaining()).isEqualTo(2);
    }
}
