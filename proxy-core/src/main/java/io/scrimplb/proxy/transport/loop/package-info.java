/**
 * An event loop, and what its connections share: the periodic check of timeouts, reusable buffers, and the memory
 * budget.
 */
@NullMarked
package io.scrimplb.proxy.transport.loop;

import org.jspecify.annotations.NullMarked;
