/**
 * The event loops and low-level networking. This includes listening sockets, periodic timeout checks, shared buffers,
 * byte relaying and the PROXY protocol.
 */
@NullMarked
package io.scrimplb.proxy.transport;

import org.jspecify.annotations.NullMarked;
