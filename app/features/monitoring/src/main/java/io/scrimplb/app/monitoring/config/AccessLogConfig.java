package io.scrimplb.app.monitoring.config;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The access log settings.
 *
 * @param file the file to write to; empty for standard output
 * @param maxBytes the size at which the file is rotated; 0 for no limit
 * @param keep the number of rotated files to keep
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
