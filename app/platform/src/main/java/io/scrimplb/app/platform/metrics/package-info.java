/**
 * The process's Micrometer registry. Each feature registers its own meters through {@link Metrics}. To keep the number
 * of time series bounded, labels never contain hosts, paths or client addresses.
 */
@NullMarked
package io.scrimplb.app.platform.metrics;

import org.jspecify.annotations.NullMarked;
