/**
 * Makes directories and Unix sockets look like ordinary endpoints, so that balancing, health checks and rollouts need
 * no special handling.
 *
 * <p>Requests from this process's own proxy or tunnels go straight to the directory server or Unix socket. A load
 * balancer that connects without a tunnel needs a TCP port, so one is opened for that case only. The {@code files}
 * module provides the directory server through {@link DirectoryServers}.
 */
@NullMarked
package io.scrimplb.app.routing.local;

import org.jspecify.annotations.NullMarked;
