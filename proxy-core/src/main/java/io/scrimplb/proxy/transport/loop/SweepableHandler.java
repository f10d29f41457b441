package io.scrimplb.proxy.transport.loop;

import io.netty.channel.ChannelInboundHandlerAdapter;

/** A channel handler that its event loop checks for deadlines; see {@link Sweepable}. */
public abstract class SweepableHandler extends ChannelInboundHandlerAdapter implements Sweepable {
    private int sweepIndex = NOT_SWEPT;

    @Override
    public final int sweepIndex() {
        return sweepIndex;
    }

    @Override
    public final void sweepIndex(int index) {
        sweepIndex = index;
    }
}
