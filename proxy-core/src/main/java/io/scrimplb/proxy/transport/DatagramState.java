package io.scrimplb.proxy.transport;

import java.util.List;

/**
 * The state that a port's {@link DatagramService} hands over to its replacement process.
 *
 * @param description the state in a service-specific format; readers must tolerate the formats of other versions and
 *     services
 * @param descriptors the open sockets that the description refers to; the receiver gets duplicates and must close them
 */
public record DatagramState(String description, List<Integer> descriptors) {
    /** An empty state. */
    public static final DatagramState NONE = new DatagramState("", List.of());

    public DatagramState {
        descriptors = List.copyOf(descriptors);
    }

    /** Closes the descriptors, for a receiver that has no use for them. */
    public void discard() {
        descriptors.forEach(InheritedSockets::close);
    }
}
