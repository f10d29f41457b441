package io.scrimplb.proxy.h1;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.scrimplb.proxy.exchange.Exchange;
import io.scrimplb.proxy.spec.LimitSpec;
import io.scrimplb.proxy.transport.DetachedLoop;
import org.junit.jupiter.api.Test;

/** One instance reads all requests of a connection. */
final class HeadReaderTest {
    private static final String GET = "GET / HTTP/1.1\r\nHost: a.test\r\n\r\n";

    private final H1Resources h1 =
            new H1Resources(null, new Exchange.Pool(DetachedLoop.make(), null), listener -> null);
    private final HeadReader reader = new HeadReader();

    private boolean findsHeadIn(String unread) {
        return reader.read(
                Unpooled.wrappedBuffer(unread.getBytes(US_ASCII)),
                h1,
                h1.exchanges.requestHead(),
                LimitSpec.defaults());
    }

    /** Some clients send an empty line after every body. */
    @Test
    void theLimitOfFourEmptyLinesHoldsForEachRequestByItself() {
        assertThat(findsHeadIn("\r\n".repeat(4) + GET)).isTrue();

        assertThat(findsHeadIn("\r\n" + GET)).isTrue();
    }
}
