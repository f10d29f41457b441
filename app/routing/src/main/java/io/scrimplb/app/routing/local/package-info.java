/**
 * Turns directories and Unix sockets into endpoints, so that balancing, health checks and rollouts need no special
 * handling. The proxy and the tunnels of this process call a directory's responder and dial a socket directly. A TCP
 * port listens only for load balancers that connect without a tunnel. The {@code files} module provides the directory
 * server through {@link DirectoryServers}.
 */
@NullMarked
package io.scrimplb.app.routing.local;

import org.jspecify.annotations.NullMarked;
