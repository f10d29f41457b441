package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.proxy.telemetry.AccessRecord;

/** Formats access records as log lines. Not thread-safe. */
interface LineFormat {
    /** Writes one line, including its terminating line feed. The line must contain no other line feed. */
    void write(AccessRecord accessRecord, LineBuffer line);
}
