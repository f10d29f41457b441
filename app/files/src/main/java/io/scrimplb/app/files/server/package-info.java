/**
 * An HTTP server for one directory, with PHP by FastCGI. Its only clients are load balancers, which limit the time and size of requests.
 *
 * <p>{@code Resolver} decides what answers, and {@code DocumentRoot} is the only class that opens
 * something in the directory. Everything runs on the event loop of the directory, and may block it while the disk works.
 */
@NullMarked
package io.scrimplb.app.files.server;

import org.jspecify.annotations.NullMarked;
