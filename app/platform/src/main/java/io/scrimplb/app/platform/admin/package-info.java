/**
 * The admin HTTP server. The entry point is {@link AdminServer}. Other packages supply the content, through {@link
 * Resource} and {@link AdminSources}.
 *
 * <p>The server is meant for operators and their tools. The API needs a token or the Unix socket. On a loopback
 * address, only health checks need no token.
 *
 * <p>{@link AdminHandler} checks each request using {@link Authentication}, {@link HostGuard} and {@link OriginGuard}.
 * {@link ConnectionLimits} and {@link ResourceWorkers} protect against overload.
 */
@NullMarked
package io.scrimplb.app.platform.admin;

import org.jspecify.annotations.NullMarked;
