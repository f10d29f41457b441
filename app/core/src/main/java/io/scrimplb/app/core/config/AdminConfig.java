package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.membership.Role;
import java.util.Optional;

/**
 * The configuration of the admin address, which serves health checks, metrics and the API.
 *
 * @param address the configured address, or empty for the role's default
 * @param off whether the admin address is disabled
 * @param token the token that clients must send; required for a non-loopback address unless it is generated
 * @param generatesToken whether the process generates a token if none is set
 */
public record AdminConfig(Optional<HostPort> address, boolean off, Optional<String> token, boolean generatesToken) {

    /** The value of {@code admin-address} that disables it. */
    public static final String OFF = "off";
    /** Default for a load balancer. */
    public static final HostPort LOAD_BALANCER_DEFAULT = new HostPort("127.0.0.1", 9494);
    /** Default for a backend. Its port differs so that both roles can run on one machine. */
    public static final HostPort BACKEND_DEFAULT = new HostPort("127.0.0.1", 9495);

    /**
     * Minimum length of a strong token. 16 random letters and digits provide 95 bits of entropy, and 16 hexadecimal
     * digits still provide 64.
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
