/** Binds TCP and UDP ports, or inherits them from the previous process, and accepts connections. */
@NullMarked
package io.scrimplb.proxy.transport.port;

import org.jspecify.annotations.NullMarked;
