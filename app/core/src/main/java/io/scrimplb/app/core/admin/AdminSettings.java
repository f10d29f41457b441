package io.scrimplb.app.core.admin;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of the admin address.
 *
 * @param address with port 0, the system chooses the port
 * @param token allows clients everything, if they send it as {@code Authorization: Bearer}. May only be null for a loopback
 *     address
 * @param tokens that are also accepted
 */
public record AdminSettings(
        InetSocketAddress address, @Nullable String token, ApiTokens tokens) {

    @Override
    public String toString() {
        return "AdminSettings[address=" + address + ", token=" + (token == null ? "none" : "***") + "]";
    }
}
