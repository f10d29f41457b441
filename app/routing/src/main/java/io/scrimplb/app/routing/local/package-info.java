/**
 * Gives a port to applications that have none: directories and Unix sockets. To the rest of the program each is an ordinary endpoint, so
 * tunnels, balancing, health checks and versions need to know nothing about them. A backend and a load balancer use the same classes.
 * The server for directories comes from the module {@code files}, through {@link DirectoryServers}.
 */
@NullMarked
package io.scrimplb.app.routing.local;

import org.jspecify.annotations.NullMarked;
