/**
 * An HTTP server for a single directory, with PHP support through FastCGI. Its only clients are load balancers, which
 * limit the duration and size of requests.
 *
 * <p>{@code Resolver} maps a path to a file or script, and {@code DocumentRoot} is the only class that opens anything
 * in the directory. All code runs on the directory's event loop and may block it during disk I/O.
 */
@NullMarked
package io.scrimplb.app.files.server;

import org.jspecify.annotations.NullMarked;
