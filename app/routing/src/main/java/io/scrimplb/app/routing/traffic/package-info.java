/** Reads the counters of the proxy as rates, latencies and error rates. */
@NullMarked
package io.scrimplb.app.routing.traffic;

import org.jspecify.annotations.NullMarked;
