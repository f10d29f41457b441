package io.scrimplb.app.core.admin;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Supplier;

/**
 * What the admin server shows. All of these have to be thread-safe.
 *
 * @param notReady why the process is not ready, one line each; empty if it is. Called on the event loop, so it must not
 *     block
 * @param metrics writes all metrics in the text format of Prometheus
 * @param status writes the state of the process as JSON
 * @param resources in addition to these pages
 */
public record AdminSources(
        Supplier<List<String>> notReady, PageWriter metrics, PageWriter status, List<Resource> resources) {
    public AdminSources {
        resources = List.copyOf(resources);
    }

    /** Writes a page that is the same for everybody. It is written once for all clients that wait for it. */
    @FunctionalInterface
    public interface PageWriter {
        void write(OutputStream out) throws IOException;
    }
}
