package io.scrimplb.app.platform.config;

import io.scrimplb.app.model.application.LoginConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;

/** A feature module's configuration record implements this interface if any of its settings affect routing. */
public interface RoutingHints {
    /** The name of the console's upstream. No application can have this name. */
    String CONSOLE_UPSTREAM = "scrimp:console";

    /** Returns the web console's domain, if this feature configures one. Applications cannot use that domain. */
    default Optional<String> consoleDomain() {
        return Optional.empty();
    }

    /** Returns the logins that {@code auth} filters can refer to. */
    default List<LoginConfig> logins() {
        return List.of();
    }

    /**
     * Returns the settings for obtaining certificates automatically from a CA, or empty if this configuration section
     * has no such settings.
     */
    default Optional<TlsConfig.Ordering> certificateOrdering() {
        return Optional.empty();
    }

    /** Returns the addresses for clients that the feature gives to this machine only at times. */
    default List<InetAddress> virtualAddresses() {
        return List.of();
    }

    /** Returns the address of the feature's name server. Applications cannot use its port. */
    default Optional<InetSocketAddress> nameServer() {
        return Optional.empty();
    }
}
