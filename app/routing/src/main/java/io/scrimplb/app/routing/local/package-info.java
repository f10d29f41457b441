/**
 * Exposes directories and Unix sockets on TCP ports. The rest of the program sees them as ordinary endpoints, so
 * tunnels, balancing, health checks and rollouts need no special handling. Backends and load balancers use the same
 * classes. The {@code files} module provides the directory server through {@link DirectoryServers}.
 */
@NullMarked
package io.scrimplb.app.routing.local;

import org.jspecify.annotations.NullMarked;
