/** Copies bytes between two connections, through a kernel pipe where possible. */
@NullMarked
package io.scrimplb.proxy.transport.relay;

import org.jspecify.annotations.NullMarked;
