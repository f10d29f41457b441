/**
 * The HTTP server of the admin address. {@link AdminServer} is the entry. Other packages give it what it shows: their
 * {@link Resource}s, and the {@linkplain AdminSources pages} that every process has. It knows nothing of them.
 *
 * <p>It is for operators and their tools, not for the public. By default it listens on the loopback address; any other
 * address needs a token, and so does every change that does not come through the Unix socket. {@link AdminHandler} decides about each request, with {@link Authentication}, {@link HostGuard}
 * and {@link OriginGuard}. {@link ConnectionLimits} and {@link ResourceWorkers} keep it available when clients hold
 * connections open or ask for much.
 */
@NullMarked
package io.scrimplb.app.core.admin;

import org.jspecify.annotations.NullMarked;
