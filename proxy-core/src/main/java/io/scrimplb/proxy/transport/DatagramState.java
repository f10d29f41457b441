package io.scrimplb.proxy.transport;

import java.util.List;

/**
 * What the {@link DatagramService} of a port passes to the process that replaces it.
 *
 * @param description in a form that only the service knows. A reader must survive that of another version, or of another kind of service
 * @param descriptors open sockets that the description refers to. The receiver gets copies, which it has to close
 */
public record DatagramState(String description, List<Integer> descriptors) {
    /** Nothing to go on with. */
    public static final DatagramState NONE = new DatagramState("", List.of());

    public DatagramState {
        descriptors = List.copyOf(descriptors);
    }

    /** Closes the descriptors, for a receiver that has no use for them. */
    public void discard() {
        descriptors.forEach(InheritedSockets::close);
    }
}
