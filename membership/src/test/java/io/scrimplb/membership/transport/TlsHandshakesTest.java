package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.membership.trust.ClusterSecret;
import io.scrimplb.membership.trust.TestCredentials;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

final class TlsHandshakesTest {
    /** Else a stranger could fill the log with stack traces, by a wrong first message and a quick close. */
    @Test
    void aStepThatFailsAfterTheConnectionHasEndedIsNotReported() throws Exception {
        try (TlsHandshakes handshakes = new TlsHandshakes(TestCredentials.of(ClusterSecret.generate()))) {
            SslHandler tls = handshakes.server(Runnable::run);
            EmbeddedChannel channel = new EmbeddedChannel(tls);
            ChannelHandlerContext context = channel.pipeline().context(tls);
            channel.finishAndReleaseAll();

            tls.exceptionCaught(context, new SSLHandshakeException("no matching protocol"));

            assertThatCode(channel::checkException).doesNotThrowAnyException();
        }
    }
}
