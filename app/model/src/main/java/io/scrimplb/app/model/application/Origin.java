package io.scrimplb.app.model.application;

/**
 * Where and when an application was defined.
 *
 * @param id identifies the source on its machine, and survives restarts and re-created containers: the path of a file,
 *     a Compose project and service or else a container name, or the key of a shared document or lease
 * @param timeMillis the file's modification, the container's creation, or the stamp of the document or lease, in
 *     milliseconds since 1970. Flags and environment variables have the time at which the process started
 */
public record Origin(Kind kind, String id, long timeMillis) {
    public static final Origin UNKNOWN = new Origin(Kind.CONFIGURATION, "", 0);

    /** The kinds of sources, in order of precedence. */
    public enum Kind {
        /** An application in the shared configuration. */
        DOCUMENT,
        /** The configuration file, a flag or an environment variable. */
        CONFIGURATION,
        FILE,
        CONTAINER,
        LEASE
    }
}
