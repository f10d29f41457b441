/** Derives request rates, latencies and error rates from the proxy's counters. */
@NullMarked
package io.scrimplb.app.routing.traffic;

import org.jspecify.annotations.NullMarked;
