/**
 * The HTTP server for the admin address. The entry point is {@link AdminServer}. Other packages supply the content as
 * {@link Resource}s and as the {@linkplain AdminSources standard pages} of every process; this package does not depend
 * on them.
 *
 * <p>The server is meant for operators and their tools, not for the public. By default it listens on the loopback
 * address. Any other address requires a token, as does every change that is not made through the Unix socket. {@link
 * AdminHandler} checks each request using {@link Authentication}, {@link HostGuard} and {@link OriginGuard}. {@link
 * ConnectionLimits} and {@link ResourceWorkers} keep the server available when clients hold connections open or send
 * many requests.
 */
@NullMarked
package io.scrimplb.app.core.admin;

import org.jspecify.annotations.NullMarked;
