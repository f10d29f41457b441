package io.scrimplb.proxy.transport.loop;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;

/**
 * A handler that buffers input before passing it to the protocol handler. The buffered bytes count against the memory
 * budget; see {@link Sweepable#heldBytes}.
 */
public interface HeldInput extends ChannelHandler {
    /** Returns the memory used by buffered input. */
    int heldBytes();

    /**
     * Returns the bytes buffered by the channel's {@code HeldInput} handler, or 0 if it has none. Must be called on the
     * channel's event loop.
     */
    static int of(Channel channel) {
        HeldInput handler = channel.pipeline().get(HeldInput.class);
        return handler == null ? 0 : handler.heldBytes();
    }

    /**
     * Removes the channel's {@code HeldInput} handler and frees its buffer. Use this when no further input will be
     * processed.
     */
    static void discard(Channel channel) {
        HeldInput handler = channel.pipeline().get(HeldInput.class);
        if (handler != null) {
            channel.pipeline().remove(handler);
        }
    }
}
