/**
 * The admin HTTP server. The entry point is {@link AdminServer}. Other packages supply the content, through {@link
 * Resource} and {@link AdminSources}.
 *
 * <p>The server is meant for operators and their tools. By default it listens on the loopback address, where reading
 * needs no token. On any other address, a token is required. Changes always require a token, except through the Unix
 * socket.
 *
 * <p>{@link AdminHandler} checks each request using {@link Authentication}, {@link HostGuard} and {@link OriginGuard}.
 * {@link ConnectionLimits} and {@link ResourceWorkers} protect against overload.
 */
@NullMarked
package io.scrimplb.app.core.admin;

import org.jspecify.annotations.NullMarked;
