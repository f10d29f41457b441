/**
 * The event loops of a proxy, and the connections that they open to endpoints. The packages below have the other low-
 * level networking.
 */
@NullMarked
package io.scrimplb.proxy.transport;

import org.jspecify.annotations.NullMarked;
