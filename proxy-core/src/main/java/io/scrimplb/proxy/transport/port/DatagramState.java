package io.scrimplb.proxy.transport.port;

import java.util.List;

/**
 * The state of a {@link DatagramService}, as passed to the new process during a handover.
 *
 * @param description the state in a service-specific format. The receiver must tolerate unknown formats
 * @param descriptors the service's open sockets. The receiver gets duplicates and must close them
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
