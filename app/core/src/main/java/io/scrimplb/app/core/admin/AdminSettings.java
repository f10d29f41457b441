package io.scrimplb.app.core.admin;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of the admin address.
 *
 * @param address the address to bind; port 0 selects an ephemeral port
 * @param token grants full access to clients that send it as {@code Authorization: Bearer}. May be null only for a
 *     loopback address
 * @param tokens the API tokens that are accepted in addition
 */
public record AdminSettings(
        InetSocketAddress address, @Nullable String token, ApiTokens tokens) {

    @Override
    public String toString() {
        return "AdminSettings[address=" + address + ", token=" + (token == null ? "none" : "***") + "]";
    }
}
