package io.scrimplb.proxy.udp;

import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a UDP flow.
 *
 * @param local the destination address of the client's datagrams
 */
record FlowKey(InetSocketAddress client, InetSocketAddress local) {
    /**
     * A random multiplier that makes hash codes unpredictable. With the standard {@link InetSocketAddress#hashCode}, an
     * attacker could cause collisions by spoofing source addresses.
     */
    private static final long SECRET = ThreadLocalRandom.current().nextLong() | 1;

    @Override
    public int hashCode() {
        long hash = client.getPort();
        if (client.getAddress() instanceof Inet6Address six) {
            ByteBuffer bytes = ByteBuffer.wrap(six.getAddress());
            hash = mix(mix(mix(hash) + bytes.getLong()) + bytes.getLong());
        } else {
            hash = mix(hash << Integer.SIZE
                    | Integer.toUnsignedLong(client.getAddress().hashCode()));
        }
        return (int) mix(hash + local.hashCode());
    }

    private static long mix(long value) {
        long product = value * SECRET;
        return product ^ product >>> Integer.SIZE;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof FlowKey key && client.equals(key.client) && local.equals(key.local);
    }
}
