package io.scrimplb.app.monitoring.accesslog;

import io.scrimplb.proxy.telemetry.AccessRecord;

/** Turns records into lines. Not thread-safe. */
interface LineFormat {
    /** Writes a line with its end. The end is the only line feed in it. */
    void write(AccessRecord accessRecord, LineBuffer line);
}
