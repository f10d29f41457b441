package io.scrimplb.proxy.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.scrimplb.proxy.transport.loop.Loop;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The immutable TLS settings for the endpoints of one upstream. */
public final class EndpointTls {
    private final EndpointTlsContexts contexts;
    private final Optional<String> serverName;
    private final @Nullable EndpointTls http1;

    private EndpointTls(EndpointTlsContexts contexts, Optional<String> serverName, @Nullable EndpointTls http1) {
        this.contexts = contexts;
        this.serverName = serverName;
        this.http1 = http1;
    }

    static EndpointTls of(EndpointTlsContexts contexts, Optional<String> serverName) {
        return new EndpointTls(contexts, serverName, new EndpointTls(contexts, serverName, null));
    }

    /** Returns the TLS contexts, which are shared by upstreams that trust the same CAs. */
    public EndpointTlsContexts contexts() {
        return contexts;
    }

    /** Returns a variant that offers only HTTP/1.1, for requests that HTTP/2 cannot carry. */
    public EndpointTls http1() {
        return http1 == null ? this : http1;
    }

    /**
     * Creates the handlers for an endpoint connection.
     *
     * @param timeout the handshake timeout
     * @param inside the handler for the decrypted data, which is activated after the handshake
     * @param failed called with the cause if the handshake fails
     */
    public ChannelHandler handlers(
            Loop loop, InetSocketAddress address, Duration timeout, ChannelHandler inside, Consumer<Throwable> failed) {
        return new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                String host = serverName.orElseGet(() -> address.getAddress().getHostAddress());
                SslContext context = http1 == null ? contexts.http1() : contexts.any();
                // The port argument is not used for connecting, only as part of the TLS session cache key. Pass a hash
                // of the endpoint's address, so that different endpoints with the same server name and port do not
                // share sessions.
                SslHandler engine = context.newHandler(channel.alloc(), host, 1 + (address.hashCode() & 0x7fff_fffe));
                engine.setHandshakeTimeoutMillis(0);
                TlsRecordDecoder records = new TlsRecordDecoder();
                // Split the incoming bytes into complete TLS records.
                channel.pipeline().addLast(records);
                // Encrypts and decrypts.
                channel.pipeline().addLast(engine);
                // Reports the connection as active once the TLS handshake has succeeded.
                channel.pipeline().addLast(new EndpointHandshake(loop, timeout, records, engine, failed));
                channel.pipeline().addLast(inside);
            }
        };
    }
}
