package io.scrimplb.proxy.transport.port;

import io.netty.channel.unix.FileDescriptor;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the listening sockets inherited from another process, or opened early in the start, until the proxy starts
 * using them. Two processes share each socket's accept queue, so a handover loses no connections. Requires epoll. Not
 * thread-safe.
 */
public final class InheritedSockets implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(InheritedSockets.class);

    private final Map<ListenAddress, List<Integer>> descriptors;

    /** @param descriptors the sockets' file descriptors in this process, keyed by listening address */
    public InheritedSockets(Map<ListenAddress, List<Integer>> descriptors) {
        this.descriptors = new HashMap<>(descriptors);
    }

    public static InheritedSockets none() {
        return new InheritedSockets(Map.of());
    }

    /**
     * Removes and returns the descriptors for an address, or an empty list if there are none. The caller takes
     * ownership.
     */
    public List<Integer> take(ListenAddress address) {
        List<Integer> taken = descriptors.remove(address);
        return taken == null ? List.of() : taken;
    }

    /** Returns whether a socket that has not been taken {@linkplain ListenAddress#overlaps overlaps} an address. */
    public boolean overlaps(ListenAddress address) {
        return descriptors.keySet().stream().anyMatch(address::overlaps);
    }

    /**
     * Closes all inherited descriptors that were never taken. The previous process has its own copies, which stay open.
     */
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
