/**
 * The admin HTTP server. The entry point is {@link AdminServer}. Other packages supply the content, through {@link
 * Resource} and {@link AdminSources}.
 *
 * <p>The server is meant for operators and their tools. On the loopback address, which is the default, only changes
 * require a token. On any other IP address, reads require one too. The Unix socket needs no token.
 *
 * <p>{@link AdminHandler} checks each request using {@link Authentication}, {@link HostGuard} and {@link OriginGuard}.
 * {@link ConnectionLimits} and {@link ResourceWorkers} protect against overload.
 */
@NullMarked
package io.scrimplb.app.core.admin;

import org.jspecify.annotations.NullMarked;
