package io.scrimplb.app.monitoring.config;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The access log.
 *
 * @param file file to write to; empty for standard output
 * @param maxBytes size from which on a new file begins; 0 for no limit
 * @param keep number of earlier files to keep
 */
public record AccessLogConfig(Format format, Optional<Path> file, long maxBytes, int keep) {
    /** Format of a line. */
    public enum Format {
        /** One JSON object per line. */
        JSON,
        /** The combined log format of Apache and nginx. */
        COMBINED,
        /** No access log. */
        OFF
    }
}
