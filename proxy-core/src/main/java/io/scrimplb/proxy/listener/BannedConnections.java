package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.address.ClientAddresses;
import io.scrimplb.proxy.transport.loop.Loop;
import io.scrimplb.proxy.transport.loop.Sweepable;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Rejects new connections from banned clients and closes their existing connections. Each channel is checked on its own
 * event loop.
 */
public final class BannedConnections {
    /** Delay that coalesces a burst of ban changes into one scan of the open connections. */
    private static final long SEARCH_DELAY_MILLIS = 100;

    private static final AttributeKey<Boolean> FROM_PARENT = AttributeKey.valueOf(BannedConnections.class, "parent");

    private final List<Loop> loops;
    private final ProxyContext context;
    private final AtomicBoolean searchPlanned = new AtomicBoolean();

    public BannedConnections(List<Loop> loops, ProxyContext context) {
        this.loops = loops;
        this.context = context;
    }

    /** Marks a connection as coming from a parent load balancer. */
    static void markParent(Channel channel) {
        channel.attr(FROM_PARENT).set(true);
    }

    /**
     * Returns whether a connection's client is banned. The client address is taken from the PROXY header if there is
     * one.
     */
    static boolean isBanned(Channel channel, ProxyContext context) {
        InetSocketAddress client =
                context.bans().isEmpty() ? null : ClientAddresses.of(channel).client();
        return client != null
                && !client.isUnresolved()
                && context.bans().contains(client.getAddress())
                && !(channel.hasAttr(FROM_PARENT) && client.equals(channel.remoteAddress()));
    }

    /**
     * Returns whether to refuse a new connection because the client is banned. HTTP listeners refuse no connections
     * during domain validation, so that a ban cannot lock out the certificate authority.
     */
    static boolean refuses(Channel channel, ListenerHandle listener, ProxyContext context) {
        return isBanned(channel, context)
                && !(context.bans().isValidating() && context.snapshot().http(listener) != null);
    }

    /** Disconnects banned clients and aborts their requests, asynchronously. May be called from any thread. */
    public void disconnect() {
        if (context.bans().isEmpty() || searchPlanned.getAndSet(true)) {
            return;
        }
        Runnable search = () -> {
            searchPlanned.set(false);
            loops.forEach(loop -> loop.executor().execute(() -> {
                loop.tick();
                loop.forEachSweepable(connection -> disconnect(connection, loop));
            }));
        };
        var unused = loops.get(0).executor().schedule(search, SEARCH_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void disconnect(Sweepable holder, Loop loop) {
        Channel channel = holder.clientChannel();
        if (channel != null && !channel.isActive()) {
            return;
        }
        if (channel == null || !isBanned(channel, context)) {
            holder.endForwarded(context.bans()::contains);
        } else if (holder.isBusy() || !context.bans().isValidating()) {
            context.unattributed().countError(loop.index(), ErrorCause.BANNED);
            holder.abort();
        }
    }
}
