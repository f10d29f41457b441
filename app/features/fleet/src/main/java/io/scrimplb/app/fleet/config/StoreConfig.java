package io.scrimplb.app.fleet.config;

import java.time.Duration;
import java.util.Optional;

/**
 * Settings for storing the shared configuration.
 *
 * @param database the connection settings, required for {@code POSTGRESQL}. For {@code EMBEDDED} they are optional and
 *     used only by the {@code scrimp config store} command
 * @param pullInterval how often to poll if database notifications are not working
 * @param probeInterval how often to test whether notifications are working
 */
public record StoreConfig(Type type, Optional<Login> database, Duration pullInterval, Duration probeInterval) {
    /** The kinds of stores. */
    public enum Type {
        EMBEDDED,
        POSTGRESQL
    }

    /**
     * Database connection settings.
     *
     * @param url a JDBC URL without a password
     * @param timeout the timeout for connecting and for each response; at least 1 s
     */
    public record Login(String url, String user, Optional<String> password, Duration timeout) {
        /** Omits the password. */
        @Override
        public String toString() {
            return user + " at " + url;
        }
    }
}
