package io.scrimplb.app.core.config;

import io.scrimplb.app.model.schema.HostPort;
import io.scrimplb.membership.Role;
import java.util.Optional;

/**
 * The address for health checks, metrics and the API.
 *
 * @param address the configured address; empty for the default of the role
 * @param off whether there is no admin address
 * @param token token that clients must send; set if {@code address} is not loopback, unless it is generated
 * @param generatesToken whether the process makes a token if none is set
 */
public record AdminConfig(Optional<HostPort> address, boolean off, Optional<String> token, boolean generatesToken) {

    /** The value of {@code admin-address} for none. */
    public static final String OFF = "off";
    /** Default for a load balancer. */
    public static final HostPort LOAD_BALANCER_DEFAULT = new HostPort("127.0.0.1", 9494);
    /** Default for a backend. Its port differs so that both roles can run on one machine. */
    public static final HostPort BACKEND_DEFAULT = new HostPort("127.0.0.1", 9495);

    /** 16 random letters and digits have 95 bits; 16 hexadecimal digits still have 64. */
    static final int MIN_TOKEN_CHARACTERS = 16;

    /** Whether a token is so short that somebody who tries many can find it. */
    public static boolean isWeak(String token) {
        return token.length() < MIN_TOKEN_CHARACTERS;
    }

    /** The address for a process in this role. Empty if the admin address is off. */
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
