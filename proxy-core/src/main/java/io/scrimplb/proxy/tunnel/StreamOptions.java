package io.scrimplb.proxy.tunnel;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultChannelConfig;

/** The socket options that a {@link StreamChannel} supports. */
final class StreamOptions extends DefaultChannelConfig {
    boolean halfCloses;
    boolean resets;
    private final Runnable stopReading;

    StreamOptions(Channel stream, Runnable stopReading) {
        super(stream);
        this.stopReading = stopReading;
    }

    @Override
    public <T> boolean setOption(ChannelOption<T> option, T value) {
        if (option == ChannelOption.ALLOW_HALF_CLOSURE) {
            halfCloses = Boolean.TRUE.equals(value);
        } else if (option == ChannelOption.SO_LINGER) {
            resets = Integer.valueOf(0).equals(value);
        } else {
            return super.setOption(option, value);
        }
        return true;
    }

    @Override
    protected void autoReadCleared() {
        stopReading.run();
    }
}
