package io.scrimplb.app.platform.admin;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the admin listener.
 *
 * @param address the address to bind; port 0 selects an ephemeral port
 * @param token the bearer token for full access. May be null only if the address is a loopback address
 * @param tokens additional API tokens
 */
public record AdminSettings(
        InetSocketAddress address, @Nullable String token, ApiTokens tokens) {

    @Override
    public String toString() {
        return "AdminSettings[address=" + address + ", token=" + (token == null ? "none" : "***") + "]";
    }
}
