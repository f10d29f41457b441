package io.scrimplb.proxy.listener;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.scrimplb.proxy.routing.ListenerHandle;
import io.scrimplb.proxy.routing.ProxyContext;
import io.scrimplb.proxy.telemetry.ErrorCause;
import io.scrimplb.proxy.transport.ClientAddresses;
import io.scrimplb.proxy.transport.Loop;
import io.scrimplb.proxy.transport.Sweepable;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** Refuses and ends the connections of banned clients. A channel is judged on its event loop. */
public final class BannedConnections {
    /** Many changes within this time cause one search for open connections. */
    private static final long SEARCH_DELAY_MILLIS = 100;

    private static final AttributeKey<Boolean> FROM_PARENT = AttributeKey.valueOf(BannedConnections.class, "parent");

    private final List<Loop> loops;
    private final ProxyContext context;
    private final AtomicBoolean searchPlanned = new AtomicBoolean();

    public BannedConnections(List<Loop> loops, ProxyContext context) {
        this.loops = loops;
        this.context = context;
    }

    /** Notes that the other end of a connection is a parent. */
    static void markParent(Channel channel) {
        channel.attr(FROM_PARENT).set(true);
    }

    /** Whether the client of a connection is banned: the one in its PROXY header, else its other end. */
    static boolean isBanned(Channel channel, ProxyContext context) {
        InetSocketAddress client =
                context.bans().isEmpty() ? null : ClientAddresses.of(channel).client();
        return client != null
                && !client.isUnresolved()
                && context.bans().contains(client.getAddress())
                && !(channel.hasAttr(FROM_PARENT) && client.equals(channel.remoteAddress()));
    }

    /** Whether a new connection has to be closed. */
    static boolean refuses(Channel channel, ListenerHandle listener, ProxyContext context) {
        return isBanned(channel, context)
                && !(context.bans().isValidating() && context.snapshot().http(listener) != null);
    }

    /** Ends the connections and requests of banned clients soon. Any thread; returns at once. */
    public void disconnect() {
        if (context.bans().isEmpty() || searchPlanned.getAndSet(true)) {
            return;
        }
        Runnable search = () -> {
            searchPlanned.set(false);
            loops.forEach(loop -> loop.executor().execute(() -> {
                loop.tick();
                loop.forEachSweepable(one -> disconnect(one, loop));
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
            context.unattributed().error(loop.index(), ErrorCause.BANNED);
            holder.abort();
        }
    }
}
