/**
 * Serves files from a directory. Each request is handled on the event loop that received it.
 *
 * <p>{@code FileServer} answers with a {@code StoredFile} if it can. Otherwise a {@code FileRequest} goes to the
 * site's disk queue, where {@code Resolver} maps the path to a file or script and {@code FileResponses} builds the
 * response. {@code DocumentRoot} is the only class that opens anything in the directory. A {@code Download} sends a
 * body that is too large to be read at once. Without TLS, it has the kernel send a file from the {@code PageCache}.
 */
@NullMarked
package io.scrimplb.app.files.server;

import org.jspecify.annotations.NullMarked;
