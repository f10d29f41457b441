package io.scrimplb.proxy.balance;

import io.scrimplb.proxy.spec.HashKey;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * The properties of a request or TCP session that are available to a balancing policy. Valid only during {@link
 * Balancer#read}.
 */
public interface RequestView {
    /** Returns the client's address. Behind a trusted proxy, this is the address that the proxy reported. */
    InetAddress client();

    /** Returns the first value of a header, or null if it is absent. The name is case-insensitive. */
    @Nullable
    String header(String name);

    /** Returns the value of a cookie, or null if it is absent. */
    @Nullable
    String cookie(String name);

    /** Returns the raw path without the query, or an empty string for a TCP session. */
    String path();

    /**
     * Returns the value to hash, such as the client's address or a cookie. Returns null if the request has no such
     * value.
     */
    default @Nullable String value(HashKey key) {
        return switch (key.source()) {
            case CLIENT -> client().getHostAddress();
            case HEADER -> header(key.name());
            case COOKIE -> cookie(key.name());
            case PATH -> path();
        };
    }
}
