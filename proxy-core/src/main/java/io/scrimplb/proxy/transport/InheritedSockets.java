package io.scrimplb.proxy.transport;

import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listening sockets that another process opened and passed to this one, until listeners take them. Both processes then accept
 * connections from the same queue, and none is lost when one of them closes its descriptors. Only for epoll. Not thread-safe.
 */
public final class InheritedSockets implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(InheritedSockets.class);

    private final Map<ListenAddress, List<Integer>> descriptors;

    /** @param descriptors open file descriptors of this process, by the address at which they listen */
    public InheritedSockets(Map<ListenAddress, List<Integer>> descriptors) {
        this.descriptors = new HashMap<>(descriptors);
    }

    public static InheritedSockets none() {
        return new InheritedSockets(Map.of());
    }

    /** The descriptors for an address, which belong to the caller from now on. Empty if there are none. */
    public List<Integer> take(ListenAddress address) {
        List<Integer> taken = descriptors.remove(address);
        return taken == null ? List.of() : taken;
    }

    /** Closes those that nobody took. The other process goes on listening with its own descriptors. */
    @Override
    public void close() {
        descriptors.values().forEach(sockets -> sockets.forEach(InheritedSockets::close));
        descriptors.clear();
    }

    static void close(int descriptor) {
        try {
            new FileDescriptor(descriptor).close();
        } catch (IOException e) {
            log.debug("cannot close an inherited socket: {}", e.getMessage());
        }
    }
}
