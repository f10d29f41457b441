package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.membership.Role;
import java.util.Optional;

/**
 * The settings of the admin server, which serves health checks, metrics and the API.
 *
 * @param address the address to listen on, or empty for the default
 * @param off whether the server is disabled
 * @param token the token that clients must send, or empty to generate one
 */
public record AdminConfig(Optional<HostPort> address, boolean off, Optional<String> token) {

    /** Setting {@code admin-address} to this value disables the admin address. */
    public static final String OFF = "off";
    /** Default for a load balancer. */
    public static final HostPort LOAD_BALANCER_DEFAULT = new HostPort("127.0.0.1", 9494);
    /** Default for a backend. Its port differs so that both roles can run on one machine. */
    public static final HostPort BACKEND_DEFAULT = new HostPort("127.0.0.1", 9495);

    /**
     * Minimum length of a strong token. A random token of this length has 95 bits of entropy if alphanumeric, or 64
     * bits if hexadecimal.
     */
    static final int MIN_TOKEN_CHARACTERS = 16;

    /** Returns whether a token is short enough to be guessed by brute force. */
    public static boolean isWeak(String token) {
        return token.length() < MIN_TOKEN_CHARACTERS;
    }

    /** Returns the admin address for the given role, or empty if it is disabled. */
    public Optional<HostPort> addressFor(Role role) {
        if (off) {
            return Optional.empty();
        }
        return Optional.of(address.orElse(role == Role.LOAD_BALANCER ? LOAD_BALANCER_DEFAULT : BACKEND_DEFAULT));
    }

    @Override
    public String toString() {
        return "AdminConfig[address=" + address + ", off=" + off + ", token=" + (token.isPresent() ? "set" : "none")
                + "]";
    }
}
