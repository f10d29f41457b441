/** The disk access, Unix sockets and problem reporting shared by the servers of local applications. */
@NullMarked
package io.scrimplb.app.routing.local.server;

import org.jspecify.annotations.NullMarked;
