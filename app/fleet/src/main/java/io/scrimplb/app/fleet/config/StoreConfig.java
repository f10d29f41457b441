package io.scrimplb.app.fleet.config;

import java.time.Duration;
import java.util.Optional;

/**
 * Where the shared configuration is kept.
 *
 * @param database present if the type is {@code POSTGRESQL}. With the embedded store, only {@code scrimp store} uses it
 * @param pullInterval between two reads of the database while notifications do not arrive
 * @param probeInterval between two tests of the notifications
 */
public record StoreConfig(Type type, Optional<Login> database, Duration pullInterval, Duration probeInterval) {
    /** The kinds of stores. */
    public enum Type {
        EMBEDDED,
        POSTGRESQL
    }

    /**
     * How to reach the database.
     *
     * @param url a JDBC URL without a password
     * @param timeout for connecting and for each answer, at least 1 s
     */
    public record Login(String url, String user, Optional<String> password, Duration timeout) {
        /** Without the password. */
        @Override
        public String toString() {
            return user + " at " + url;
        }
    }
}
