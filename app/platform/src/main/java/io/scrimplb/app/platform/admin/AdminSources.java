package io.scrimplb.app.platform.admin;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Supplier;

/**
 * The data sources of the admin server. All of them must be thread-safe.
 *
 * @param notReady supplies the reasons why the process is not ready, one line each, or an empty list if it is ready.
 *     Called on the event loop, so it must not block
 * @param metrics writes all metrics in the Prometheus text format
 * @param status writes the state of the process as JSON
 * @param resources the resources to serve in addition to the built-in pages
 * @param changes receives the changes that resources report in their replies
 */
public record AdminSources(
        Supplier<List<String>> notReady,
        PageWriter metrics,
        PageWriter status,
        List<Resource> resources,
        Change.Sink changes) {
    public AdminSources {
        resources = List.copyOf(resources);
    }

    /**
     * Writes a page of the admin server. The content must not depend on the client, because concurrent requests are
     * answered with the output of a single call.
     */
    @FunctionalInterface
    public interface PageWriter {
        void write(OutputStream out) throws IOException;
    }
}
