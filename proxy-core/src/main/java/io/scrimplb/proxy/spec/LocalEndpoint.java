package io.scrimplb.proxy.spec;

import java.net.InetSocketAddress;
import java.util.Optional;

/**
 * An endpoint that this process reaches without TCP. An implementation is either a {@code Responder}, which runs on the
 * request's event loop, or a {@code UnixEndpoint}. The endpoint's address serves only as an ID. Thread-safe.
 */
public interface LocalEndpoint {
    /** Returns the text that is shown instead of the endpoint's address, such as the path of a directory. */
    String label();

    /** Looks up local endpoints. It is called on event loops, so it must neither block nor lock. */
    @FunctionalInterface
    interface Finder {
        /** Returns the local endpoint that an address identifies, or empty for an ordinary address. */
        Optional<LocalEndpoint> find(InetSocketAddress address);
    }
}
